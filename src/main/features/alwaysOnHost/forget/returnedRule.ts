// Converts the stored copy of a host's rule into a local rule. The copy can be weeks old.
import type { MovedRule } from '#shared/state/alwaysOn.ts'
import { automationRule, type AutomationState } from '#shared/state/automation.ts'
import {
  listDestinationNames,
  renameDestinations,
  toWindowName,
  type Directory,
} from '../routing/destinationDirectory.ts'

interface ReturnOptions {
  readonly connectionId: string
  readonly host: string
  readonly isHostAway: boolean
  readonly directory: Directory
  /** Why none of the cluster's rules may run here, or null. */
  readonly obstacle: string | null
}

export function toReturnedRule(
  stored: AutomationState,
  { connectionId, host, isHostAway, directory, obstacle }: ReturnOptions,
): MovedRule {
  const { on, when, last } = stored
  const wasInterrupted = isHostAway && when.kind === 'schedule' && last?.outcome === 'running'
  const nextAt = wasInterrupted ? last.beganAt : stored.nextAt
  const now = new Date().toISOString()
  const isPast = nextAt !== null && nextAt <= now
  const findReason = (): string | null => {
    const missing = stored.actions
      .flatMap(listDestinationNames)
      .find((name) => !directory.some(({ local, remote }) => local && remote?.name === name))
    if (missing !== undefined) return `Only ${host} had the destination “${missing}”.`
    return isPast && when.kind === 'schedule' && when.once
      ? `${host} may have run this one-time rule already.`
      : null
  }
  const reason = on ? (obstacle ?? findReason()) : null
  const isOn = on && reason === null
  // The host may have made the runs that look missed. Only a backup is safe to repeat.
  const keepsTime = isOn && (!isPast || stored.actions.every(({ kind }) => kind.startsWith('backup.')))
  return {
    rule: {
      ...automationRule.omit({ answered: true }).parse(stored),
      connectionId,
      on: isOn,
      actions: stored.actions.map((action) =>
        renameDestinations(action, (name) => toWindowName(directory, name, host)),
      ),
      tokenId: null,
      problem: reason === null ? null : { code: 'hostForgotten', text: reason, since: now },
    },
    nextAt: keepsTime ? nextAt : null,
    runs: last === null || last.outcome === 'running' ? [] : [last],
  }
}
