import { Duplex } from 'node:stream'
import type { TerminalSize } from '#shared/model/containers/terminal.ts'
import { AppError } from '#shared/errors.ts'
import { shellQuote } from '#shared/text/shellQuote.ts'
import { startProcess } from '../platform/processes.ts'
import type { TransportDeps } from '../dockerEndpoints/transportDeps.ts'
import type { HostTerminal } from './host.ts'

/**
 * Opens a terminal on this computer. Node cannot allocate a TTY, so this uses `script` from util-linux.
 * @throws AppError host.noShell if `script` is not available
 */
export async function openLocalTerminal(
  argv: readonly string[],
  { cols, rows }: TerminalSize,
  env: TransportDeps['env'],
): Promise<HostTerminal> {
  if (process.platform !== 'linux') throw createUnavailableError()
  const line = `stty rows ${rows} cols ${cols}; exec /bin/sh ${argv.map(shellQuote).join(' ')}`
  const child = startProcess(['script', '-q', '-e', '-f', '-E', 'always', '-c', line, '/dev/null'], {
    env: { ...env, TERM: 'xterm-256color' },
  })
  const ended = new Promise<number | null>((resolve) => child.once('close', resolve))
  await new Promise<void>((resolve, reject) => {
    child.once('spawn', resolve)
    child.once('error', (cause) => reject(createUnavailableError(cause)))
  })
  child.stderr.resume()
  return {
    // @ts-expect-error Node.js accepts a pair of its own streams, but its types list only web streams.
    stream: Duplex.from({ readable: child.stdout, writable: child.stdin }),
    setSize: null,
    ended,
    close: () => void child.kill('SIGHUP'),
  }
}

const createUnavailableError = (cause?: unknown): AppError =>
  new AppError('host.noShell', 'Swarmdeck cannot open a shell on this computer.', {
    cause,
    hint: 'Use a terminal app on this computer, or connect to this computer over SSH.',
  })
