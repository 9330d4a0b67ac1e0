import {
  passwordSecretName,
  readDatabaseRecord,
  sharesNetwork,
} from '#shared/databases/databaseStateLabels.ts'
import { isDatabase } from '#shared/databases/databasePorts.ts'
import { dataStoreOf } from '#shared/databases/databaseStorage.ts'
import { DATA_STORES } from '#shared/databases/dataStores.ts'
import type { Consequence } from '#shared/state/operation.ts'
import { isJob, type Service } from '#shared/model/swarm/service.ts'
import { pathInContainer } from '#shared/model/swarm/secretOrConfig.ts'
import { consequence, forService, pluralize, formatList } from '#core/actions/previewText.ts'
import { causesDowntime, formatPace, type SpecSummary } from '../services/index.ts'
import type { PreviewBody } from '#core/actions/defineAction.ts'
import type { PasswordPlan } from './passwordPlan.ts'
import {
  getInheritedLabels,
  listVersions,
  withKeys,
  type AffectedService,
  type RotationPlan,
} from './rotationPlan.ts'

export interface RotationContext {
  readonly services: ReadonlyMap<string, Service>
  /** A summary of each affected service's spec, by service ID. */
  readonly facts: ReadonlyMap<string, SpecSummary>
  /** Set if the rotation also changes a database's password. */
  readonly password?: PasswordPlan | undefined
}

const MAX_LISTED_SERVICES = 12

export function rotationPreview(plan: RotationPlan, context: RotationContext): PreviewBody {
  const { from, to, existing, affected, kept, pruned, unrelated } = plan
  const { password } = context
  const lockout = password
    ? []
    : [...describeLockout(plan, context), ...describeStaleVariables(plan, context)]
  return {
    subject: from.name,
    title: existing === null ? `Rotate ${from.base}?` : `Switch every service to ${to}?`,
    intro: describeOutcome(plan, context),
    consequences: [
      ...lockout,
      ...(password ? describePasswordChange(plan, password, context) : []),
      ...describeDowntime(plan, context),
      existing === null
        ? consequence('ok', `${to} will be created.`, `It will contain the new value${describeLabels(plan)}.`)
        : consequence('ok', `${to} already exists.`, 'No new version will be created.'),
      ...affected.flatMap((service) => describeMove(plan, service, context)),
      ...(affected.length === 0 && unrelated.length === 0
        ? [
            existing !== null && existing.users.length > 0
              ? consequence('idle', `Every service that uses ${from.base} is already on this version.`)
              : consequence('idle', `No service uses any version of ${from.base}.`),
          ]
        : []),
      ...unrelated.map(({ name, users }) =>
        consequence(
          'idle',
          `${name} will still be used by ${formatList([...new Set(users.map(({ service }) => service))], 6)}.`,
          `${name} was not created by a rotation, so it may be unrelated to ${from.name}. To switch all services to one version, select that version in the list of versions.`,
        ),
      ),
      ...(kept.length === 0
        ? []
        : [
            consequence(
              'idle',
              `${formatList(kept.map(({ name }) => name))} will be kept, although no longer in use.`,
              affected.length === 0 || password ? '' : 'You can still roll back the services.',
            ),
          ]),
      ...(pruned.length === 0
        ? []
        : [
            consequence(
              'bad',
              `${formatList(
                pruned.map(({ name }) => name),
                8,
              )} will be removed.`,
              'You cannot roll back to a removed version.',
            ),
          ]),
    ],
    confirm:
      existing !== null ? `Switch to ${to}` : lockout.length > 0 ? 'Rotate anyway' : `Rotate ${from.base}`,
    destructive: pruned.length > 0 || (existing === null && lockout.length > 0),
    typedName: pruned.length > 0 ? from.base : null,
    note:
      affected.length > 1 && !password
        ? 'Services will be updated one at a time. The rotation stops if an update fails, and you can stop it between updates.'
        : null,
  }
}

function describeOutcome({ affected }: RotationPlan, { password }: RotationContext): string {
  const names = [...affected, ...(password?.apps ?? []).map(({ service }) => service)].map(({ name }) => name)
  return names.length === 0 ? '' : `${formatList([...new Set(names)])} will restart.`
}

function describePasswordChange(
  plan: RotationPlan,
  { databases, apps }: PasswordPlan,
  { services }: RotationContext,
): Consequence[] {
  const updated = new Set([
    ...listVersions(plan).flatMap(({ users }) => users.map(({ serviceId }) => serviceId)),
    ...apps.map(({ service }) => service.id),
  ])
  const neighbors = [...services.values()]
    .filter((each) => !updated.has(each.id) && databases.some(({ service }) => sharesNetwork(each, service)))
    .map(({ name }) => name)
  return [
    consequence('warn', 'New connections to the database will fail until each client has restarted.'),
    ...(neighbors.length === 0
      ? []
      : [
          consequence(
            'warn',
            `${formatList(neighbors, MAX_LISTED_SERVICES)} can reach the database, but will not be updated.`,
            'A service with its own copy of the password will lose access.',
          ),
        ]),
  ]
}

const describeLabels = ({ from }: RotationPlan): string =>
  getInheritedLabels(from).length === 0 ? '' : ` and the labels of ${from.name}`

/** Tells the user how to refer to the new version in the stack file. */
export const describeStaleFile = (plan: RotationPlan, stack: string) =>
  [
    `Update the ${stack} stack file to use ${formatList(withKeys(plan).map(({ to }) => to))}.`,
    withKeys(plan)
      .map(({ kind, to, existing }) =>
        existing?.stack === stack
          ? `Set “name: ${to}” on this ${kind}, without “external: true”. The ${kind} belongs to the stack and will be removed with the stack.`
          : `Set “external: true” and “name: ${to}” on this ${kind}. Otherwise, the next deploy will switch the services back to the old version. The ${kind} will be kept if the stack is removed.`,
      )
      .join(' '),
  ] as const

/**
 * A database reads its password file only when it is first initialized, so rotating the secret does not
 * change the database's password.
 */
function describeLockout(
  { kind, affected, existing }: RotationPlan,
  { services, facts }: RotationContext,
): Consequence[] {
  if (kind === 'config') return []
  const byImage = affected.flatMap(({ id, name }) => {
    const service = services.get(id)
    const engine =
      service && isDatabase(service) ? dataStoreOf(service.image, service.labels)?.password : undefined
    return engine === undefined ? [] : { name, engine }
  })
  // Clients use the same variables as the database, so the variables count only if no image is known.
  const databases =
    byImage.length > 0
      ? byImage
      : affected.flatMap(({ id, name }) => {
          const files = facts.get(id)?.env.filter((each) => /^\w*PASS\w*_FILE=/.test(each)) ?? []
          const engine = DATA_STORES.find(({ password }) =>
            files.some((each) => password?.variable.test(each)),
          )?.password
          return engine === undefined ? [] : { name, engine }
        })
  if (databases.length === 0) return []
  const names = databases.map(({ name }) => name)
  const clients = affected.map(({ name }) => name).filter((name) => !names.includes(name))
  const engines = formatList([...new Set(databases.map(({ engine }) => engine.title))])
  return [
    // An existing version may be the password that the database still has.
    consequence(
      existing === null ? 'bad' : 'warn',
      byImage.length > 0 && clients.length > 0
        ? `${formatList(clients)} will lose access to ${formatList(names)} until you also change the password in ${engines}.`
        : `${engines} will reject the new password until you also set it there.`,
      byImage.length > 0 ? 'See Details.' : '',
    ),
    ...byImage.map(({ name, engine }) =>
      consequence(
        'idle',
        `${name} read this secret only when the database was created.`,
        `Copy the new value, open a terminal in ${name}, and run ${engine.command}.`,
      ),
    ),
  ]
}

/** Adding a database copies the password into the app's variables, which a rotation does not change. */
function describeStaleVariables(
  { kind, from, affected, existing }: RotationPlan,
  { services }: RotationContext,
): Consequence[] {
  return affected.flatMap(({ id, name }) => {
    const record = readDatabaseRecord(services.get(id)?.labels ?? {})
    if (kind === 'config' || record?.passwordAs !== 'variable' || from.base !== passwordSecretName(name))
      return []
    if (![...services.values()].some((each) => each.name === record.app)) return []
    return consequence(
      existing === null && record.engine === 'redis' ? 'bad' : 'warn',
      record.engine === 'redis'
        ? `${record.app} will lose access to ${name}, because its variables keep the old password.`
        : `The variables of ${record.app} will keep the old password.`,
      'Afterward, choose “Change variables…” in the database’s panel.',
    )
  })
}

function describeDowntime({ affected }: RotationPlan, { services, facts }: RotationContext): Consequence[] {
  const names = affected.flatMap(({ id, name }) => {
    const [service, policy] = [services.get(id), facts.get(id)?.update]
    if (service === undefined || policy === undefined || isJob(service) || service.running === 0) return []
    return causesDowntime(service.running, policy) ? name : []
  })
  return names.length === 0
    ? []
    : [consequence('warn', `${formatList(names)} will be unavailable during the update.`)]
}

function describeMove(
  { kind, to }: RotationPlan,
  { id, name, uses }: AffectedService,
  context: RotationContext,
): Consequence[] {
  const service = context.services.get(id)
  const facts = context.facts.get(id)
  const count = service?.running ?? 0
  const runsAsJob = service !== undefined && isJob(service)
  const sources = formatList([...new Set(uses.map(({ from }) => from))])
  const targets = formatList(uses.map(({ user }) => pathInContainer(kind, user)))
  const effect = runsAsJob
    ? 'the job will run again'
    : count === 0
      ? 'no tasks are running'
      : `${pluralize(count, 'task')} will restart${facts === undefined ? '' : formatPace(count, facts.update)}`
  return [
    uses.length === 0
      ? forService(
          name,
          consequence(
            'busy',
            `${name} will resume its update to ${to}.`,
            'The update is paused, so some tasks may still use the old version.',
          ),
          `Resumes its update to ${to}.`,
        )
      : forService(
          name,
          consequence(
            'busy',
            `${name} will switch from ${sources} to ${to}.`,
            `The ${kind} will still be mounted at ${targets}; ${effect}.`,
          ),
          `Switches from ${sources} to ${to}; ${effect}.`,
        ),
    ...(service !== undefined && !runsAsJob && service.running < service.desired
      ? [
          forService(
            name,
            consequence(
              'warn',
              `${name} has ${service.running} of ${service.desired} tasks running.`,
              'The rotation will wait until all of them run.',
            ),
            `Has ${service.running} of ${service.desired} tasks running.`,
          ),
        ]
      : []),
  ]
}
