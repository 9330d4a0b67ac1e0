// Follows streams of the always-on host across reconnects, and combines them with local streams.
import type { Client } from '#shared/contract/index.ts'
import { pause } from '#shared/util/pause.ts'
import { watchChanges } from '#core/jobs/watchChanges.ts'
import type { HostLink, HostSession } from './hostLink.ts'

const REOPEN_DELAY_MS = 2000

interface HostStream<Remote> {
  /** Omit it for a stream that is not about one cluster. `remoteId` is then empty. */
  readonly connectionId?: string | undefined
  readonly remote: (client: Client, remoteId: string, signal: AbortSignal) => AsyncIterable<Remote>
  readonly signal: AbortSignal
}

/** Reports each item until `signal` aborts. Reports null if the host is removed or stops watching the cluster. */
export function followHost<Remote>(
  link: HostLink,
  { connectionId, remote, signal }: HostStream<Remote>,
  onItem: (item: Remote | null) => void,
): void {
  if (signal.aborted) return
  let current: { name: string | null; remoteId: string | null; session: HostSession | null } | null = null
  let replaced = new AbortController()

  async function read(session: HostSession, remoteId: string): Promise<void> {
    const stop = AbortSignal.any([signal, session.signal, replaced.signal])
    while (!stop.aborted) {
      try {
        for await (const item of remote(session.remote.client, remoteId, stop))
          if (!stop.aborted) onItem(item)
      } catch {
        // The link's status reports a lost connection or an unreachable cluster.
      }
      await pause(REOPEN_DELAY_MS, stop)
    }
  }

  function update(): void {
    const { name, session } = link
    const remoteId = connectionId === undefined ? '' : link.remoteId(connectionId)
    const isSameSource = current === null || (current.name === name && current.remoteId === remoteId)
    if (isSameSource && current?.session === session) return
    current = { name, remoteId, session }
    replaced.abort()
    replaced = new AbortController()
    if (!isSameSource) onItem(null)
    if (session !== null && remoteId !== null) void read(session, remoteId)
  }

  signal.addEventListener('abort', link.onChange(update), { once: true })
  update()
}

interface BothSides<Local> {
  readonly local: (signal: AbortSignal) => AsyncIterable<Local>
  readonly onLocal: (item: Local) => void
  /** Follows the host's side. `signal` aborts when the stream ends. Returns an unsubscribe function. */
  readonly subscribe: (notify: () => void, signal: AbortSignal) => () => void
}

/** Yields at the start and after either side changes. It never waits for the host, and ends with the local stream. */
export async function* watchBothSides<Local>(
  sides: BothSides<Local>,
  stop: AbortSignal,
): AsyncGenerator<void> {
  const closed = new AbortController()
  const signal = AbortSignal.any([stop, closed.signal])
  let reading = Promise.resolve()

  async function readLocal(notify: () => void): Promise<void> {
    for await (const item of sides.local(signal)) {
      sides.onLocal(item)
      notify()
    }
  }

  try {
    yield* watchChanges((notify) => {
      reading = readLocal(notify).finally(() => closed.abort())
      reading.catch(() => {})
      return sides.subscribe(notify, signal)
    }, signal)
    await reading
  } finally {
    closed.abort()
  }
}

interface CombinedStream<Local, Remote, Result> extends HostStream<Remote>, Pick<BothSides<Local>, 'local'> {
  /** `remote` is the host's last item, even if the host is unreachable. It is null until the first item arrives. */
  readonly combine: (local: Local, remote: Remote | null) => Result
}

/** For streams whose items hold the full state. */
export async function* combineWithHost<Local extends object, Remote, Result>(
  link: HostLink,
  { local, combine, ...host }: CombinedStream<Local, Remote, Result>,
): AsyncGenerator<Result> {
  const latest: { local?: Local; remote: Remote | null } = { remote: null }
  const onLocal = (item: Local) => void (latest.local = item)
  const subscribe = (notify: () => void, signal: AbortSignal) => {
    followHost(link, { ...host, signal }, (item) => {
      latest.remote = item
      notify()
    })
    return link.onChange(notify)
  }
  for await (const _ of watchBothSides({ local, onLocal, subscribe }, host.signal))
    if (latest.local) yield combine(latest.local, latest.remote)
  // The local stream may have ended before its last item was passed on.
  if (latest.local && !host.signal.aborted) yield combine(latest.local, latest.remote)
}
