// Builds the title and description of the wizard's "Check and set up" page.
import type { Operation } from '#shared/state/operation.ts'
import type { Setup } from '#shared/model/setup/setup.ts'
import { formatList, formatPlural } from '#ui/format.ts'
import type { UnknownKey } from './check/hostKeys.ts'
import { getIgnoredProblemKey, countChecked, groupCheckResults } from './check/groupCheckResults.ts'
import type { SecretPrompt } from './check/credentialPrompts.ts'

export interface Headline {
  readonly title: string
  readonly description: string
}

/** For example, `Verify the host key of fra-3`. Null if no input is needed. */
export function describeRequiredInput(
  names: ReadonlyMap<string, string>,
  keys: readonly UnknownKey[],
  prompts: readonly SecretPrompt[],
): string | null {
  const [key] = keys
  if (key !== undefined)
    return `Verify the host ${keys.length === 1 ? `key of ${key.label}` : `keys of ${keys.length} servers`}`
  // Ignore sudo prompts, because a server can join without root access.
  const requiredPrompts = prompts.filter(({ kind }) => kind !== 'sudo')
  const [prompt] = requiredPrompts
  if (prompt === undefined) return null
  const instruction = prompt.kind === 'code' ? 'Answer the login prompt' : `Enter the ${prompt.kind}`
  return `${instruction} for ${requiredPrompts.length === 1 ? (names.get(prompt.machineId) ?? prompt.target) : `${requiredPrompts.length} servers`}`
}

export function checkHeadline(
  setup: Setup,
  names: ReadonlyMap<string, string>,
  requiredInput: string | null,
): Headline {
  const { machines } = setup.choices
  const total = machines.length
  const states = machines.map(({ id }) => ({ id, ...groupCheckResults(setup, id) }))
  const checkedCount = countChecked(setup)
  const isChecking = states.some((each) => each.isChecking)
  const isProbing = setup.reach.some(({ state }) => state === 'waiting' || state === 'probing')
  const description = `Swarmdeck will apply the selected fixes, then ${setup.kind === 'new' ? 'create the swarm' : 'add the servers'}. Managers control the swarm; all nodes run services.`
  const headline = (title: string): Headline => ({ title, description })
  const checkedText =
    checkedCount === 0 ? '' : total === 1 ? 'Server checked.' : `${checkedCount} of ${total} servers checked.`
  if (requiredInput !== null) return headline(`${checkedText} ${requiredInput} to continue.`.trim())
  if (isChecking)
    return headline(checkedCount === 0 ? `Checking ${formatPlural(total, 'server')}.` : checkedText)
  if (isProbing) return headline('Testing connectivity between the servers.')
  const blockedServers = states.filter(({ id, open }) =>
    open.some(
      ({ severity, about }) =>
        severity === 'blocking' && !setup.choices.accepted.includes(getIgnoredProblemKey(id, about)),
    ),
  )
  if (blockedServers.length > 0) {
    const serverNames = blockedServers.map(({ id }) => names.get(id) ?? id)
    return headline(
      `${serverNames.length > 3 ? formatPlural(serverNames.length, 'server') : formatList(serverNames)} ${serverNames.length === 1 ? 'needs' : 'need'} your attention.`,
    )
  }
  if (checkedCount < total)
    return headline(checkedText === '' ? 'No servers have been checked yet.' : checkedText)
  const hasOverlap = states.some(({ open }) => open.some(({ about }) => about === 'subnets'))
  const subject = total === 1 ? 'The server' : total === 2 ? 'Both servers' : `All ${total} servers`
  return headline(
    `${subject} can join${hasOverlap ? ', but the swarm’s address pool overlaps another network' : ''}.`,
  )
}

export function runHeadline({ state, kind, choices }: Setup, operation: Operation | null): Headline {
  const steps = operation?.steps ?? []
  const done = steps.filter((each) => each.state === 'done').length
  const failed = steps.find((each) => each.state === 'failed')
  if (state === 'running') {
    const isUndoing = operation?.action.kind === 'swarm.removeMachines'
    const verb = isUndoing ? 'Undoing the setup of' : kind === 'new' ? 'Setting up' : 'Adding servers to'
    return {
      title: `${verb} ${choices.name}${steps.length === 0 ? '' : `: ${done} of ${steps.length} steps done`}.`,
      description:
        'The operation will continue if you leave the page. You can follow its progress in the bar at the bottom.',
    }
  }
  return {
    title:
      failed === undefined ? 'The setup stopped before it finished.' : `Stopped: “${failed.title}” failed.`,
    description: 'Completed steps are kept. You can resume the setup or undo it.',
  }
}
