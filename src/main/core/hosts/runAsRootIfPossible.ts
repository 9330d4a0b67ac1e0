// Runs checks that tell more as root, but also work without it.
import { AppError } from '../../../shared/errors.ts'
import type { Host, ShellResult } from './host.ts'

/** Hosts on which sudo failed. Retrying sudo there could flood the auth log or lock the account. */
const hostsWithoutRoot = new WeakSet<Host>()

/** Returns null if the login cannot use sudo. */
export async function runAsRootIfPossible(
  host: Host,
  script: string,
  signal: AbortSignal,
): Promise<ShellResult | null> {
  if (hostsWithoutRoot.has(host)) return null
  try {
    return await (await host.shell(signal)).run(script, { signal, asRoot: true })
  } catch (error) {
    if (!(error instanceof AppError) || error.code !== 'host.rootNeeded') throw error
    hostsWithoutRoot.add(host)
    return null
  }
}
