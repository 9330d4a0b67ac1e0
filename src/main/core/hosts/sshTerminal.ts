import type { TerminalSize } from '#shared/model/containers/terminal.ts'
import { AppError } from '#shared/errors.ts'
import { shellQuote } from '#shared/text/shellQuote.ts'
import type { SshLink } from '../docker/transport/sshTransport.ts'
import type { HostTerminal } from './host.ts'
import { isSessionLimitError } from '../ssh/sessionGroup.ts'

/**
 * @param name the user and host for error messages
 * @param release called once, when the terminal's SSH session closes
 * @throws AppError `link.lost`, or the abort reason if `signal` aborts
 */
export async function openSshTerminal(
  ssh: SshLink,
  name: string,
  argv: readonly string[],
  size: TerminalSize,
  signal: AbortSignal,
  release: () => void,
): Promise<HostTerminal> {
  const line = `exec /bin/sh ${argv.map(shellQuote).join(' ')}`
  const channel = await ssh.terminal(line, size, signal).catch((cause: unknown) => {
    if (signal.aborted || isSessionLimitError(cause)) throw cause
    throw new AppError('link.lost', `Could not open a terminal on ${name}.`, { cause })
  })
  channel.on('error', () => {}) // Failures are reported through `ended`
  const ended = new Promise<number | null>((resolve, reject) => {
    channel.on('close', (code?: number | null) => {
      release()
      if (code !== undefined) resolve(code)
      else reject(new AppError('link.lost', `The connection to ${name} was lost.`))
    })
  })
  ended.catch(() => {})
  return {
    stream: channel,
    setSize: channel.setSize === undefined ? null : (next) => channel.setSize?.(next),
    ended,
    // sshd sends SIGHUP to the terminal's processes when the channel closes.
    close: () => {
      channel.close()
      channel.resume()
    },
  }
}
