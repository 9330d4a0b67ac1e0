// Prometheus gauges for rules, alerts and backups. They are read from Swarmdeck's database, so they are available
// even if a cluster is down.
import type { Client } from '#shared/contract/index.ts'
import type { Alert } from '#shared/state/alert.ts'
import type { AutomationState } from '#shared/state/automation.ts'
import type { NewestBackup } from '#shared/storage/backupOverview.ts'
import { firstOf } from '#shared/util/streams.ts'

export type Sample = readonly [labels: Readonly<Record<string, string>>, value: number]

export interface AutomationSnapshot {
  readonly rules: readonly AutomationState[]
  readonly alerts: readonly Alert[]
  readonly backups: readonly NewestBackup[]
  readonly nowMs: number
}

interface Gauge {
  readonly name: string
  readonly help: string
  readonly samples: (snapshot: AutomationSnapshot) => Sample[]
}

/** @param withBackups false for stack-scoped tokens, which are not allowed to list backups */
export async function readAutomation(
  client: Client,
  connectionId: string,
  withBackups: boolean,
  signal: AbortSignal,
): Promise<AutomationSnapshot> {
  const request = [{ connectionId }, { signal }] as const
  const [{ rules }, alerts, backups] = await Promise.all([
    firstOf(client.automation.watch(...request)),
    firstOf(client.alerts.watch(...request)),
    withBackups ? client.backups.newest(...request) : [],
  ])
  return { rules, alerts, backups, nowMs: Date.now() }
}

/** Builds one sample per rule. The labels include the rule's ID, because rule names are not unique. */
const perRule =
  (valueOf: (rule: AutomationState) => number | null): Gauge['samples'] =>
  ({ rules }) =>
    rules.flatMap((rule): Sample[] => {
      const value = valueOf(rule)
      return value === null ? [] : [[{ rule: rule.name, rule_id: rule.id }, value]]
    })

const unixSeconds = (time: string | null): number | null =>
  time === null ? null : Math.floor(Date.parse(time) / 1000)

export const AUTOMATION_GAUGES: readonly Gauge[] = [
  { name: 'rule_enabled', help: 'Whether a rule is enabled.', samples: perRule(({ on }) => Number(on)) },
  {
    name: 'rule_failed',
    help: 'Whether the last finished run of a rule failed.',
    samples: perRule(({ isFailing }) => Number(isFailing === true)),
  },
  {
    name: 'rule_blocked',
    help: 'Whether a rule is blocked by a problem, such as an unreachable repository.',
    samples: perRule(({ problem }) => Number(problem !== null)),
  },
  {
    name: 'rule_last_run_seconds',
    help: 'When the last run of a rule started, in seconds since 1970.',
    samples: perRule(({ last }) => unixSeconds(last?.beganAt ?? null)),
  },
  {
    name: 'rule_next_run_seconds',
    help: 'When a scheduled rule is next due, in seconds since 1970.',
    samples: perRule(({ nextAt }) => unixSeconds(nextAt)),
  },
  {
    name: 'alerts_open',
    help: 'The number of open alerts for each severity, including muted alerts.',
    samples: ({ alerts }) =>
      ['degraded', 'critical'].map((severity) => [
        { severity },
        alerts.filter((alert) => alert.endedAt === null && alert.severity === severity).length,
      ]),
  },
  {
    name: 'backup_age_seconds',
    help: 'Age of the newest usable backup of a volume or database.',
    samples: ({ backups, nowMs }) =>
      backups.map(({ dataId, kind, name, createdAt }) => [
        { data: name, data_id: dataId, kind },
        Math.max(0, Math.floor((nowMs - Date.parse(createdAt)) / 1000)),
      ]),
  },
]
