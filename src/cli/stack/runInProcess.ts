// Connects a command to the streams, signals and exit code of this process.
import { homedir } from 'node:os'
import { createInterface } from 'node:readline'
import { stopWatchingParent } from '../../main/core/platform/endWithParent.mjs'
import type { StackVerb } from '../arguments.ts'
import { runCommand } from './runCommand.ts'
import { createPrinter, createStatusLine } from './terminal.ts'

export async function runInProcess(verb: StackVerb, args: readonly string[]): Promise<void> {
  const { env, stdin, stdout, stderr } = process
  const showStatus = createStatusLine(stderr, env)
  const err = createPrinter(stderr, env, showStatus)
  const interrupt = new AbortController()
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'])
    process.on(signal, () => {
      stopWatchingParent()
      if (!interrupt.signal.aborted) return interrupt.abort()
      err('Exiting now. Docker will continue to apply the changes it has already accepted.')
      process.exit(1)
    })
  const outputErrors: Error[] = []
  // A closed pipe, as with `| head`, must not stop a deploy halfway.
  stderr.on('error', () => {})
  stdout.on('error', (error: NodeJS.ErrnoException) => {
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
    stdin,
    stdout,
    stderr,
    confirm: stdin.isTTY && stderr.isTTY ? confirm : null,
    interrupt: interrupt.signal,
  })
  await flush(stdout)
  const [outputError] = outputErrors
  if (outputError) err(`Error: The command finished, but its output is incomplete (${outputError.message}).`)
  await flush(stderr)
  process.exit(outputError ? 1 : code)
}

const flush = (stream: NodeJS.WriteStream) => new Promise((flushed) => stream.write('', flushed))
