// Parses the details of SSH errors.
import { z } from 'zod'
import type { AppErrorData } from '#shared/errors.ts'

const hostKeyDetails = z.object({
  host: z.string(),
  port: z.number(),
  /** The jump host through which this address is reached. */
  gate: z.string().optional(),
  fingerprint: z.string(),
  /** The public host key, such as `ssh-ed25519 AAAA…`. */
  key: z.string(),
  keyType: z.string(),
  /** The known_hosts entries that list a different key for this host, such as `~/.ssh/known_hosts:12`. */
  places: z.array(z.string()).default([]),
})
export type HostKeyDetails = z.infer<typeof hostKeyDetails>

/** Returns null if the error has no host key details. */
export function hostKeyOf(error: AppErrorData): HostKeyDetails | null {
  const parsed = hostKeyDetails.safeParse(error.details)
  return parsed.success ? parsed.data : null
}

const hopDetails = z.object({ hop: z.number().int().min(0) })

/** Returns the index of the SSH host that failed: 0 is the target host, and jump hosts start at 1. */
export function hopOf(error: AppErrorData): number {
  const parsed = hopDetails.safeParse(error.details)
  return parsed.success ? parsed.data.hop : 0
}

const keysDetails = z.object({ keys: z.number() })

/** Whether the SSH server disconnected before all private keys were tried. The user must then choose a key. */
export const needsKeyChoice = (error: AppErrorData): boolean =>
  error.code === 'ssh.authFailed' && keysDetails.safeParse(error.details).success

/** Whether the server is waiting for interactive input, such as a one-time code. */
export const needsUserInput = ({ code, details }: AppErrorData): boolean =>
  code === 'ssh.secretNeeded' && details?.['isQuestion'] === true
