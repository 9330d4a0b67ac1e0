// For tests: what differs between releases of the CLI on the wire without saying anything. Each API version is converted as
// the CLI of its release writes it; where a later CLI had to be recorded instead, these are left out on both sides.
import type { Recorded } from './recordingEngine.ts'

export const cliOfRelease = { '1.41': '20.10', '1.45': '26.1', '1.51': '28.5' } as const

/** @param native whether the CLI is that of the engine's release: then every field counts */
export const asSentBy = (native: boolean, requests: readonly Recorded[]): unknown =>
  native ? requests : requests.map((each) => ({ ...each, body: withoutNoise(each.body) }))

function withoutNoise(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withoutNoise)
  if (typeof value !== 'object' || value === null) return value
  return Object.fromEntries(
    Object.entries(value)
      .filter(([key, inner]) => key !== 'CheckDuplicate' && !(inner === false && quiet.includes(key)))
      .map(([key, inner]) => [key, withoutNoise(inner)]),
  )
}

const quiet = ['EnableIPv6', 'NoNewPrivileges']
