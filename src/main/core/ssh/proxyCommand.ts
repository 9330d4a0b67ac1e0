// Runs a ProxyCommand from the SSH config: a local process whose stdin and stdout connect to the SSH server.
import { setTimeout as pause } from 'node:timers/promises'
import { AppError } from '#shared/errors.ts'
import { startProcess, stopProcessTree } from '../platform/processes.ts'
import { hostAndPort } from '../dockerEndpoints/endpoint.ts'
import type { TransportDeps } from '../dockerEndpoints/transportDeps.ts'
import { PipeChannel } from './pipeChannel.ts'

export interface Proxy {
  readonly channel: PipeChannel
  /** Returns an error that explains why the command exited, or null if it is still running or was killed. */
  readonly failure: () => Promise<AppError | null>
}

/**
 * Starts the command as ssh does. It has no TTY, so a password prompt fails instead of hanging.
 * @throws AppError ssh.jumpFailed if the host or user name contains characters that are unsafe in a shell
 */
export function openProxy(
  command: string,
  target: { readonly name: string; readonly host: string; readonly port: number; readonly user: string },
  deps: Pick<TransportDeps, 'env' | 'platform'>,
): Proxy {
  const address = hostAndPort(target.host, target.port, 22)
  if (!/^[\w.:%[\]][\w.:%[\]-]*$/.test(target.host) || !/^[\w.@+][\w.@+-]*$/.test(target.user))
    throw new AppError(
      'ssh.jumpFailed',
      `The ProxyCommand for ${address} cannot be run because the hostname or username contains unsupported characters.`,
    )
  const child = startProcess({ shell: deps.platform === 'win32' ? command : `exec ${command}` }, deps)
  let stderr = ''
  child.stderr.on('data', (chunk: Buffer) => {
    stderr = (stderr + chunk.toString('utf8')).slice(-2000)
  })
  let hasExited = false
  const ended = new Promise<number | null>((resolve) => {
    child.once('error', (error) => {
      stderr = error.message
      hasExited = true
      resolve(127)
    })
    child.once('close', (code) => {
      hasExited = true
      resolve(code)
    })
  })
  const end = (): void => {
    if (!hasExited) stopProcessTree(child, deps)
  }
  return {
    channel: new PipeChannel({ readable: child.stdout, writable: child.stdin, ended, end }),
    failure: async () => {
      // stdout closes slightly before the process exits, so wait briefly for the exit code.
      if ((await Promise.race([ended, pause(500, null)])) === null) return null
      const reason = stderr.trim().split(/\r?\n/).at(-1) ?? ''
      return new AppError(
        'ssh.jumpFailed',
        `The ProxyCommand for ${address} in your SSH config exited${reason === '' ? '' : `: ${reason.replace(/\.$/, '')}`}.`,
        {
          hint: `Run ssh ${target.name} in a terminal to see the command’s prompts and errors.`,
          // sshd drops new connections when too many logins are pending (MaxStartups). ssh reports this as
          // `kex_exchange_identification`. `hungUp` makes the caller retry.
          details: { hungUp: /kex_exchange_identification/.test(stderr) },
        },
      )
    },
  }
}
