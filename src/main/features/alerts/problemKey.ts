// A problem has the same key as a finding, as a failure and as an alert of any rule.
import { isTaskProblem, TASK_PROBLEMS } from '#shared/services/serviceSeverity.ts'
import { NO_CLUSTER, type Alert, type AlertRule } from '#shared/state/alert.ts'

export const HOST_OUTAGE_KEY = 'self host'
export const UNREACHABLE_KEY = 'cluster'

/** The key of a finding is `OBJECT KIND`. Missing parts are empty. */
export function parseProblemKey(key: string) {
  const [objectId = '', kind = ''] = key.split(' ')
  return { objectId, kind }
}

/** An alert's key is `RULE SUBJECT`. For a finding, the subject is the finding's key. */
export function parseAlertKey(key: string) {
  const [ruleId = ''] = key.split(' ')
  const subject = key.slice(ruleId.length + 1)
  return { ruleId, subject, ...parseProblemKey(subject) }
}

export const isUnreachableAlert = ({ key, ruleId }: Pick<Alert, 'key' | 'ruleId'>): boolean =>
  key === `${ruleId} ${UNREACHABLE_KEY}`

const USAGE_FINDINGS: Readonly<Record<string, string>> = {
  'node disk': 'diskFull',
  'node memory': 'memoryFull',
  'service memory': 'memoryNearLimit',
}

export function getProblemKey(
  { connectionId, key }: Pick<Alert, 'connectionId' | 'key'>,
  rules: readonly AlertRule[],
): string {
  const { ruleId, subject } = parseAlertKey(key)
  const when = rules.find(({ id }) => id === ruleId)?.when
  if (when?.kind === 'self' && when.what === 'host') return HOST_OUTAGE_KEY
  if (when === undefined || connectionId === NO_CLUSTER) return key
  if (when.kind !== 'figure') return subject
  return `${subject} ${USAGE_FINDINGS[`${when.of} ${when.figure}`] ?? when.figure}`
}

/** A broken service moves between findings, such as from down to crash looping, so they share one mute. */
export function listKeysOfMute(key: string): string[] {
  const { objectId, kind } = parseProblemKey(key)
  return isTaskProblem({ kind }) ? TASK_PROBLEMS.map((each) => `${objectId} ${each}`) : [key]
}
