// A program with a terminal on this very machine. Node has none to give; `script` of util-linux has.
import { Duplex } from 'node:stream'
import type { TerminalSize } from '../../../shared/model/terminal.ts'
import { AppError } from '../../../shared/errors.ts'
import { shellQuote } from '../../../shared/text/shellQuote.ts'
import { startProcess } from '../platform/processes.ts'
import type { LinkDeps } from '../endpoints/linkDeps.ts'
import type { HostTerminal } from './host.ts'

/** @throws AppError host.noShell where this machine has no such `script` */
export async function terminalHere(
  words: readonly string[],
  { cols, rows }: TerminalSize,
  env: LinkDeps['env'],
): Promise<HostTerminal> {
  if (process.platform !== 'linux') throw unavailable()
  const line = `stty rows ${rows} cols ${cols}; exec /bin/sh ${words.map(shellQuote).join(' ')}`
  const child = startProcess(['script', '-q', '-e', '-f', '-E', 'always', '-c', line, '/dev/null'], {
    env: { ...env, TERM: 'xterm-256color' },
  })
  const ended = new Promise<number | null>((resolve) => child.once('close', resolve))
  await new Promise<void>((resolve, reject) => {
    child.once('spawn', resolve)
    child.once('error', (cause) => reject(unavailable(cause)))
  })
  child.stderr.resume()
  return {
    stream: Duplex.from({ readable: child.stdout, writable: child.stdin }),
    setSize: null,
    ended,
    close: () => void child.kill('SIGHUP'),
  }
}

const unavailable = (cause?: unknown): AppError =>
  new AppError('host.noShell', 'Swarmdeck cannot open a shell on this machine.', {
    cause,
    hint: 'Use a terminal program of this machine, or connect to it over SSH.',
  })
