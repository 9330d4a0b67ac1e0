// Keeps the tables of default alerts in docs/reference/alerts.md current.
import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { NEARLY_FULL_PERCENT, PLENTY_FREE_BYTES } from '#shared/model/data/networkShare.ts'
import type { AlertRule } from '#shared/state/alert.ts'
import { DAY_MS, MINUTE_MS } from '#shared/util/unitSizes.ts'
import type { FindingKind } from '#shared/state/findingKinds.ts'
import { MAX_DOWNTIME_MS } from '#core/state/health/downtime.ts'
import { CERTIFICATE_WARNING_DAYS, MAX_CLOCK_SKEW_SECONDS } from '#core/state/health/health.ts'
import { LOOP_WINDOW_MS, MIN_LOOP_EXITS } from '#core/state/health/restarts.ts'
import { MAX_CLOCK_SKEW_MS, RENEWAL_OVERDUE_RATIO } from '../metrics/hostMonitor.ts'
import { PRESSURE_RULES } from '../metrics/pressureMonitor.ts'
import { WARN_BEFORE_EXPIRY_MS } from '../siteChecks/diagnoseSite.ts'
import { FAILURES_TO_CONFIRM } from '../siteChecks/siteMonitor.ts'
import { defaultAlertRules } from './defaultRules.ts'
import { FINAL_FAILURE_DELAY_MS } from './evaluateRules.ts'

const listPressureLimits = (kind: keyof typeof PRESSURE_RULES): number[] => [
  PRESSURE_RULES[kind].raiseAt,
  PRESSURE_RULES[kind].minDurationMs / MINUTE_MS,
]

/** The thresholds that belong to a finding instead of its rule, in the manual's order and units. */
const FINDING_THRESHOLDS: Partial<Record<FindingKind, number[]>> = {
  certificateEnds: [CERTIFICATE_WARNING_DAYS, RENEWAL_OVERDUE_RATIO * 100],
  clockApart: [MAX_CLOCK_SKEW_MS / 1000, MAX_CLOCK_SKEW_SECONDS],
  crashLooping: [MIN_LOOP_EXITS, LOOP_WINDOW_MS / MINUTE_MS],
  memoryFull: listPressureLimits('memoryFull'),
  memoryNearLimit: listPressureLimits('memoryNearLimit'),
  serviceDegraded: [MAX_DOWNTIME_MS / MINUTE_MS, FINAL_FAILURE_DELAY_MS / 1000],
  shareFull: [NEARLY_FULL_PERCENT, PLENTY_FREE_BYTES / 1024 ** 3],
  siteCertificate: [WARN_BEFORE_EXPIRY_MS / DAY_MS],
  siteDown: [FAILURES_TO_CONFIRM],
  throttled: listPressureLimits('throttled'),
}

function listNumbers({ when, remindHours }: AlertRule): number[] {
  const numbers = new Set([
    ...(when.kind === 'figure' ? [when.over] : []),
    ...(when.kind === 'finding' ? when.findings.flatMap((kind) => FINDING_THRESHOLDS[kind] ?? []) : []),
    ...(remindHours > 0 ? [remindHours] : []),
  ])
  return [...numbers]
}

test('the manual lists every default alert with its state, delay and thresholds', () => {
  const manual = readFileSync(new URL('../../../../docs/reference/alerts.md', import.meta.url), 'utf8')
  const documented = manual
    .split('These rules are off')
    .flatMap((part, index) =>
      [...part.matchAll(/^\| (.+?) +\| (\d+) +\|(.*)\|/gm)].map(([, name, minutes, condition = '']) => [
        name,
        { on: index === 0, minutes: Number(minutes), numbers: condition.match(/\d+/g)?.map(Number) ?? [] },
      ]),
    )
  const actual = defaultAlertRules.map((rule) => [
    rule.name,
    { on: rule.on, minutes: rule.minutes, numbers: listNumbers(rule) },
  ])
  expect(Object.fromEntries(documented)).toEqual(Object.fromEntries(actual))
})
