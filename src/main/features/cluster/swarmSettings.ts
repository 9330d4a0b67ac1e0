// Converts between `SwarmSettings` and the raw swarm spec, which stores durations in nanoseconds.
import { isDeepStrictEqual } from 'node:util'
import type { SwarmSettings } from '../../../shared/model/swarm.ts'
import { movedMeanwhile } from '../services/index.ts'
import type { RawSwarmSpec } from './rawSwarm.ts'

const second = 1e9

/** Missing values get Docker's defaults. */
export function settingsOf(spec: RawSwarmSpec): SwarmSettings {
  return {
    taskHistory: spec.Orchestration?.TaskHistoryRetentionLimit ?? 5,
    heartbeatSeconds: (spec.Dispatcher?.HeartbeatPeriod ?? 5 * second) / second,
    snapshotInterval: spec.Raft?.SnapshotInterval ?? 10_000,
    keepOldSnapshots: spec.Raft?.KeepOldSnapshots ?? 0,
    certificateSeconds: (spec.CAConfig?.NodeCertExpiry ?? 90 * 86_400 * second) / second,
    externalCas: (spec.CAConfig?.ExternalCAs ?? []).map(({ URL, CACert }) => ({
      protocol: 'cfssl',
      url: URL ?? '',
      caCert: CACert ?? '',
    })),
  }
}

export const settingNames: Readonly<Record<keyof SwarmSettings, string>> = {
  taskHistory: 'The task history',
  heartbeatSeconds: 'The heartbeat',
  snapshotInterval: 'The snapshot interval',
  keepOldSnapshots: 'The number of old snapshots',
  certificateSeconds: 'The certificate lifetime',
  externalCas: 'The list of external CAs',
}
export const settingKeys = [
  'taskHistory',
  'heartbeatSeconds',
  'snapshotInterval',
  'keepOldSnapshots',
  'certificateSeconds',
  'externalCas',
] as const satisfies readonly (keyof SwarmSettings)[]

interface SettingsWish {
  readonly settings: SwarmSettings
  readonly from?: SwarmSettings | undefined
}

/**
 * With `from`, applies only the differences between it and `settings`, which preserves concurrent changes.
 * Throws `engine.conflict` if both sides changed a setting. Without `from`, replaces all settings.
 */
export function mergedSettings(now: SwarmSettings, { settings, from }: SettingsWish): SwarmSettings {
  const merge = <K extends keyof SwarmSettings>(key: K): SwarmSettings[K] => {
    if (from === undefined) return settings[key]
    if (isDeepStrictEqual(from[key], settings[key])) return now[key]
    const moved = !isDeepStrictEqual(from[key], now[key])
    if (moved && !isDeepStrictEqual(now[key], settings[key])) {
      throw movedMeanwhile(settingNames[key], inWords(key, from), inWords(key, now))
    }
    return settings[key]
  }
  return {
    taskHistory: merge('taskHistory'),
    heartbeatSeconds: merge('heartbeatSeconds'),
    snapshotInterval: merge('snapshotInterval'),
    keepOldSnapshots: merge('keepOldSnapshots'),
    certificateSeconds: merge('certificateSeconds'),
    externalCas: merge('externalCas'),
  }
}

/** Leaves every unchanged field untouched. */
export function withSettings(spec: RawSwarmSpec, to: SwarmSettings): RawSwarmSpec {
  const now = settingsOf(spec)
  const differs = (key: keyof SwarmSettings): boolean => !isDeepStrictEqual(now[key], to[key])
  const raft = {
    ...(differs('snapshotInterval') ? { SnapshotInterval: to.snapshotInterval } : {}),
    ...(differs('keepOldSnapshots') ? { KeepOldSnapshots: to.keepOldSnapshots } : {}),
  }
  const ca = {
    ...(differs('certificateSeconds') ? { NodeCertExpiry: Math.round(to.certificateSeconds * second) } : {}),
    ...(differs('externalCas') ? { ExternalCAs: externalCas(spec, to) } : {}),
  }
  return {
    ...spec,
    ...(differs('taskHistory')
      ? { Orchestration: { ...spec.Orchestration, TaskHistoryRetentionLimit: to.taskHistory } }
      : {}),
    ...(differs('heartbeatSeconds')
      ? { Dispatcher: { ...spec.Dispatcher, HeartbeatPeriod: Math.round(to.heartbeatSeconds * second) } }
      : {}),
    ...(Object.keys(raft).length === 0 ? {} : { Raft: { ...spec.Raft, ...raft } }),
    ...(Object.keys(ca).length === 0 ? {} : { CAConfig: { ...spec.CAConfig, ...ca } }),
  }
}

/** Preserves the fields of an existing CA that Swarmdeck does not manage, such as its options. */
function externalCas(
  spec: RawSwarmSpec,
  to: SwarmSettings,
): NonNullable<RawSwarmSpec['CAConfig']>['ExternalCAs'] {
  return to.externalCas.map(({ protocol, url, caCert }) => {
    const known = spec.CAConfig?.ExternalCAs?.find((each) => each.URL === url)
    return { ...known, Protocol: protocol, URL: url, CACert: caCert }
  })
}

export function inWords(key: keyof SwarmSettings, settings: SwarmSettings): string {
  if (key === 'externalCas') {
    const urls = settings.externalCas.map(({ url }) => url)
    return urls.length === 0 ? 'none' : urls.join(', ')
  }
  if (key === 'heartbeatSeconds' || key === 'certificateSeconds') return durationInWords(settings[key])
  return String(settings[key])
}

/** Uses the largest unit that gives a whole number, as in `90 days`. */
export function durationInWords(seconds: number): string {
  const days = seconds / 86_400
  if (days >= 2 && Number.isInteger(days)) return `${days} days`
  const hours = seconds / 3600
  if (hours >= 1 && Number.isInteger(hours)) return hours === 1 ? '1 hour' : `${hours} hours`
  const minutes = seconds / 60
  if (minutes >= 1 && Number.isInteger(minutes)) return minutes === 1 ? '1 minute' : `${minutes} minutes`
  return seconds === 1 ? '1 second' : `${seconds} seconds`
}
