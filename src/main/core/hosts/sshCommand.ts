// Starts a script over an SSH channel.
import { AppError } from '#shared/errors.ts'
import type { Channel } from '../ssh/hopClient.ts'
import type { SshLink } from '../docker/transport/sshTransport.ts'
import { formatCommandLine, type ShellCommand } from './shellCommand.ts'
import type { RunningCommand } from './createShell.ts'
import { isSessionLimitError } from '../ssh/sessionGroup.ts'

/**
 * @param name the user and host for error messages
 * @param unresponsiveSignal aborts when the host stops responding. The caller gets an error immediately, but
 * the command can only be stopped on the host after the connection recovers.
 * @param release called when the SSH session has closed or could not be opened
 * @throws AppError `link.lost`, or the abort reason if `signal` aborts
 */
export async function startSshCommand(
  ssh: SshLink,
  name: string,
  command: ShellCommand,
  signal: AbortSignal,
  unresponsiveSignal: AbortSignal,
  release: () => void,
): Promise<RunningCommand> {
  let channel: Channel
  try {
    channel = await ssh.exec(formatCommandLine(command), AbortSignal.any([signal, unresponsiveSignal]))
  } catch (cause) {
    release()
    if (signal.aborted || isSessionLimitError(cause)) throw cause
    throw new AppError('link.lost', `Could not start a command on ${name}: the connection was lost.`, {
      cause,
    })
  }
  let hasExited = false
  const status = new Promise<number | null>((resolve) => {
    channel.on('exit', (code: number | null) => {
      hasExited = true
      resolve(code)
    })
  })
  channel.on('error', () => {}) // Failures are reported through `ended`
  channel.stderr.on('error', () => {})
  const ended = new Promise<number | null>((resolve, reject) => {
    const onLost = (): void => {
      release()
      reject(new AppError('link.lost', `The connection to ${name} was lost while a command was running.`))
    }
    unresponsiveSignal.addEventListener('abort', onLost, { once: true })
    // Also read the exit code from 'close'. If a command fails immediately, 'exit' is emitted before the
    // listener above is attached.
    channel.on('close', (code?: number | null) => {
      unresponsiveSignal.removeEventListener('abort', onLost)
      hasExited = true
      if (code === undefined) return onLost()
      release()
      resolve(code)
    })
  })
  return {
    stdin: channel,
    stdout: channel,
    stderr: channel.stderr,
    status,
    ended,
    kill: () => {
      // If the command has no watchdog process, closing the channel will not stop it, so send SIGTERM. Do
      // this first, because OpenSSH (7.9 and later) forwards signals only while stdin is open.
      if (!hasExited && !command.hasWatchdog) channel.signal('TERM')
      channel.close()
      // Discard the remaining output, because unread data would keep the SSH session open. First remove any
      // 'readable' listener that a reader left behind, because it would keep the stream paused.
      for (const output of [channel, channel.stderr]) {
        output.removeAllListeners('readable')
        output.on('data', () => {})
      }
    },
  }
}
