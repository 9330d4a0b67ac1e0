// A database image sets its passwords only on an empty data folder. A changed variable therefore reaches only the
// project's other services, which then cannot log in.
import { serverArgs, variableValue } from '../../../shared/databases/databaseCommand.ts'
import { databaseStorage } from '../../../shared/databases/databaseStorage.ts'
import { withTimeout } from '../../../shared/util/withTimeout.ts'
import { formatList } from '../../core/actions/previewText.ts'
import type { SpecChange } from '../../core/actions/proposal.ts'
import { listRejectedUsers, portVariables } from '../../core/containers/databaseLogin.ts'
import { warning, type Check, type Facts, type PreflightProblem } from './check.ts'

const TIMEOUT_MS = 15_000
const PASSWORD_VARIABLES = {
  postgres: ['POSTGRES_PASSWORD'],
  mysql: ['MARIADB_ROOT_PASSWORD', 'MYSQL_ROOT_PASSWORD', 'MARIADB_PASSWORD', 'MYSQL_PASSWORD'],
  mongodb: ['MONGO_INITDB_ROOT_PASSWORD'],
  // Redis reads its password at each start.
  redis: [],
}

export const checkDatabasePassword: Check = async (_, facts) =>
  (await Promise.all(facts.projectServices.map((service) => checkService(service, facts)))).flat()

async function checkService(service: SpecChange, facts: Facts): Promise<PreflightProblem[]> {
  const { name, before, after } = service
  const { kind, mount } = databaseStorage(before) ?? {}
  if (!kind || !mount || mount.source !== databaseStorage(after)?.mount?.source) return []
  const { Env: current, Command, Args } = before.TaskTemplate?.ContainerSpec ?? {}
  const next = after.TaskTemplate?.ContainerSpec?.Env ?? []
  const changed = PASSWORD_VARIABLES[kind].filter(
    (each) => variableValue(next, each) && variableValue(next, each) !== variableValue(current ?? [], each),
  )
  const [task] = changed.length === 0 ? [] : await facts.readRunningTasks(service)
  if (task === undefined) return []
  const env = [
    ...portVariables(kind, serverArgs([...(Command ?? []), ...(Args ?? [])], current ?? []), current ?? []),
    ...next.filter((each) => /^(POSTGRES_|MARIADB_|MYSQL_|MONGO_INITDB_ROOT_)USER(NAME)?=/.test(each)),
    // An unchanged password is not tried, because it may have been out of date for a long time.
    ...PASSWORD_VARIABLES[kind].flatMap((each) =>
      changed.includes(each) ? `${each}=${variableValue(next, each)}` : [`${each}=`, `${each}_FILE=`],
    ),
  ]
  const signal = withTimeout(facts.signal, TIMEOUT_MS)
  const rejected = await facts
    .nodeHost(task.nodeId, signal)
    .then(async (host) =>
      listRejectedUsers(await host.engine(signal), { container: task.containerId, kind }, env, signal),
    )
    .catch(() => null)
  facts.signal.throwIfAborted()
  if (rejected?.length === 0) return []
  const subject = `the new value of ${formatList(changed)}`
  const problem = warning(
    'plan.databasePassword',
    name,
    rejected === null
      ? `Swarmdeck could not check whether ${name} accepts ${subject}.`
      : `${name} rejects ${subject}, so other services could no longer log in.`,
    'The variable sets the password only in a new database. Use the deployed value, or first change the password in the database.',
  )
  return [rejected === null ? problem : { ...problem, harm: { kind: 'outage', code: 'stack.blocked' } }]
}
