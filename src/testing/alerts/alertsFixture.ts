// Alerts on a real database, for clusters whose state the test sets. Call `openAlerts` before each test.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { onTestFinished, vi } from 'vitest'
import { WakeDetector } from '#core/jobs/wakeDetector.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { createLease } from '#core/store/crossProcessLease.ts'
import { splitTitle, type Message } from '../../main/features/alerts/alertMessage.ts'
import { observeCluster, type ConnectionFacts } from '../../main/features/alerts/observeCluster.ts'
import { AppError, type ErrorCode } from '#shared/errors.ts'
import type { LinkState } from '#shared/model/connection.ts'
import { channelDraft } from '#shared/state/alert.ts'
import { clusterHealth } from '#core/state/health/health.ts'
import { sampleManager, sampleNode, sampleState } from '../state/samples.ts'
import { openStore, type Store } from '#core/store/store.ts'
import { createAlertStore, type AlertStore } from '../../main/features/alerts/alertStore.ts'
import { Alerts, type AlertsDeps } from '../../main/features/alerts/alerts.ts'

export let folder = ''
export let store: Store
export let alertStore: AlertStore
export let alerts: Alerts
export let clusters: ReturnType<AlertsDeps['clusters']> = []
export const log = () => {}
export const MINUTE_MS = 60_000

export async function openAlerts(): Promise<void> {
  folder = mkdtempSync(join(tmpdir(), 'alerts-'))
  const secrets = {
    persistent: true,
    reason: null,
    seal: async (secret: string) => Buffer.from(secret),
    open: async (sealed: Uint8Array) => Buffer.from(sealed).toString(),
  }
  store = await openStore({ dataDir: join(folder, 'data'), secrets, log })
  const endpoint = { kind: 'local', socket: '/nowhere' } as const
  store.connections.insert({
    id: 'a',
    name: 'prod',
    readOnly: false,
    endpoint,
    createdAt: new Date().toISOString(),
  })
  alertStore = createAlertStore(store.database)
  setClusters()
  createAlerts()
}

export function closeAlerts(): void {
  store.close()
  rmSync(folder, { recursive: true, force: true })
}

export function createAlerts(deps: Partial<AlertsDeps> = {}): void {
  alerts = new Alerts({ alertStore, secrets: store.secrets, clusters: () => clusters, log, ...deps })
}

export function setClusters(...next: typeof clusters): void {
  clusters = next
}

export function cluster(
  id: string,
  name: string,
  objects: Parameters<typeof sampleState>[0],
  changes: Partial<ClusterState> = {},
  facts: Partial<ConnectionFacts> = {},
): (typeof clusters)[number] {
  const state = { ...sampleState(objects), ...changes }
  const connection = observeCluster({
    ...state,
    name,
    isFresh: state.synced,
    isDisconnected: false,
    wasManager: true,
    isDesktopEngine: false,
    hasLeft: () => false,
    ...facts,
  })
  const health = clusterHealth(state)
  return { id, name, demo: false, connection, state, health, metrics: null, failures: () => [] }
}

export const failedLink = (
  code: ErrorCode = 'link.lost',
  message = 'The connection was lost.',
): LinkState => ({
  state: 'failed',
  since: '',
  lastLiveAt: null,
  nextTryAt: '',
  error: new AppError(code, message).toData(),
})

/** Adds a webhook and starts the real polling, on fake timers. */
export async function startWithChannel(deps: Partial<AlertsDeps> = {}) {
  vi.useFakeTimers()
  const channel = { isUp: true, messages: [] as Message[] }
  const fetch: typeof globalThis.fetch = async (_, request) => {
    if (!channel.isUp) throw new Error('no route')
    // oxlint-disable-next-line typescript/no-unsafe-assignment -- The webhook's body is a Message.
    const message: Message = JSON.parse(typeof request?.body === 'string' ? request.body : '')
    channel.messages.push(message)
    return new Response(null)
  }
  const wake = new WakeDetector(() => true, log)
  const lease = createLease(store.database, 'background', 'browser', log)
  let stop = (): void => {}
  const restart = (): void => {
    stop()
    createAlerts({ fetch, ...deps })
    stop = alerts.start(lease, wake)
  }
  restart()
  onTestFinished(() => {
    stop()
    wake.close()
    lease.close()
    vi.useRealTimers()
  })
  await alerts.addChannel(
    channelDraft.parse({ kind: 'webhook', name: 'Chat', target: 'http://127.0.0.1:9/' }),
  )
  /** Returns the titles of the messages that arrive meanwhile. */
  const wait = async (minutes: number): Promise<string[]> => {
    const before = channel.messages.length
    await vi.advanceTimersByTimeAsync(minutes * MINUTE_MS)
    return channel.messages.slice(before).map((each) => splitTitle(each).title)
  }
  return { channel, wait, restart }
}

export const nodes = (down: readonly string[]) => [
  sampleManager('m1', true, true),
  ...['w1', 'w2', 'w3'].map((id) => sampleNode({ id, state: down.includes(id) ? 'down' : 'ready' })),
]
export const setNodesDown = (...down: string[]): void => {
  clusters = [cluster('a', 'prod', { nodes: nodes(down) })]
}
export const alertStates = (): [string, boolean][] =>
  alertStore.listRecent('a').map(({ text, endedAt }) => [text, endedAt !== null])
