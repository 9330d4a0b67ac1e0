// Gives an app access to a database through a network and environment variables. The password is passed as a
// variable or as a file.
import { isApp } from '#shared/apps/appStateLabels.ts'
import {
  connectionVariables,
  passwordFile,
  isPasswordOf,
  passwordSecretName,
  variableNames,
  type DatabaseRecord,
} from '#shared/databases/databaseStateLabels.ts'
import { AppError } from '#shared/errors.ts'
import type { Consequence } from '#shared/state/operation.ts'
import { consequence, formatList } from '#core/actions/previewText.ts'
import type { ActionContext } from '#core/actions/defineAction.ts'
import type { Step } from '#core/actions/steps.ts'
import {
  attachNetwork,
  attachmentsOf,
  hasCanary,
  detachNetwork,
  labelsOf,
  describeUpdateOrder,
  secretsOf,
  canaryConflictError,
  variablesOf,
  withEnv,
  withSecrets,
} from '../apps/index.ts'
import type { Engine } from '#core/docker/engine.ts'
import { orNull } from '#core/docker/notFound.ts'
import { inspectNetwork } from '#core/state/read/networkDetails.ts'
import { readService, type RawService, type RawSpec } from '#core/state/read/rawService.ts'
import { normalizeNetwork } from '#core/state/records/networkRecord.ts'
import { updateServiceSpec } from '../services/index.ts'
import { updateAndWait } from './databaseSteps.ts'
import type { FoundDatabase } from './findDatabase.ts'

export const networkIdOf = async (engine: Engine, database: string, signal: AbortSignal): Promise<string> =>
  normalizeNetwork(await inspectNetwork(engine, database, signal)).id

/** Throws AppError `engine.notFound` if the app does not exist, and `engine.conflict` while the app has a canary. */
export async function findApp(app: string, { engine, tools, signal }: ActionContext): Promise<RawService> {
  const found = await orNull(readService(engine, app, signal))
  if (found === null || !isApp(labelsOf(found.Spec)))
    throw new AppError('engine.notFound', `There is no app named ${app}.`)
  if (hasCanary(await tools.clusterState(signal), app)) throw canaryConflictError(app)
  return found
}

/** Whether the app's variables with this prefix point to this database. */
function pointsTo(spec: RawSpec, name: string, { prefix }: DatabaseRecord): boolean {
  const { [`${prefix}_HOST`]: host, [`${prefix}_URL`]: url } = variablesOf(spec)
  return url === undefined ? host === name : url.includes(`@${name}:`)
}

/**
 * Removes the database's network, secret and variables from the app. Keeps variables that point to another host.
 * @param network The ID of the database's network. If null, the app's networks are left unchanged.
 */
export function withoutAccess(
  spec: RawSpec,
  name: string,
  record: DatabaseRecord,
  network: string | null,
): RawSpec {
  const databaseVariables = pointsTo(spec, name, record) ? variableNames(record) : []
  const env = Object.entries(variablesOf(spec))
  const secrets = secretsOf(spec)
  const others = secrets.filter((each) => !isPasswordOf(name, each.name))
  let next = network === null ? spec : detachNetwork(spec, network)
  if (databaseVariables.length > 0)
    next = withEnv(next, Object.fromEntries(env.filter(([key]) => !databaseVariables.includes(key))))
  return others.length === secrets.length ? next : withSecrets(next, others)
}

/** Throws AppError `input.invalid` if attaching the database would overwrite existing variables. */
export function assertVariablesUnused(spec: RawSpec, record: DatabaseRecord): void {
  const conflictingNames = variableNames(record).filter((name) => Object.hasOwn(variablesOf(spec), name))
  if (conflictingNames.length > 0)
    throw new AppError('input.invalid', `${spec.Name} already has ${formatList(conflictingNames)}.`, {
      field: 'prefix',
      hint: 'Choose another prefix, or remove these variables from the app first.',
    })
}

interface AttachOptions {
  readonly app: RawService
  readonly name: string
  readonly record: DatabaseRecord
  /** The database's previous record, if the database was already assigned to this app. */
  readonly former?: DatabaseRecord | undefined
  readonly password: (manager: Engine, signal: AbortSignal) => Promise<string>
}

export const attachStep = ({ app, name, record, former, password }: AttachOptions): Step => ({
  title: `Attach the database to ${record.app}`,
  async *run(tools, signal) {
    const engine = await tools.engine(signal)
    const network = await networkIdOf(engine, name, signal)
    const isFile = record.passwordAs === 'file'
    const mounted = isFile ? secretsOf((await readService(engine, name, signal)).Spec) : []
    const secret = mounted.find((each) => isPasswordOf(name, each.name))
    if (isFile && secret === undefined)
      throw new AppError(
        'engine.notFound',
        `${name} no longer mounts the secret ${passwordSecretName(name)}.`,
      )
    const variables = connectionVariables(name, record, isFile ? '' : await password(engine, signal))
    const apply = ({ Spec }: RawService): RawSpec => {
      const detachedSpec = [former ?? record, record].reduce(
        (spec, each) => withoutAccess(spec, name, each, null),
        Spec,
      )
      assertVariablesUnused(detachedSpec, record)
      const next = withEnv(attachNetwork(detachedSpec, network), {
        ...variablesOf(detachedSpec),
        ...variables,
      })
      return secret === undefined
        ? next
        : withSecrets(next, [...secretsOf(next), { ...secret, target: passwordSecretName(name) }])
    }
    const { desired = 0, running = 0, crashLoop = null } = tools.state().services.get(app.ID) ?? {}
    if (desired === 0 || (running > 0 && crashLoop === null))
      return yield* updateAndWait({ id: app.ID, name: record.app }, { apply }, tools, signal)
    // The app is already failing (it may need a second database), so Docker may roll this update back. A
    // rollback restores the previous spec. Update twice, so that the previous spec includes the database too.
    await updateServiceSpec(engine, app.ID, { apply }, signal)
    await updateServiceSpec(engine, app.ID, { apply }, signal)
    return {
      state: 'done',
      detail: `${record.app} was failing before this change. It is now retrying with the new variables`,
    }
  },
})

export function describeAccess(app: RawSpec, name: string, record: DatabaseRecord): Consequence[] {
  const { prefix } = record
  return [
    consequence(
      'busy',
      `${app.Name} will restart with the variables ${formatList(variableNames(record), 10)}.`,
      describeUpdateOrder(app),
    ),
    record.passwordAs === 'file'
      ? consequence(
          'warn',
          `${app.Name} must read the password from ${passwordFile(name)}.`,
          `${prefix}_URL will not include it.`,
        )
      : consequence(
          'warn',
          `${prefix}_URL and ${prefix}_PASSWORD will contain the password as plain text.`,
          `Anyone who can inspect ${app.Name} can read it, including viewers.`,
        ),
  ]
}

export interface DetachPlan {
  readonly step: Step
  readonly consequence: Consequence
}

/**
 * Returns null if the app no longer exists or the database is not attached to it.
 * Throws AppError `engine.conflict` while the app has a canary.
 */
export async function planAppDetach(
  { name, record }: FoundDatabase,
  context: ActionContext,
): Promise<DetachPlan | null> {
  const app = await orNull(findApp(record.app, context))
  if (app === null) return null
  const network = await orNull(networkIdOf(context.engine, name, context.signal))
  const apply = ({ Spec }: RawService): RawSpec => withoutAccess(Spec, name, record, network)
  const after = apply(app)
  const removedVariables = Object.keys(variablesOf(app.Spec)).filter(
    (key) => !Object.hasOwn(variablesOf(after), key),
  )
  const countSecretsAndNetworks = (spec: RawSpec): number =>
    secretsOf(spec).length + attachmentsOf(spec).length
  if (removedVariables.length === 0 && countSecretsAndNetworks(after) === countSecretsAndNetworks(app.Spec))
    return null
  return {
    step: {
      title: `Detach ${record.app}`,
      run: (tools, signal) => updateAndWait({ id: app.ID, name: record.app }, { apply }, tools, signal),
    },
    consequence: consequence(
      'warn',
      `${record.app} will restart and lose access to ${formatList([`the network ${name}`, ...removedVariables], 10)}.`,
      'If the app cannot start without the database, Docker will roll the app back and the database will stay attached.',
    ),
  }
}
