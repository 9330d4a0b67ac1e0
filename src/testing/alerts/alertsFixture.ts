// Alerts on a real database, for clusters whose state the test sets. Call `openAlerts` before each test.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { clusterHealth } from '../../main/core/state/health/health.ts'
import { connected, sampleManager, sampleNode, sampleState } from '../state/samples.ts'
import { openStore, type Store } from '../../main/core/store/store.ts'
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

export const cluster = (id: string, name: string, overrides: Parameters<typeof sampleState>[0]) => {
  const state = { ...sampleState(overrides), link: connected }
  return { id, name, demo: false, state, health: clusterHealth(state), metrics: null, failures: () => [] }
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
