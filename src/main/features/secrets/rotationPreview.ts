// What a rotation would do: who moves, what stays, what goes, and what stack files should say from then on. Pure.
import type { Consequence } from '../../../shared/model/operation.ts'
import { isJob, type Service } from '../../../shared/model/service.ts'
import { pathInContainer } from '../../../shared/model/swarmObject.ts'
import { consequence, counted, listed } from '../../core/actions/consequence.ts'
import { leavesGap, pace, type SpecFacts } from '../services/index.ts'
import type { PreviewBody } from '../../core/actions/define.ts'
import { labelsOn, type Mover, type RotationPlan } from './rotationPlan.ts'

export interface RotationScene {
  readonly services: ReadonlyMap<string, Service>
  /** By service id. */
  readonly facts: ReadonlyMap<string, SpecFacts>
}

const mostMovers = 12

export function rotationPreview(plan: RotationPlan, scene: RotationScene): PreviewBody {
  const { from, to, existing, movers, kept, pruned, apart } = plan
  const rest = movers.length - mostMovers
  const stacks = [...new Set(movers.flatMap(({ stack }) => stack ?? []))]
  return {
    subject: from.name,
    title: existing === null ? `Rotate ${from.base}?` : `Move every service to ${to}?`,
    intro:
      movers.length > 1
        ? 'One service after the other, each followed until it runs as asked; the first that does not stops the rest.'
        : '',
    consequences: [
      existing === null
        ? consequence('ok', `${to} is made.`, `With the new value${labelsToo(plan)}.`)
        : consequence('ok', `${to} is there already.`, 'Nothing new is made.'),
      ...movers.slice(0, rest > 1 ? mostMovers : movers.length).flatMap((mover) => move(plan, mover, scene)),
      ...(rest > 1 ? [consequence('busy', `${rest} more services move.`)] : []),
      ...(movers.length === 0 && apart.length === 0
        ? [
            existing !== null && existing.users.length > 0
              ? consequence('idle', 'Every service that uses it has that version already.')
              : consequence('idle', 'No service uses any version of it.'),
          ]
        : []),
      ...apart.map(({ name, users }) =>
        consequence(
          'idle',
          `${name} stays as it is, with ${listed([...new Set(users.map(({ service }) => service))], 6)}.`,
          'It may be a thing of its own: no rotation made it. To move all services to one version, choose that among the versions.',
        ),
      ),
      ...keptPasswords(plan, scene),
      ...(kept.length === 0
        ? []
        : [
            consequence(
              'idle',
              `${listed(kept.map(({ name }) => name))} ${kept.length === 1 ? 'stays' : 'stay'}, unused.`,
              movers.length === 0 ? '' : 'To go back to.',
            ),
          ]),
      ...(pruned.length === 0
        ? []
        : [
            consequence(
              'bad',
              `${listed(
                pruned.map(({ name }) => name),
                8,
              )} ${pruned.length === 1 ? 'is' : 'are'} removed.`,
              `Once nobody uses ${pruned.length === 1 ? 'it' : 'them'}; a rollback of a service to ${pruned.length === 1 ? 'it' : 'them'} is then not possible.`,
            ),
          ]),
      ...stacks.map((stack) => toName(plan, stack)),
    ],
    confirm: existing === null ? `Rotate ${from.base}` : `Move to ${to}`,
    destructive: pruned.length > 0,
    typedName: pruned.length > 0 ? from.base : null,
    note: movers.length > 1 ? 'Can be stopped between two services.' : null,
  }
}

const labelsToo = ({ from }: RotationPlan): string =>
  labelsOn(from).length === 0 ? '' : `, and the labels of ${from.name}`

/** Only what no stack made may a file call external: removing the stack takes the rest. */
const toName = ({ kind, to, existing }: RotationPlan, stack: string): Consequence =>
  consequence(
    'warn',
    `The file of stack ${stack} should name ${to}.`,
    existing?.stack === stack
      ? `Set name: ${to} at this ${kind}, without external: true: it belongs to the stack, and goes when that is removed.`
      : `Set external: true and name: ${to} at this ${kind}; else its next deploy leads the services back. It stays when the stack is removed.`,
  )

/** Databases read the file of their password only when they are first set up. */
function keptPasswords({ kind, movers }: RotationPlan, { facts }: RotationScene): Consequence[] {
  const databases = movers.filter(({ id }) => {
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
      'A database keeps its old password until it is changed there too.',
      `${listed(databases.map(({ name }) => name))} took it when it was first set up, and refuses whoever comes with the new one until then.`,
    ),
  ]
}

function move({ kind, to }: RotationPlan, { id, name, uses }: Mover, scene: RotationScene): Consequence[] {
  const service = scene.services.get(id)
  const facts = scene.facts.get(id)
  const count = service?.running ?? 0
  const runsAsJob = service !== undefined && isJob(service)
  const froms = listed([...new Set(uses.map(({ from }) => from))])
  const targets = listed(uses.map(({ user }) => pathInContainer(kind, user)))
  const how = runsAsJob
    ? 'its job runs again'
    : count === 0
      ? 'no task of it runs'
      : `${counted(count, 'task')} ${count === 1 ? 'restarts' : 'restart'}${facts === undefined ? '' : pace(count, facts.update)}`
  return [
    uses.length === 0
      ? consequence(
          'busy',
          `${name} goes on with its update to ${to}.`,
          'It is paused: some of its tasks may still be those of before.',
        )
      : consequence('busy', `${name} moves from ${froms} to ${to}.`, `Still at ${targets}; ${how}.`),
    ...(service !== undefined && !runsAsJob && service.running < service.desired
      ? [
          consequence(
            'warn',
            `${name} runs ${service.running} of ${service.desired} now.`,
            'Services after it wait until it runs as asked, and stay as they are where it does not.',
          ),
        ]
      : []),
    ...(facts !== undefined && !runsAsJob && count > 0 && leavesGap(count, facts.update)
      ? [
          consequence(
            'warn',
            `${name} serves nothing in between.`,
            'All of its old tasks stop before the first new one runs.',
          ),
        ]
      : []),
  ]
}
