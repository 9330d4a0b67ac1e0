// An app's access to a database: the network, the variables, and the password as a variable or a file.
import { isApp } from '../../../shared/apps/appRecord.ts'
import {
  connectionOf,
  passwordFile,
  secretOf,
  variableNames,
  type DatabaseRecord,
} from '../../../shared/databases/databaseRecord.ts'
import { AppError } from '../../../shared/errors.ts'
import type { Consequence } from '../../../shared/model/operation.ts'
import { consequence, listed } from '../../core/actions/consequence.ts'
import type { Asked } from '../../core/actions/define.ts'
import type { Step } from '../../core/actions/steps.ts'
import {
  attached,
  attachmentsOf,
  besideIn,
  detached,
  labelsOf,
  replacing,
  secretsOf,
  twoRun,
  variablesOf,
  withEnv,
  withSecrets,
} from '../apps/index.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { inspectNetwork } from '../../core/state/read/networkDetails.ts'
import { readService, type RawService, type RawSpec } from '../../core/state/read/rawService.ts'
import { normalizeNetwork } from '../../core/state/records/networkRecord.ts'
import { readObject } from '../secrets/index.ts'
import { changeService } from '../services/index.ts'
import { updating } from './databaseSteps.ts'
import type { FoundDatabase } from './findDatabase.ts'

export const unlessGone = <T>(reading: Promise<T>): Promise<T | undefined> =>
  reading.catch((error: unknown) => {
    if (error instanceof AppError && error.code === 'engine.notFound') return undefined
    throw error
  })

export const networkIdOf = async (engine: Engine, database: string, signal: AbortSignal): Promise<string> =>
  normalizeNetwork(await inspectNetwork(engine, database, signal)).id

/** Errors: `engine.notFound`, `engine.conflict` while the app has a canary. */
export async function findApp(app: string, { engine, tools, signal }: Asked): Promise<RawService> {
  const found = await unlessGone(readService(engine, app, signal))
  if (found === undefined || !isApp(labelsOf(found.Spec)))
    throw new AppError('engine.notFound', `There is no app named ${app}.`)
  if (besideIn(await tools.picture(signal), app)) throw twoRun(app)
  return found
}

/** Whether the app's variables with this prefix point to this database. */
function leadsTo(spec: RawSpec, name: string, { prefix }: DatabaseRecord): boolean {
  const { [`${prefix}_HOST`]: host, [`${prefix}_URL`]: url } = variablesOf(spec)
  return url === undefined ? host === name : url.includes(`@${name}:`)
}

/** Keeps variables that now point elsewhere. @param network the network id, or undefined if it no longer exists */
export function withoutAccess(
  spec: RawSpec,
  name: string,
  record: DatabaseRecord,
  network: string | undefined,
): RawSpec {
  const own = leadsTo(spec, name, record) ? variableNames(record) : []
  const env = Object.entries(variablesOf(spec))
  const secrets = secretsOf(spec)
  const others = secrets.filter((each) => each.name !== secretOf(name))
  let next = network === undefined ? spec : detached(spec, network)
  if (own.length > 0) next = withEnv(next, Object.fromEntries(env.filter(([key]) => !own.includes(key))))
  return others.length === secrets.length ? next : withSecrets(next, others)
}

/** Errors: `input.invalid` at `prefix` if existing variables would be overwritten. */
export function refuseTaken(spec: RawSpec, record: DatabaseRecord): void {
  const taken = variableNames(record).filter((name) => Object.hasOwn(variablesOf(spec), name))
  if (taken.length > 0)
    throw new AppError('input.invalid', `${spec.Name} already has ${listed(taken)}.`, {
      field: 'prefix',
      hint: 'Choose another prefix, or remove these variables from the app first.',
    })
}

interface Attaching {
  readonly app: RawService
  readonly name: string
  readonly record: DatabaseRecord
  /** How this app was attached before. */
  readonly former?: DatabaseRecord | undefined
  readonly password: (manager: Engine, signal: AbortSignal) => Promise<string>
}

export const attaching = ({ app, name, record, former, password }: Attaching): Step => ({
  title: `Attach ${record.app}`,
  async *take(tools, signal) {
    const engine = await tools.engine(signal)
    const network = await networkIdOf(engine, name, signal)
    const isFile = record.passwordAs === 'file'
    const secret = isFile ? await readObject(engine, 'secret', secretOf(name), signal) : null
    const variables = connectionOf(name, record, isFile ? '' : await password(engine, signal))
    const apply = ({ Spec }: RawService): RawSpec => {
      const bare = [former ?? record, record].reduce(
        (spec, each) => withoutAccess(spec, name, each, undefined),
        Spec,
      )
      refuseTaken(bare, record)
      const next = withEnv(attached(bare, network), { ...variablesOf(bare), ...variables })
      return secret === null
        ? next
        : withSecrets(next, [...secretsOf(next), { id: secret.ID, name: secretOf(name) }])
    }
    const { desired = 0, running = 0, crashLoop = null } = tools.state().services.get(app.ID) ?? {}
    if (desired === 0 || (running > 0 && crashLoop === null))
      return yield* updating({ id: app.ID, name: record.app }, { apply }, tools, signal)
    // A failing app may need a second database to start. Updating twice puts this database in the rollback spec, too.
    await changeService(engine, app.ID, { apply }, signal)
    await changeService(engine, app.ID, { apply }, signal)
    return {
      state: 'done',
      detail: `${record.app} was already failing, and is retrying with the new variables`,
    }
  },
})

export function gettingAccess(app: RawSpec, name: string, record: DatabaseRecord): Consequence[] {
  const { prefix } = record
  return [
    consequence('busy', `${app.Name} restarts with ${listed(variableNames(record), 10)}.`, replacing(app)),
    record.passwordAs === 'file'
      ? consequence(
          'warn',
          `${app.Name} must read the password from ${passwordFile(name)}.`,
          `${prefix}_URL has no password, so a program that reads only this variable cannot log in.`,
        )
      : consequence(
          'warn',
          `${prefix}_URL and ${prefix}_PASSWORD hold the password as plain text.`,
          `Anyone who can inspect ${app.Name} can read it, including viewers in Swarmdeck.`,
        ),
  ]
}

export interface Detaching {
  readonly step: Step
  readonly consequence: Consequence
}

/** Null if the app no longer exists or is not attached. Errors: `engine.conflict` while the app has a canary. */
export async function detaching({ name, record }: FoundDatabase, asked: Asked): Promise<Detaching | null> {
  const app = await unlessGone(findApp(record.app, asked))
  if (app === undefined) return null
  const network = await unlessGone(networkIdOf(asked.engine, name, asked.signal))
  const apply = ({ Spec }: RawService): RawSpec => withoutAccess(Spec, name, record, network)
  const after = apply(app)
  const lost = Object.keys(variablesOf(app.Spec)).filter((key) => !Object.hasOwn(variablesOf(after), key))
  const sizeOf = (spec: RawSpec): number => secretsOf(spec).length + attachmentsOf(spec).length
  if (lost.length === 0 && sizeOf(after) === sizeOf(app.Spec)) return null
  return {
    step: {
      title: `Detach ${record.app}`,
      take: (tools, signal) => updating({ id: app.ID, name: record.app }, { apply }, tools, signal),
    },
    consequence: consequence(
      'warn',
      `${record.app} restarts without ${listed([`the network ${name}`, ...lost], 10)}.`,
      'If it cannot start without them, Docker rolls it back and the database stays attached.',
    ),
  }
}
