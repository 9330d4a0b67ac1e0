// Connects a command to the streams, signals and exit code of this process.
import { createReadStream, fstatSync, writeFileSync } from 'node:fs'
import { constants, homedir } from 'node:os'
import { createInterface } from 'node:readline'
import { Writable } from 'node:stream'
import { stopWatchingParent } from '#core/platform/endWithParent.mjs'
import type { StackVerb } from '../arguments.ts'
import { runCommand } from './runCommand.ts'
import { createPrinter, createStatusLine, INTERRUPTED_EXIT_CODE } from './terminal.ts'

const READ_BYTES = 256 * 1024

export async function runInProcess(verb: StackVerb, args: readonly string[]): Promise<void> {
  const { env, stdin, stdout, stderr } = process
  const showStatus = createStatusLine(stderr, env)
  const err = createPrinter(stderr, env, showStatus)
  const interrupt = new AbortController()
  let interruptedCode = INTERRUPTED_EXIT_CODE
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const)
    process.on(signal, () => {
      stopWatchingParent()
      interruptedCode = 128 + constants.signals[signal]
      // A closing terminal sends SIGHUP twice: once through the shell, and once directly.
      if (!interrupt.signal.aborted || signal === 'SIGHUP') return interrupt.abort()
      err('Exiting now. Docker will continue with the work that it has already accepted.')
      process.exit(1)
    })
  const outputErrors: Error[] = []
  // A closed pipe, as with `| head`, must not stop a deploy halfway.
  stderr.on('error', () => {})
  const dataOutput = isOnDisk(1) ? new Writable({ write: writeToDisk }) : stdout
  for (const stream of [stdout, dataOutput])
    stream.on('error', (error: NodeJS.ErrnoException) => {
      if (error.code !== 'EPIPE') outputErrors.push(error)
    })
  // Keep the process alive while the command waits. The timers for retries and timeouts are unref'd, so Node
  // would otherwise exit early.
  setInterval(() => {}, 60_000)

  const confirm = async (question: string): Promise<boolean> => {
    stderr.write(`${question} [y/N] `)
    for await (const line of createInterface({ input: stdin, signal: interrupt.signal }))
      return /^y(es)?$/i.test(line.trim())
    return false
  }
  const code = await runCommand(verb, args, {
    env,
    homeDir: homedir(),
    cwd: process.cwd(),
    out: createPrinter(stdout, env, showStatus),
    err,
    showStatus,
    stdin: isOnDisk(0) ? createReadStream('', { fd: 0, highWaterMark: READ_BYTES }) : stdin,
    stdout: dataOutput,
    stderr,
    confirm: stdin.isTTY && stderr.isTTY ? confirm : null,
    interrupt: interrupt.signal,
  })
  await flush(stdout)
  const [outputError] = outputErrors
  if (outputError)
    err(`Error: The output could not be written, so it is incomplete (${outputError.message}).`)
  await flush(stderr)
  process.exit(outputError ? 1 : code === INTERRUPTED_EXIT_CODE ? interruptedCode : code)
}

/** Node's own streams treat a block device or a folder as empty, and overlook a partial write to a full disk. */
function isOnDisk(fd: number): boolean {
  try {
    const stats = fstatSync(fd)
    return stats.isFile() || stats.isBlockDevice() || stats.isDirectory()
  } catch {
    // On Windows, this can fail for NUL and other devices.
    return false
  }
}

function writeToDisk(bytes: Buffer, _: string, done: (error?: Error) => void): void {
  try {
    writeFileSync(1, bytes)
  } catch (error) {
    return done(error instanceof Error ? error : new Error(String(error)))
  }
  done()
}

const flush = (stream: NodeJS.WriteStream) => new Promise((flushed) => stream.write('', flushed))
