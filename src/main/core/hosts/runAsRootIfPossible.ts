// Runs checks that tell more as root, but also work without it.
import { AppError } from '#shared/errors.ts'
import type { Host, ShellResult } from './host.ts'

/** Returns null if the login cannot use sudo. */
export async function runAsRootIfPossible(
  host: Host,
  script: string,
  signal: AbortSignal,
): Promise<ShellResult | null> {
  try {
    return await (await host.shell(signal)).run(script, { signal, asRoot: true })
  } catch (error) {
    if (!(error instanceof AppError) || error.code !== 'host.rootNeeded') throw error
    return null
  }
}
