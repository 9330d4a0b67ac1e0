// Queries the service on a server. The service may be stopped, or may run another build.
import { AppError } from '#shared/errors.ts'
import { firstOf } from '#shared/util/streams.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import { formatList } from '#core/actions/previewText.ts'
import { waitUntil } from '#core/jobs/waitUntil.ts'
import { connectRemoteHost, withDeadline, type RemoteHost } from '../remoteHost.ts'
import type { Server } from './inspectServer.ts'

const REQUEST_TIMEOUT_MS = 30_000

/** Resolves to null if the service is not installed or not running. */
export async function askService<T>(
  { host, lines }: Server,
  signal: AbortSignal,
  ask: (remote: RemoteHost) => Promise<T>,
): Promise<T | null> {
  if (!lines.has('command')) return null
  const connecting = withTimeout(signal, REQUEST_TIMEOUT_MS)
  const remote = await connectRemoteHost(host, connecting).catch((cause: unknown) => {
    if (cause instanceof AppError && ['port.closed', 'host.commandFailed'].includes(cause.code)) return null
    if (signal.aborted || !connecting.aborted) throw cause
    throw new AppError('timeout', `Swarmdeck on ${host.address} is not responding.`, {
      hint: 'On that server, run “sudo systemctl stop swarmdeck”, then try again.',
      cause,
    })
  })
  try {
    return remote && (await ask(withDeadline(remote, REQUEST_TIMEOUT_MS, signal)))
  } finally {
    remote?.close()
  }
}

/** Waits until two checks in a row find no operation, because a rule pauses briefly between its actions. */
export async function waitForOperations(
  server: Server,
  signal: AbortSignal,
  report: (detail: string) => void,
): Promise<void> {
  let idleChecks = 0
  await askService(server, signal, ({ client }) =>
    waitUntil({
      read: async () =>
        (await firstOf(client.actions.watch())).operations.filter(({ state }) => state === 'running'),
      isDone: ({ length }) => (idleChecks = length === 0 ? idleChecks + 1 : 0) === 2,
      onWait: (running) =>
        report(running.length === 0 ? '' : `Waiting for: ${formatList(running.map(({ title }) => title))}`),
      intervalMs: 2_000,
      signal,
    }),
  )
}
