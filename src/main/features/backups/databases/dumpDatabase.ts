// Dumps a running database by executing its dump tool, such as `pg_dumpall`, inside the database container.
import { randomBytes } from 'node:crypto'
import { AppError } from '#shared/errors.ts'
import { abortAfter } from '#shared/util/withTimeout.ts'
import type { Engine } from '#core/docker/engine.ts'
import { execInContainer, execStream, type ExecResult } from '#core/docker/containerExec.ts'
import { inspectServer, type DatabaseContainer } from './databaseContainer.ts'
import { COPY_FILES_HINT, databaseError, LOCK_HINT } from './databaseErrors.ts'
import { databaseTools, TAIL_BYTES } from './databaseDumpScripts.ts'

const STOP_TIMEOUT_MS = 15_000

interface DumpOptions extends DatabaseContainer {
  /** Runs the command that streams the dump. */
  readonly exec?: typeof execStream
}

/**
 * Streams a database dump. Stops the dump process if the caller cancels or stops reading.
 * @throws AppError `host.commandFailed` if the dump fails, stalls or is incomplete, possibly after the last
 * chunk
 * @throws AppError `terminal.noShell` or `link.lost`
 */
export async function* dumpDatabase(
  engine: Engine,
  { container, kind, name, onlyDatabase = '', exec = execStream }: DumpOptions,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array> {
  const tools = databaseTools[kind]
  const { clientEnv } = await inspectServer(engine, { container, kind }, signal)
  const env = [
    ...clientEnv,
    `SWARMDECK_ONLY_DATABASE=${onlyDatabase}`,
    `SWARMDECK_DUMP=swarmdeck-dump-${randomBytes(6).toString('hex')}`,
  ]
  const dump = superviseDump(
    {
      name,
      stallTimeoutMs: tools.stallTimeoutMs,
      start: (dumpSignal) => exec(engine, container, ['sh', '-c', tools.dump], { signal: dumpSignal, env }),
      stop: () =>
        execInContainer(engine, container, ['sh', '-c', tools.stop], {
          signal: abortAfter(STOP_TIMEOUT_MS),
          env,
        }),
    },
    signal,
  )
  const { code, stderr, tail } = yield* dump
  if (code === 0 && tools.isComplete(tail)) return
  throw databaseError(
    `The dump of ${name} ${code === 0 ? 'is incomplete' : 'failed'}`,
    { code, output: stderr },
    `Check the service’s logs and try again, or ${COPY_FILES_HINT}.`,
  )
}

export interface DumpProcess {
  readonly name: string
  readonly stallTimeoutMs: number
  readonly start: (signal: AbortSignal) => ReturnType<typeof execStream>
  readonly stop: () => Promise<unknown>
}

/**
 * Streams the output of a dump process, and throws if the output stalls. Docker leaves an exec process
 * running after the client disconnects, so this function calls `stop` if streaming ends before the process
 * exits.
 */
export async function* superviseDump(
  { name, stallTimeoutMs, start, stop }: DumpProcess,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array, Omit<ExecResult, 'stdout'> & { readonly tail: Buffer }> {
  let stopping: Promise<unknown> | undefined
  const stopOnce = (): void => {
    stopping ??= stop().catch(() => {
      // Ignore the error: if the container or connection is gone, the dump itself reports the failure.
    })
  }
  const stalled = new AbortController()
  const running = start(AbortSignal.any([signal, stalled.signal]))
  const read = async () => {
    const timer = setTimeout(() => stalled.abort(), stallTimeoutMs)
    try {
      return await running.next()
    } catch (error) {
      if (!stalled.signal.aborted) throw error
      const message = `The dump of ${name} sent no data for ${stallTimeoutMs / 60_000} minutes, probably because it is waiting for a lock.`
      throw new AppError('host.commandFailed', message, { hint: LOCK_HINT })
    } finally {
      clearTimeout(timer)
    }
  }
  let hasExited = false
  signal.addEventListener('abort', stopOnce, { once: true })
  try {
    let tail = Buffer.alloc(0)
    let next = await read()
    while (next.done !== true) {
      yield next.value
      tail = Buffer.concat([tail, next.value.subarray(-TAIL_BYTES)]).subarray(-TAIL_BYTES)
      next = await read()
    }
    hasExited = next.value.code !== null
    return { ...next.value, tail }
  } finally {
    signal.removeEventListener('abort', stopOnce)
    if (!hasExited) stopOnce()
    await Promise.allSettled([stopping, running.return({ code: null, stderr: '' })])
  }
}
