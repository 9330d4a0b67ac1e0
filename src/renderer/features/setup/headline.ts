// Builds the heading of the check page.
import type { Operation } from '../../../shared/model/operation.ts'
import type { Setup } from '../../../shared/model/setup.ts'
import { formatList, formatPlural } from '../../ui/format.ts'
import type { UnknownKey } from './check/hostKeys.ts'
import { acceptKey, machineState } from './check/machineState.ts'
import type { SecretAsk } from './check/secretAsks.ts'

export interface Headline {
  readonly title: string
  readonly sentence: string
}

/** For example, `Verify the host key of fra-3`. Null if no input is needed. */
export function waitsFor(
  names: ReadonlyMap<string, string>,
  keys: readonly UnknownKey[],
  asks: readonly SecretAsk[],
): string | null {
  const [key] = keys
  if (key !== undefined)
    return `Verify the host ${keys.length === 1 ? `key of ${key.of}` : `keys of ${keys.length} servers`}`
  // A server can join without root access.
  const needed = asks.filter(({ what }) => what !== 'sudo')
  const [ask] = needed
  if (ask === undefined) return null
  const what = ask.what === 'code' ? 'Answer the login prompt' : `Enter the ${ask.what}`
  return `${what} for ${needed.length === 1 ? (names.get(ask.machineId) ?? ask.of) : `${needed.length} servers`}`
}

export function checkHeadline(
  setup: Setup,
  names: ReadonlyMap<string, string>,
  waits: string | null,
): Headline {
  const { machines } = setup.choices
  const total = machines.length
  const states = machines.map(({ id }) => ({ id, ...machineState(setup, id) }))
  const read = states.filter(({ check }) => check?.state === 'done' && check.facts !== null).length
  const isLooking = states.some((each) => each.isLooking)
  const isProbing = setup.reach.some(({ state }) => state === 'waiting' || state === 'probing')
  const sentence =
    setup.kind === 'new'
      ? 'Swarmdeck applies the selected fixes, then creates the swarm. Deselect any that you want to apply yourself. Managers control the swarm and run services; workers only run services.'
      : 'Swarmdeck applies the selected fixes, then adds the servers. Deselect any that you want to apply yourself. Managers control the swarm and run services; workers only run services.'
  const said = (title: string): Headline => ({ title, sentence })
  const checked = read === 0 ? '' : total === 1 ? 'Server checked.' : `${read} of ${total} servers checked.`
  if (waits !== null) return said(`${checked} ${waits} to continue.`.trim())
  if (isLooking) return said(read === 0 ? `Checking ${formatPlural(total, 'server')}.` : checked)
  if (isProbing) return said('Testing connectivity between the servers.')
  const troubled = states.filter(({ id, open }) =>
    open.some(
      ({ severity, about }) =>
        severity === 'blocking' && !setup.choices.accepted.includes(acceptKey(id, about)),
    ),
  )
  if (troubled.length > 0) {
    const of = troubled.map(({ id }) => names.get(id) ?? id)
    return said(
      `${of.length > 3 ? formatPlural(of.length, 'server') : formatList(of)} ${of.length === 1 ? 'needs' : 'need'} your attention.`,
    )
  }
  if (read < total) return said(checked === '' ? 'No servers have been checked yet.' : checked)
  return said(total === 1 ? 'The server can join.' : `All ${total} servers can join.`)
}

export function runHeadline({ state, kind, choices }: Setup, operation: Operation | null): Headline {
  const steps = operation?.steps ?? []
  const done = steps.filter((each) => each.state === 'done').length
  const failed = steps.find((each) => each.state === 'failed')
  if (state === 'running') {
    const isUndoing = operation?.action.kind === 'swarm.removeMachines'
    const doing = isUndoing ? 'Undoing the setup of' : kind === 'new' ? 'Setting up' : 'Adding servers to'
    return {
      title: `${doing} ${choices.name}${steps.length === 0 ? '' : `: ${done} of ${steps.length} steps done`}.`,
      sentence: 'This continues if you leave the page. You can follow its progress in the bar at the bottom.',
    }
  }
  return {
    title:
      failed === undefined ? 'The setup stopped before it finished.' : `Stopped: “${failed.title}” failed.`,
    sentence: 'Completed steps are kept. You can resume the setup or undo it.',
  }
}
