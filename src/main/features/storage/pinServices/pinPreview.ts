import { shellLine } from '#shared/text/shellQuote.ts'
import { constraintsOf } from '#shared/services/dockerSpec.ts'
import type { ActionContext, PreviewBody } from '#core/actions/defineAction.ts'
import { consequence, forService, formatList, pluralize } from '#core/actions/previewText.ts'
import { nodeNames, replicaCount, toSpecChange } from '../../services/index.ts'
import { isStranded, planPins, type PinAction, type PlannedPin } from './pinPlan.ts'

export const checkPins = (pins: readonly PlannedPin[], context: ActionContext) =>
  context.tools.preflight(
    { services: pins.map(({ raw, specs }) => toSpecChange(raw, specs[1])), hasUntestedShares: true },
    context,
  )

/** Empty if the service needs no change. */
export function toCommands({ name, raw, specs }: PlannedPin): string[] {
  const [from, to] = [constraintsOf(raw.Spec), constraintsOf(specs[1])]
  const flags = [
    ...from.flatMap((each) => (to.includes(each) ? [] : ['--constraint-rm', each])),
    ...to.flatMap((each) => (from.includes(each) ? [] : ['--constraint-add', each])),
  ]
  return flags.length === 0 ? [] : [shellLine(['docker', 'service', 'update', ...flags, name])]
}

const listNames = (pins: readonly PlannedPin[]): string =>
  formatList(
    pins.map(({ name }) => name),
    20,
  )

export async function previewPins(action: PinAction, context: ActionContext): Promise<PreviewBody> {
  const { pins, failures, nodes } = await planPins(action, context)
  await checkPins(pins, context)
  const isUnpin = action.kind === 'service.unpin'
  const moving = pins.filter(({ moves }) => moves)
  const subject = pins.length === 1 ? listNames(pins) : pluralize(pins.length, 'service')
  const byNode = Map.groupBy(pins, ({ node }) => node.hostname)
  const place = byNode.size === 1 ? [...byNode.keys()].join() : 'their nodes'
  const verb = isUnpin ? 'Unpin' : moving.length > 0 ? 'Return' : 'Pin'
  const describePlacement = ({ node, otherCopies }: PlannedPin): string =>
    otherCopies.length === 0
      ? `run only on ${node.hostname}.`
      : `use the data on ${node.hostname}. The copy on ${nodeNames(otherCopies, nodes)} stays where it is.`
  const placements = pins.map((pin) => `${pin.name} will ${describePlacement(pin)}`)
  const hasTable = !isUnpin && pins.length > 1
  const restarting = moving.filter(({ raw }) => replicaCount(raw.Spec) !== 0)
  const stranded = isUnpin ? pins.filter(isStranded) : []
  const restarts = restarting.length > 0 ? `${listNames(restarting)} will restart.` : 'No tasks will restart.'
  return context.tools.stackFile.previewConstraints(
    context,
    pins.map(({ specs }) => specs),
    {
      subject,
      title: isUnpin ? `Unpin ${subject}?` : `${verb} ${subject} to ${place}?`,
      intro:
        stranded.length > 0
          ? `${listNames(stranded)} will start on another node.`
          : [...(isUnpin || hasTable ? [] : placements), restarts].join(' '),
      ...(hasTable && {
        services: pins.map((pin) => ({ name: pin.name, result: `Will ${describePlacement(pin)}` })),
      }),
      consequences: [
        ...failures.map(({ error }) =>
          consequence('warn', `${error.message} It will be skipped.`, error.hint),
        ),
        ...pins.flatMap(({ name, warning }) =>
          warning === undefined ? [] : forService(name, consequence('warn', warning)),
        ),
        ...(isUnpin
          ? []
          : [consequence('idle', 'If its node is down, a pinned service waits for the node.')]),
      ],
      commands: pins.flatMap(toCommands),
      confirm: `${verb} ${subject}`,
      note: 'This change replaces the previous version that Docker keeps for a rollback.',
    },
  )
}
