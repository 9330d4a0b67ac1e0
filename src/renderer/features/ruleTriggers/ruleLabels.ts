// Formats the triggers, run times and status of automation rules.
import type { AlertRule } from '#shared/state/alert.ts'
import type { AutomationRule, AutomationState, Schedule } from '#shared/state/automation.ts'
import type { LabeledStatus } from '#ui/status/status.ts'
import { isHostMissing, NO_HOST } from '#shared/state/clusterHost.ts'

const DAY_FORMAT = {
  weekday: 'short',
  day: 'numeric',
  month: 'long',
  hour: '2-digit',
  minute: '2-digit',
} as const

/** Formats a timestamp like `Thu 24 December, 08:00`. Uses the local time zone by default. */
export const formatRunTime = (iso: string, timeZone?: string): string =>
  new Date(iso).toLocaleString('en-GB', { ...DAY_FORMAT, timeZone }).replace(' at ', ', ')

export const formatSchedule = ({ words, timeZone }: Schedule): string => `${words} (${timeZone})`

export const describeTrigger = (when: AutomationRule['when'], alerts: readonly AlertRule[]): string =>
  when.kind === 'schedule'
    ? when.once === true
      ? `once, ${formatSchedule(when).replace(/^daily /, '')}`
      : formatSchedule(when)
    : when.kind === 'commit'
      ? 'new commits'
      : when.kind === 'load'
        ? `${when.figure === 'cpu' ? 'CPU' : 'memory'} around ${when.target}%, ${when.min} to ${when.max} replicas`
        : `alert: ${alerts.find(({ id }) => id === when.rule)?.name ?? 'deleted alert rule'}`

/** Whether the rule was turned off because its owner's access token has expired or was revoked, or its host was forgotten. */
export const isOrphanedRule = ({ on, problem }: AutomationState): boolean =>
  !on &&
  (problem?.code === 'tokenRevoked' || problem?.code === 'tokenExpired' || problem?.code === 'hostForgotten')

export function getRuleStatus(rule: AutomationState, host = NO_HOST): LabeledStatus {
  const { on, last, problem } = rule
  if (on && rule.host !== undefined && last?.outcome !== 'failed') {
    if (isHostMissing(host)) return { status: 'idle', word: 'Unknown' }
    if (host.state === 'clusterUnreachable') return { status: 'warn', word: 'Blocked' }
  }
  if (last?.outcome === 'running') return { status: 'busy', word: 'Running' }
  if (isOrphanedRule(rule)) return { status: 'warn', word: 'Blocked' }
  if (!on) return { status: 'idle', word: 'Off' }
  if (last?.outcome === 'failed') return { status: 'bad', word: 'Failed' }
  return problem === null ? { status: 'ok', word: 'Active' } : { status: 'warn', word: 'Blocked' }
}
