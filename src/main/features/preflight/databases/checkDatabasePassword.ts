// A database image sets its passwords only on an empty data folder. A changed variable therefore reaches only the
// project's other services, which then cannot log in.
import { serverArgs, variableValue } from '#shared/databases/databaseCommand.ts'
import { databaseStorage } from '#shared/databases/databaseStorage.ts'
import type { ServiceSpec } from '#shared/services/dockerSpec.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import { formatList } from '#core/actions/previewText.ts'
import type { SpecChange } from '#core/actions/proposal.ts'
import { listRejectedUsers, portVariables } from '#core/containers/databaseLogin.ts'
import { forEachService, warning, type Check, type Facts, type PreflightProblem } from '../check.ts'

const TIMEOUT_MS = 15_000
const PASSWORD_VARIABLES = {
  postgres: ['POSTGRES_PASSWORD'],
  mysql: ['MARIADB_ROOT_PASSWORD', 'MYSQL_ROOT_PASSWORD', 'MARIADB_PASSWORD', 'MYSQL_PASSWORD'],
  mongodb: ['MONGO_INITDB_ROOT_PASSWORD'],
  // Redis reads its password at each start.
  redis: [],
}

const ACCOUNT_VARIABLES = {
  postgres: ['POSTGRES_USER', 'POSTGRES_DB'],
  mysql: ['MARIADB_USER', 'MYSQL_USER', 'MARIADB_DATABASE', 'MYSQL_DATABASE'],
  mongodb: ['MONGO_INITDB_ROOT_USERNAME'],
  redis: [],
}

/** Returns a warning if the database's image reads any of the changed variables only on an empty data folder. */
export function describeIgnoredVariables(
  name: string,
  spec: ServiceSpec,
  changed: readonly string[],
): PreflightProblem | null {
  const { kind, mount } = databaseStorage(spec) ?? {}
  const known: readonly string[] = kind ? [...PASSWORD_VARIABLES[kind], ...ACCOUNT_VARIABLES[kind]] : []
  const ignored = changed.filter((each) => known.includes(each.replace(/_FILE$/, '')))
  if (ignored.length === 0) return null
  return warning(
    'plan.databasePassword',
    name,
    `${name} will ignore the new value of ${formatList(ignored)}, because ${mount?.source} already has a database.`,
    'Other services may be unable to log in. Use the earlier value, or make the same change in the database.',
  )
}

/** A project's new password is tried instead, by `checkDatabasePassword`. */
export const checkDatabaseVariables = forEachService(async (service, facts) => {
  const { id, name, before, after } = service
  const { kind, mount } = (before && before !== after && databaseStorage(before)) || {}
  if (!kind || !mount || mount.source !== databaseStorage(after)?.mount?.source) return null
  const [current, next] = [before, after].map((spec) => spec?.TaskTemplate?.ContainerSpec?.Env ?? [])
  const isProject = facts.projectServices.some((each) => each.id === id)
  const changed = [...(isProject ? [] : PASSWORD_VARIABLES[kind]), ...ACCOUNT_VARIABLES[kind]].filter(
    (each) => hasChanged(each, current, next),
  )
  // A server that does not start may have no data yet.
  return changed.length > 0 && (await facts.readRunningTasks(service)).length > 0
    ? describeIgnoredVariables(name, after, changed)
    : null
})

const hasChanged = (name: string, current: readonly string[] = [], next: readonly string[] = []): boolean =>
  Boolean(variableValue(next, name)) && variableValue(next, name) !== variableValue(current, name)

export const checkDatabasePassword: Check = async (_, facts) =>
  (
    await Promise.all(
      facts.projectServices
        .filter(({ isOutsideProject }) => !isOutsideProject)
        .map((service) => checkService(service, facts)),
    )
  ).flat()

async function checkService(service: SpecChange, facts: Facts): Promise<PreflightProblem[]> {
  const { name, before, after } = service
  const { kind, mount } = databaseStorage(before) ?? {}
  if (!kind || !mount || mount.source !== databaseStorage(after)?.mount?.source) return []
  const { Env: current, Command, Args } = before.TaskTemplate?.ContainerSpec ?? {}
  const next = after.TaskTemplate?.ContainerSpec?.Env ?? []
  const changed = PASSWORD_VARIABLES[kind].filter((each) => hasChanged(each, current ?? [], next))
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
