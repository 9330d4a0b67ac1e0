// Follows streams of the always-on host across reconnects, and combines them with local streams.
import type { Client } from '../../../../shared/contract/index.ts'
import type { ClusterHost } from '../../../../shared/state/clusterHost.ts'
import { pause } from '../../../../shared/util/pause.ts'
import { watchChanges } from '../../../core/jobs/watchChanges.ts'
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

interface CombinedStream<Local, Remote, Result> extends HostStream<Remote> {
  readonly local: (signal: AbortSignal) => AsyncIterable<Local>
  /** `remote` is the host's last item, also while the host is away. It is null if there is none yet. */
  readonly combine: (local: Local, remote: Remote | null, host: ClusterHost) => Result
  /** Keeps the host's last item of each cluster for streams that open later. */
  readonly cache?: Map<string, Remote>
}

/** For streams whose items hold the full state. It never waits for the host, and ends with the local stream. */
export async function* combineWithHost<Local, Remote, Result>(
  link: HostLink,
  options: CombinedStream<Local, Remote, Result>,
): AsyncGenerator<Result> {
  const { connectionId, combine, cache = new Map<string, Remote>() } = options
  const closed = new AbortController()
  const signal = AbortSignal.any([options.signal, closed.signal])
  const getKey = () => `${link.name}/${connectionId === undefined ? '' : link.remoteId(connectionId)}`
  const local: { latest?: { item: Local }; isDone?: true } = {}
  let reading = Promise.resolve()

  async function readLocal(notify: () => void): Promise<void> {
    try {
      for await (const item of options.local(signal)) {
        local.latest = { item }
        notify()
      }
    } finally {
      local.isDone = true
      notify()
    }
  }

  function subscribe(notify: () => void): () => void {
    reading = readLocal(notify)
    reading.catch(() => {})
    followHost(link, { ...options, signal }, (item) => {
      if (item === null) cache.delete(getKey())
      else cache.set(getKey(), item)
      notify()
    })
    return link.onChange(notify)
  }

  try {
    for await (const _ of watchChanges(subscribe, signal)) {
      const { latest, isDone } = local
      if (isDone) await reading
      if (latest) yield combine(latest.item, cache.get(getKey()) ?? null, link.status(connectionId))
      if (isDone) return
    }
  } finally {
    closed.abort()
  }
}
