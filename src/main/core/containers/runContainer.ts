// Runs a helper container on one node and polls it until it exits. If the connection to the node drops
// briefly, polling continues after the reconnect.
import { z } from 'zod'
import { AppError } from '#shared/errors.ts'
import { pause } from '#shared/util/pause.ts'
import { formatRoughDuration } from '#shared/text/times.ts'
import { RETRY_TIMEOUT_MS } from '../jobs/timeouts.ts'
import type { StepProgress } from '../actions/steps.ts'
import { parseRecord, text } from '../docker/fieldSchemas.ts'
import { inspectContainer, readContainerLogs } from '../docker/api/containers.ts'
import type { Host } from '../hosts/host.ts'
import { startHelper, type HelperOptions } from './startHelper.ts'
import { pollAttempts } from '../jobs/waitUntil.ts'
import { isTransientError } from '../jobs/retryPolicy.ts'

interface Job extends Omit<HelperOptions, 'needs'> {
  /** Progress text, such as `Copying data to data-2`. */
  readonly description: string
}

const POLL_INTERVAL_MS = 500
/** Deliberately long: copying a large volume can take days, and a timeout would discard the copied data. */
const RUN_TIMEOUT_MS = 7 * 24 * 60 * 60_000
const inspectSchema = z.object({
  State: z.object({ Status: text, ExitCode: z.number().nullish(), Error: text }),
})

/**
 * Starts a helper, waits for it to exit, and always removes it afterward.
 * @returns the exit code as `status`. If it is not 0, `output` holds the last log lines, joined by `; `.
 * @throws AppError `image.unresolved` or `timeout`. Docker API errors and the signal's abort
 * reason are passed on.
 */
export async function* runContainer(
  host: Host,
  { description, ...job }: Job,
  signal: AbortSignal,
): AsyncGenerator<StepProgress, { readonly status: number; readonly output: string }> {
  // With a TTY, Docker returns the logs as plain text.
  const config = { ...job.config, Tty: true }
  const hostConfig = { ...job.hostConfig, LogConfig: { Type: 'json-file' } }
  const options = { ...job, config, hostConfig, needs: 'command', afterCrash: 'letFinish' } as const
  await using helper = await startHelper(host, options, signal)
  const [{ id }, { about }] = [helper, job]
  let unreachableSince: number | null = null
  const startedAt = Date.now()
  await pause(POLL_INTERVAL_MS, signal)
  for await (const attempt of pollAttempts({ intervalMs: POLL_INTERVAL_MS, signal, startedAt })) {
    let response: unknown
    try {
      response = await inspectContainer(await host.engine(signal), id, signal, { about, noTimeout: true })
    } catch (error) {
      signal.throwIfAborted()
      // Keep polling after a connection error, because the container continues to run on the node.
      if (!isTransientError(error)) throw error
      if (unreachableSince === null) yield { detail: `${description}; waiting for ${host.address}` }
      unreachableSince ??= Date.now()
      if (Date.now() - unreachableSince > RETRY_TIMEOUT_MS) throw error
      continue
    }
    if (unreachableSince !== null) yield { detail: description }
    unreachableSince = null
    const { State } = parseRecord(inspectSchema, response, about)
    if (State.Status !== 'exited' && State.Status !== 'dead') {
      if (attempt.elapsedMs() <= RUN_TIMEOUT_MS) continue
      const limit = formatRoughDuration(RUN_TIMEOUT_MS)
      throw new AppError(
        'timeout',
        `The helper container for ${about} on ${host.address} did not finish within ${limit}.`,
      )
    }
    const status = State.ExitCode ?? 0
    return { status, output: status === 0 ? '' : await readLogTail(host, id, signal) }
  }
  throw signal.reason
}

async function readLogTail(host: Host, id: string, signal: AbortSignal): Promise<string> {
  const options = { tail: 3, about: 'the container logs' }
  const output = await readContainerLogs(await host.engine(signal), id, signal, options).catch(() => '')
  return Buffer.isBuffer(output)
    ? output
        .toString('utf8')
        .trim()
        .replaceAll(/\s*\r?\n/g, '; ')
    : ''
}
