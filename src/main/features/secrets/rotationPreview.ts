import type { Consequence } from '../../../shared/state/operation.ts'
import { isJob, type Service } from '../../../shared/model/service.ts'
import { pathInContainer } from '../../../shared/model/secretOrConfig.ts'
import { consequence, pluralize, formatList } from '../../core/actions/previewText.ts'
import { causesDowntime, formatPace, type SpecSummary } from '../services/index.ts'
import type { PreviewBody } from '../../core/actions/defineAction.ts'
import { getInheritedLabels, type AffectedService, type RotationPlan } from './rotationPlan.ts'

export interface RotationContext {
  readonly services: ReadonlyMap<string, Service>
  /** A summary of each affected service's spec, by service ID. */
  readonly facts: ReadonlyMap<string, SpecSummary>
}

const MAX_LISTED_SERVICES = 12

export function rotationPreview(plan: RotationPlan, context: RotationContext): PreviewBody {
  const { from, to, existing, affected, kept, pruned, unrelated } = plan
  const unlistedCount = affected.length - MAX_LISTED_SERVICES
  return {
    subject: from.name,
    title: existing === null ? `Rotate ${from.base}?` : `Switch every service to ${to}?`,
    intro:
      affected.length > 1
        ? 'Services will be updated one at a time. Each update must finish before the next starts. If an update fails, the rotation will stop.'
        : '',
    consequences: [
      existing === null
        ? consequence('ok', `${to} will be created.`, `It will contain the new value${describeLabels(plan)}.`)
        : consequence('ok', `${to} already exists.`, 'No new version will be created.'),
      ...affected
        .slice(0, unlistedCount > 1 ? MAX_LISTED_SERVICES : affected.length)
        .flatMap((service) => describeMove(plan, service, context)),
      ...(unlistedCount > 1
        ? [consequence('busy', `${unlistedCount} more services will switch to this version.`)]
        : []),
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
      ...databasePasswordWarnings(plan, context),
      ...(kept.length === 0
        ? []
        : [
            consequence(
              'idle',
              `${formatList(kept.map(({ name }) => name))} will be kept, although no longer in use.`,
              affected.length === 0 ? '' : 'You can still roll back the services.',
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
              'A version will be removed only after all services have stopped using it. You cannot roll back to a removed version.',
            ),
          ]),
    ],
    confirm: existing === null ? `Rotate ${from.base}` : `Switch to ${to}`,
    destructive: pruned.length > 0,
    typedName: pruned.length > 0 ? from.base : null,
    note: affected.length > 1 ? 'You can stop the rotation between service updates.' : null,
  }
}

const describeLabels = ({ from }: RotationPlan): string =>
  getInheritedLabels(from).length === 0 ? '' : ` and the labels of ${from.name}`

/** Tells the user how to refer to the new version in the stack file. */
export const describeStaleFile = ({ kind, to, existing }: RotationPlan, stack: string) =>
  [
    `Update the ${stack} stack file to use ${to}.`,
    existing?.stack === stack
      ? `Set “name: ${to}” on this ${kind}, without “external: true”. The ${kind} belongs to the stack and will be removed with the stack.`
      : `Set “external: true” and “name: ${to}” on this ${kind}. Otherwise, the next deploy will switch the services back to the old version. The ${kind} will be kept if the stack is removed.`,
  ] as const

/**
 * A database reads its password file only when it is first initialized, so rotating the secret does not
 * change the database's password.
 */
function databasePasswordWarnings(
  { kind, affected }: RotationPlan,
  { facts }: RotationContext,
): Consequence[] {
  const databases = affected.filter(({ id }) => {
    const { image = '', env = [] } = facts.get(id) ?? {}
    return (
      /postg|pgvector|timescale|mysql|maria|percona|mongo|mssql/i.test(image) ||
      env.some((each) => /^(?:POSTGRES|MYSQL|MARIADB|MONGO)\w*PASS\w*_FILE=/.test(each))
    )
  })
  if (kind === 'config' || databases.length === 0) return []
  return [
    consequence(
      'warn',
      'Rotating the secret does not change the password inside the database.',
      `${formatList(databases.map(({ name }) => name))} read this secret only when the database was created. The new password will be rejected until you also set it in the database.`,
    ),
  ]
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
      ? consequence(
          'busy',
          `${name} will resume its update to ${to}.`,
          'The update is paused, so some tasks may still use the old version.',
        )
      : consequence(
          'busy',
          `${name} will switch from ${sources} to ${to}.`,
          `The ${kind} will still be mounted at ${targets}; ${effect}.`,
        ),
    ...(service !== undefined && !runsAsJob && service.running < service.desired
      ? [
          consequence(
            'warn',
            `${name} has ${service.running} of ${service.desired} tasks running.`,
            'The rotation will wait until all of this service’s tasks are running. If the update fails, the remaining services will not be updated.',
          ),
        ]
      : []),
    ...(facts !== undefined && !runsAsJob && count > 0 && causesDowntime(count, facts.update)
      ? [
          consequence(
            'warn',
            `${name} will be unavailable during the update.`,
            'All old tasks will stop before the first new task starts.',
          ),
        ]
      : []),
  ]
}
