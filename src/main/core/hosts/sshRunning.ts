// One script on a machine over an SSH channel.
import { AppError } from '../../../shared/errors.ts'
import type { Channel } from '../ssh/hopClient.ts'
import { isRefused, type SshLink } from '../docker/sshLink.ts'
import { commandLine, type ShellCommand } from './shellCommand.ts'
import type { Running } from './shellOver.ts'

/**
 * @param name who and where, for messages
 * @param silence aborts once nothing is heard from there: that ends it here, and over there as soon as it hears again
 * @param release called once its session is free again, or was not to be had @throws AppError link.lost, or the signal's reason
 */
export async function startOver(
  ssh: SshLink,
  name: string,
  command: ShellCommand,
  signal: AbortSignal,
  silence: AbortSignal,
  release: () => void,
): Promise<Running> {
  let channel: Channel
  try {
    channel = await ssh.exec(commandLine(command), AbortSignal.any([signal, silence]))
  } catch (cause) {
    release()
    if (signal.aborted) throw cause
    const why = isRefused(cause) ? 'its SSH server takes no further session' : 'the link broke'
    throw new AppError('link.lost', `No command can be started on ${name}: ${why}.`, { cause })
  }
  let isOver = false
  const status = new Promise<number | null>((resolve) => {
    channel.on('exit', (code: number | null) => {
      isOver = true
      resolve(code)
    })
  })
  channel.on('error', () => {}) // what it means is told by `ended`
  channel.stderr.on('error', () => {})
  const ended = new Promise<number | null>((resolve, reject) => {
    const lost = (): void => {
      release()
      reject(new AppError('link.lost', `The link to ${name} broke while a command ran there.`))
    }
    silence.addEventListener('abort', lost, { once: true })
    // It brings the status again: a command that fails at once has ended before anybody could listen for 'exit'.
    channel.on('close', (code?: number | null) => {
      silence.removeEventListener('abort', lost)
      isOver = true
      if (code === undefined) return lost()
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
      // The end of stdin ends the others. sshd passes the signal on since OpenSSH 7.9, as long as stdin is open.
      if (!isOver && !command.lifeline) channel.signal('TERM')
      channel.close()
      // What is left unread would keep the channel from closing, and its session taken. A reader that stopped in the middle
      // still listens, and nothing flows while one does.
      for (const output of [channel, channel.stderr]) {
        output.removeAllListeners('readable')
        output.on('data', () => {})
      }
    },
  }
}
