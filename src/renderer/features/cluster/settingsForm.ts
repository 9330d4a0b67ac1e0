// Converts between the settings form and `SwarmSettings`.
import { liveSwarmSettings, swarmSettings, type SwarmSettings } from '#shared/model/swarm/swarm.ts'
import { validate, type Validated } from '#ui/form/validation.ts'

export const lifetimeUnits = ['minutes', 'hours', 'days'] as const
export type LifetimeUnit = (typeof lifetimeUnits)[number]
const unitSeconds: Readonly<Record<LifetimeUnit, number>> = { minutes: 60, hours: 3600, days: 86_400 }

export interface CaForm {
  readonly url: string
  readonly caCert: string
  /** The React list key. */
  readonly key: string
}

/** Numeric fields can hold strings, because NumberInput returns a string if its text is not a valid number. */
export interface SettingsForm {
  readonly taskHistory: string | number
  readonly heartbeatSeconds: string | number
  readonly snapshotInterval: string | number
  readonly keepOldSnapshots: string | number
  readonly certificateLife: string | number
  readonly lifeUnit: LifetimeUnit
  readonly externalCas: readonly CaForm[]
}

let nextKey = 0
export const emptyCa = (): CaForm => ({ url: '', caCert: '', key: `ca${(nextKey += 1)}` })

export function settingsFormOf(settings: SwarmSettings): SettingsForm {
  const { taskHistory, heartbeatSeconds, snapshotInterval, keepOldSnapshots, certificateSeconds } = settings
  const lifeUnit = pickLifetimeUnit(certificateSeconds)
  return {
    taskHistory,
    heartbeatSeconds,
    snapshotInterval,
    keepOldSnapshots,
    certificateLife: certificateSeconds / unitSeconds[lifeUnit],
    lifeUnit,
    externalCas: settings.externalCas.map(({ url, caCert }) => ({ ...emptyCa(), url, caCert })),
  }
}

/** Returns the largest unit in which the lifetime is a whole number. */
export const pickLifetimeUnit = (seconds: number): LifetimeUnit =>
  lifetimeUnits.findLast((unit) => seconds % unitSeconds[unit] === 0) ?? 'minutes'

export function readSettings(form: SettingsForm, original: SwarmSettings): Validated<SwarmSettings> {
  const result = validate(swarmSettings, {
    ...original,
    taskHistory: numberOf(form.taskHistory),
    heartbeatSeconds: numberOf(form.heartbeatSeconds),
    snapshotInterval: numberOf(form.snapshotInterval),
    keepOldSnapshots: numberOf(form.keepOldSnapshots),
    certificateSeconds: multiply(numberOf(form.certificateLife), unitSeconds[form.lifeUnit]),
    externalCas: form.externalCas.map(({ url, caCert }) => ({ url: url.trim(), caCert: caCert.trim() })),
  })
  return result.data === undefined ? result : { data: ignoreWhitespaceChanges(result.data, original) }
}

/** External CAs that differ only in surrounding whitespace count as unchanged. */
function ignoreWhitespaceChanges(settings: SwarmSettings, original: SwarmSettings): SwarmSettings {
  const trimmed = original.externalCas.map((each) => ({
    ...each,
    url: each.url.trim(),
    caCert: each.caCert.trim(),
  }))
  return sameValue(settings.externalCas, trimmed)
    ? { ...settings, externalCas: original.externalCas }
    : settings
}

export function changedSettings(
  settings: SwarmSettings,
  original: SwarmSettings,
): readonly (keyof SwarmSettings)[] {
  return settingKeys.filter((key) => !sameValue(settings[key], original[key]))
}
const settingKeys = swarmSettings.keyof().options

/** Reapplies the user's changes to the latest settings. */
export function rebaseSettings(
  edited: SwarmSettings,
  original: SwarmSettings,
  latest: SwarmSettings,
): SwarmSettings {
  const changes = changedSettings(edited, original).map((key) => [key, edited[key]])
  return liveSwarmSettings.parse({ ...latest, ...Object.fromEntries(changes) })
}

const sameValue = (a: unknown, b: unknown): boolean => JSON.stringify(a) === JSON.stringify(b)

function numberOf(input: string | number): number | undefined {
  const text = String(input).replaceAll(',', '').trim()
  return text === '' || Number.isNaN(Number(text)) ? undefined : Number(text)
}

const multiply = (value: number | undefined, factor: number): number | undefined =>
  value === undefined ? undefined : value * factor
