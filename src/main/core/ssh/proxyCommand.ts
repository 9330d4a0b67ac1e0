// A ProxyCommand of the ssh configuration: a program of this machine whose stdin and stdout lead to the SSH server.
import { setTimeout as pause } from 'node:timers/promises'
import { AppError } from '../../../shared/errors.ts'
import { startProcess, stopProcessTree } from '../platform/processes.ts'
import { hostAndPort } from '../endpoints/endpoint.ts'
import type { LinkDeps } from '../endpoints/linkDeps.ts'
import { PipeChannel } from './pipeChannel.ts'

export interface Proxy {
  readonly channel: PipeChannel
  /** Why nothing came of it, where the program has just ended by itself. */
  readonly failure: () => Promise<AppError | null>
}

/**
 * Starts the command as ssh does. It has no terminal: what would ask there for a password fails instead of waiting.
 * @throws AppError ssh.jumpFailed where a name in it could be read as something else by the shell
 */
export function openProxy(
  command: string,
  to: { readonly name: string; readonly host: string; readonly port: number; readonly user: string },
  deps: Pick<LinkDeps, 'env' | 'platform'>,
): Proxy {
  const where = hostAndPort(to.host, to.port, 22)
  if (!/^[\w.:%[\]][\w.:%[\]-]*$/.test(to.host) || !/^[\w.@+][\w.@+-]*$/.test(to.user))
    throw new AppError(
      'ssh.jumpFailed',
      `The ProxyCommand for ${where} cannot be given this host name and login.`,
    )
  const child = startProcess({ shell: deps.platform === 'win32' ? command : `exec ${command}` }, deps)
  let said = ''
  child.stderr.on('data', (chunk: Buffer) => {
    said = (said + chunk.toString('utf8')).slice(-2000)
  })
  let over = false
  const ended = new Promise<number | null>((resolve) => {
    child.once('error', (error) => {
      said = error.message
      over = true
      resolve(127)
    })
    child.once('close', (code) => {
      over = true
      resolve(code)
    })
  })
  const end = (): void => {
    if (!over) stopProcessTree(child, deps)
  }
  return {
    channel: new PipeChannel({ readable: child.stdout, writable: child.stdin, ended, end }),
    failure: async () => {
      // Its output ends a moment before itself.
      if ((await Promise.race([ended, pause(500, null)])) === null) return null
      const reason = said.trim().split(/\r?\n/).at(-1) ?? ''
      return new AppError(
        'ssh.jumpFailed',
        `The ProxyCommand of the ssh configuration for ${where} ended${reason === '' ? '' : `: ${reason.replace(/\.$/, '')}`}.`,
        {
          hint: `Run ssh ${to.name} in a terminal: it shows what the command asks or lacks.`,
          // What an ssh in it reports when sshd refuses a connection (MaxStartups).
          details: { hungUp: /kex_exchange_identification/.test(said) },
        },
      )
    },
  }
}
