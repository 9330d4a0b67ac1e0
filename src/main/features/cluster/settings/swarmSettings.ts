// Converts between `SwarmSettings` and the raw swarm spec, which stores durations in nanoseconds.
import { isDeepStrictEqual } from 'node:util'
import type { SwarmSettings } from '#shared/model/swarm/swarm.ts'
import { SECOND_NS } from '#shared/util/unitSizes.ts'
import { staleValueError } from '../../services/index.ts'
import type { RawSwarmSpec } from '../rawSwarm.ts'

/** Missing values get Docker's defaults. */
export function settingsOf(spec: RawSwarmSpec): SwarmSettings {
  return {
    taskHistory: spec.Orchestration?.TaskHistoryRetentionLimit ?? 5,
    heartbeatSeconds: (spec.Dispatcher?.HeartbeatPeriod ?? 5 * SECOND_NS) / SECOND_NS,
    snapshotInterval: spec.Raft?.SnapshotInterval ?? 10_000,
    keepOldSnapshots: spec.Raft?.KeepOldSnapshots ?? 0,
    certificateSeconds: (spec.CAConfig?.NodeCertExpiry ?? 90 * 86_400 * SECOND_NS) / SECOND_NS,
    externalCas: (spec.CAConfig?.ExternalCAs ?? []).map(({ URL, CACert }) => ({
      protocol: 'cfssl',
      url: URL ?? '',
      caCert: CACert ?? '',
    })),
  }
}

export const settingNames: Readonly<Record<keyof SwarmSettings, string>> = {
  taskHistory: 'The task history limit',
  heartbeatSeconds: 'The heartbeat interval',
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

interface SettingsChange {
  readonly settings: SwarmSettings
  readonly from?: SwarmSettings | undefined
}

/**
 * Applies only the settings that the user edited, so that concurrent changes are preserved. `from` holds the
 * values before the edit; without it, all settings are applied. Throws AppError `engine.conflict` if someone
 * else changed the same setting.
 */
export function mergedSettings(current: SwarmSettings, { settings, from }: SettingsChange): SwarmSettings {
  const merge = <K extends keyof SwarmSettings>(key: K): SwarmSettings[K] => {
    if (from === undefined) return settings[key]
    if (isDeepStrictEqual(from[key], settings[key])) return current[key]
    const changedConcurrently = !isDeepStrictEqual(from[key], current[key])
    if (changedConcurrently && !isDeepStrictEqual(current[key], settings[key])) {
      throw staleValueError(settingNames[key], formatSetting(key, from), formatSetting(key, current))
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

/** Returns a copy of the spec in which only the settings that differ are overwritten. */
export function withSettings(spec: RawSwarmSpec, to: SwarmSettings): RawSwarmSpec {
  const current = settingsOf(spec)
  const differs = (key: keyof SwarmSettings): boolean => !isDeepStrictEqual(current[key], to[key])
  const raft = {
    ...(differs('snapshotInterval') ? { SnapshotInterval: to.snapshotInterval } : {}),
    ...(differs('keepOldSnapshots') ? { KeepOldSnapshots: to.keepOldSnapshots } : {}),
  }
  const ca = {
    ...(differs('certificateSeconds')
      ? { NodeCertExpiry: Math.round(to.certificateSeconds * SECOND_NS) }
      : {}),
    ...(differs('externalCas') ? { ExternalCAs: externalCas(spec, to) } : {}),
  }
  return {
    ...spec,
    ...(differs('taskHistory')
      ? { Orchestration: { ...spec.Orchestration, TaskHistoryRetentionLimit: to.taskHistory } }
      : {}),
    ...(differs('heartbeatSeconds')
      ? {
          Dispatcher: {
            ...spec.Dispatcher,
            HeartbeatPeriod: Math.round(to.heartbeatSeconds * SECOND_NS),
          },
        }
      : {}),
    ...(Object.keys(raft).length === 0 ? {} : { Raft: { ...spec.Raft, ...raft } }),
    ...(Object.keys(ca).length === 0 ? {} : { CAConfig: { ...spec.CAConfig, ...ca } }),
  }
}

/**
 * If a CA already exists, its other fields (such as its options) are preserved. Swarmdeck does not manage
 * those fields.
 */
function externalCas(
  spec: RawSwarmSpec,
  to: SwarmSettings,
): NonNullable<RawSwarmSpec['CAConfig']>['ExternalCAs'] {
  return to.externalCas.map(({ protocol, url, caCert }) => {
    const existing = spec.CAConfig?.ExternalCAs?.find((each) => each.URL === url)
    return { ...existing, Protocol: protocol, URL: url, CACert: caCert }
  })
}

export function formatSetting(key: keyof SwarmSettings, settings: SwarmSettings): string {
  if (key === 'externalCas') {
    const urls = settings.externalCas.map(({ url }) => url)
    return urls.length === 0 ? 'none' : urls.join(', ')
  }
  if (key === 'heartbeatSeconds' || key === 'certificateSeconds') return formatPeriod(settings[key])
  return String(settings[key])
}

/** Uses the largest unit that gives a whole number, as in `90 days`. */
export function formatPeriod(seconds: number): string {
  const days = seconds / 86_400
  if (days >= 2 && Number.isInteger(days)) return `${days} days`
  const hours = seconds / 3600
  if (hours >= 1 && Number.isInteger(hours)) return hours === 1 ? '1 hour' : `${hours} hours`
  const minutes = seconds / 60
  if (minutes >= 1 && Number.isInteger(minutes)) return minutes === 1 ? '1 minute' : `${minutes} minutes`
  return seconds === 1 ? '1 second' : `${seconds} seconds`
}
