// Implements Shell on top of any command runner: an SSH channel or a local process.
import type { Readable, Writable } from 'node:stream'
import { StringDecoder } from 'node:string_decoder'
import { setTimeout as pause } from 'node:timers/promises'
import { raceAgainst } from '../../../shared/util/raceAgainst.ts'
import type { Shell, ShellOptions, ShellResult } from './host.ts'
import { shellCommand, type ShellCommand } from './shellCommand.ts'
import { afterMark } from './afterMark.ts'
import { commandFailed, unbegun } from './scriptFailure.ts'
import type { SudoPassword } from './sudoPassword.ts'

export interface Running {
  readonly stdin: Writable
  readonly stdout: Readable
  readonly stderr: Readable
  /** Resolves to the exit code on exit, even if a background process still holds the output open. */
  readonly status: Promise<number | null>
  /** Resolves to the exit code (null if killed) after all output has arrived. Rejects if the connection drops. */
  readonly ended: Promise<number | null>
  /** Stops the command and releases its slot. Safe to call after it has exited. */
  kill(): void
}

/** @param longRunning see ShellOptions */
export type Start = (command: ShellCommand, signal: AbortSignal, lasting: boolean) => Promise<Running>

const mostKept = 1024 * 1024
/** If a background process holds the output open after exit, stop waiting this long after the last output. */
const graceMs = 3000

/** @param login the user and host for error messages, for example `ops@10.20.0.12` */
export function shellOver(login: string, start: Start, sudo: SudoPassword): Shell {
  const runAtOnce = async (script: string, options: ShellOptions): Promise<ShellResult> => {
    const session = await begin(login, start, script, options, sudo)
    try {
      const stdout = new Text('stdout', options)
      const stderr = new Text('stderr', options)
      const all = Promise.all([stdout.read(session.stdout), stderr.read(session.stderr)])
      const whole = all.then(() => session.ended)
      const silent = session.status.then(async (code) => {
        while (Math.max(stdout.heardAt, stderr.heardAt) + graceMs > performance.now()) await pause(200)
        return code
      })
      const code = await session.outcome(Promise.race([whole, silent, session.ended.then(() => whole)]))
      session.check()
      return { code, stdout: stdout.kept, stderr: stderr.kept }
    } finally {
      session.close()
    }
  }
  const mayBegin = async ({ signal, asRoot = false }: ShellOptions): Promise<void> => {
    if (asRoot) await sudo.prove(() => runAtOnce(':', { signal, asRoot }), signal)
  }
  const run = async (script: string, options: ShellOptions): Promise<ShellResult> => {
    await mayBegin(options)
    return runAtOnce(script, options)
  }
  return {
    run,
    must: async (script, options) => {
      const { code, stdout, stderr } = await run(script, options)
      if (code !== 0) throw commandFailed(login, code, stderr)
      return stdout
    },
    bytes: async function* (script, options) {
      await mayBegin(options)
      const session = await begin(login, start, script, options, sudo)
      try {
        const stderr = new Text('stderr', options)
        const heard = stderr.read(session.stderr)
        heard.catch(() => {})
        const pieces = session.stdout[Symbol.asyncIterator]()
        for (;;) {
          const next = await session.outcome(pieces.next())
          if (next.done === true) break
          yield next.value
        }
        const [code] = await session.outcome(Promise.all([session.ended, heard]))
        session.check()
        if (code !== 0) throw commandFailed(login, code, stderr.kept)
      } finally {
        session.close()
      }
    },
  }
}

interface Session {
  readonly stdout: AsyncIterable<Uint8Array>
  readonly stderr: AsyncIterable<Uint8Array>
  readonly status: Promise<number | null>
  readonly ended: Promise<number | null>
  /** Awaits `work`, but rejects if the signal aborts, the connection drops or the input fails first. */
  outcome<T>(work: Promise<T>): Promise<T>
  /** @throws AppError if the script never started */
  check(): void
  close(): void
}

async function begin(
  login: string,
  start: Start,
  script: string,
  options: ShellOptions,
  sudo: SudoPassword,
): Promise<Session> {
  const { signal, asRoot = false, input = null, lasting = false } = options
  const command = shellCommand(script, { asRoot, input, password: sudo.password })
  const running = await start(command, signal, lasting)
  const stopped = new AbortController()
  const stop = (reason: unknown): void => stopped.abort(reason)
  const onAbort = (): void => stop(signal.reason)
  signal.addEventListener('abort', onAbort, { once: true })
  const broken = new Promise<never>((_, reject) => {
    stopped.signal.addEventListener('abort', () => {
      running.kill()
      reject(stopped.signal.reason instanceof Error ? stopped.signal.reason : new Error('stopped'))
    })
  })
  const outcome = raceAgainst(broken)
  if (signal.aborted) onAbort()
  running.ended.catch(stop)
  feed(running.stdin, command, stopped.signal).catch(stop)
  const stdout = afterMark(running.stdout, command)
  const stderr = afterMark(running.stderr, command)
  return {
    stdout: stdout.pieces,
    stderr: stderr.pieces,
    status: running.status,
    ended: running.ended,
    outcome,
    check: () => {
      if (stdout.begun()) return
      const error = unbegun(login, asRoot, stdout, stderr)
      sudo.heed(error)
      throw error
    },
    close: () => {
      signal.removeEventListener('abort', onAbort)
      running.kill()
    },
  }
}

/** Writes the script and its input. It is not an error if the command exits without reading everything. */
async function feed(stdin: Writable, { preface, stream }: ShellCommand, signal: AbortSignal): Promise<void> {
  stdin.on('error', () => {})
  stdin.write(preface)
  if (stream === null) return
  for await (const piece of typeof stream === 'string' ? [stream] : stream) {
    if (!stdin.writable) return
    if (!stdin.write(piece)) await drained(stdin, signal)
    if (signal.aborted) return
  }
  stdin.end()
}

/** Also resolves if the stream closes or the signal aborts. */
function drained(stdin: Writable, signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const done = (): void => {
      for (const event of endings) stdin.off(event, done)
      signal.removeEventListener('abort', done)
      resolve()
    }
    for (const event of endings) stdin.once(event, done)
    signal.addEventListener('abort', done, { once: true })
    if (signal.aborted || !stdin.writable || !stdin.writableNeedDrain) done()
  })
}
const endings = ['drain', 'close', 'error'] as const

/** Stores the first 1 MiB of a stream. The rest is still read and passed to `onOutput`. */
class Text {
  readonly #name: 'stdout' | 'stderr'
  readonly #onOutput: ShellOptions['onOutput']
  kept = ''
  heardAt = performance.now()

  constructor(name: 'stdout' | 'stderr', { onOutput }: ShellOptions) {
    this.#name = name
    this.#onOutput = onOutput
  }

  async read(from: AsyncIterable<Uint8Array>): Promise<void> {
    const decoder = new StringDecoder('utf8')
    for await (const piece of from) {
      this.heardAt = performance.now()
      this.#hear(decoder.write(Buffer.from(piece.buffer, piece.byteOffset, piece.length)))
    }
    this.#hear(decoder.end())
  }

  #hear(text: string): void {
    if (text === '') return
    this.#onOutput?.(text, this.#name)
    if (this.kept.length < mostKept) this.kept = (this.kept + text).slice(0, mostKept)
  }
}
