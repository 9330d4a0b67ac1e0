// Docker CLI releases differ in a few request fields that have no effect.
// Swarmdeck imitates the CLI release that matches the daemon's API version.
// These fields are therefore ignored when comparing with requests recorded from a later CLI.
import type { RecordedRequest } from './recordingEngine.ts'

export const cliByApiVersion = { '1.41': '20.10', '1.45': '26.1', '1.51': '28.5' } as const

/** @param native whether the CLI matches the daemon's release, in which case all fields are compared */
export const normalizeForCli = (native: boolean, requests: readonly RecordedRequest[]): unknown =>
  native ? requests : requests.map((each) => ({ ...each, body: withoutNoise(each.body) }))

function withoutNoise(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withoutNoise)
  if (typeof value !== 'object' || value === null) return value
  return Object.fromEntries(
    Object.entries(value)
      .filter(
        ([key, inner]) => key !== 'CheckDuplicate' && !(inner === false && ignoredIfFalse.includes(key)),
      )
      .map(([key, inner]) => [key, withoutNoise(inner)]),
  )
}

const ignoredIfFalse = ['EnableIPv6', 'NoNewPrivileges']
