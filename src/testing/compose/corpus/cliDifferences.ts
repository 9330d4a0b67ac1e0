// Lets tests ignore harmless differences between the requests of Docker CLI releases. Swarmdeck imitates the
// CLI from the daemon's release, but some recordings were made with a newer CLI.
import type { RecordedRequest } from './recordingEngine.ts'

export const cliByApiVersion = { '1.41': '20.10', '1.45': '26.1', '1.51': '28.5' } as const

/**
 * Removes the request fields that differ between Docker CLI versions.
 * @param native true if the CLI and the daemon are from the same release. No fields are removed in that case.
 */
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
