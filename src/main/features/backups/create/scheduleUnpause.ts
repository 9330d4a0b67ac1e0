// Lets a node end a pause on its own, because this computer may fall asleep or lose its connection meanwhile.
import { shellLine, shellQuote } from '#shared/text/shellQuote.ts'
import type { Host } from '#core/hosts/host.ts'
import { findNodeCli } from '#core/transfer/nodeCli.ts'

/** Leaves Swarmdeck the time to end the pause first. */
export const UNPAUSE_MARGIN_MS = 15_000

interface Pause {
  /** The container that exists for as long as the pause lasts. */
  readonly helperId: string
  readonly paused: readonly string[]
  readonly afterMs: number
}

/**
 * Does nothing once the helper is gone, so that it never ends a later pause. Inspecting the helper instead would block
 * while Docker reads its files, even for a client that is gone.
 */
export const unpauseScript = ({ helperId, paused }: Omit<Pause, 'afterMs'>): string =>
  `${shellLine(['docker', 'ps', '--all', '--quiet', `--filter=id=${helperId}`])} | grep -q . && ${shellLine(['docker', 'unpause', ...paused])}`

/** Needs a shell on the node that can run `docker`. Without one, only Swarmdeck ends the pause. */
export async function scheduleUnpause(host: Host, pause: Pause, signal: AbortSignal): Promise<void> {
  const cli = await findNodeCli(host, signal)
  const script = `sleep ${Math.ceil(pause.afterMs / 1000)}; ${unpauseScript(pause)}`
  await cli?.shell.run(`setsid sh -c ${shellQuote(script)} </dev/null >/dev/null 2>&1 &`, {
    signal,
    asRoot: cli.asRoot,
  })
}
