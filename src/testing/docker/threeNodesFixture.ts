// A test fixture with one cluster connection, three fake nodes and a real database.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { endpoint, type Endpoint } from '#shared/model/connection.ts'
import type { NodeConnectionInfo } from '#shared/model/nodeConnection.ts'
import type { Engine } from '#core/docker/engine.ts'
import type { EndpointSecrets } from '#core/store/endpointSecrets.ts'
import { hostAddress } from '#core/hosts/address.ts'
import { fakeHost, type FakeHost } from './fakeHost.ts'
import { localDeps } from './hostFixture.ts'
import { openStore, type Store } from '#core/store/store.ts'
import { emptyClusterState, type ClusterState } from '#core/state/clusterState.ts'
import { bodiesByPath, fakeEngine, type FakeEngine } from '../engine/fakeEngine.ts'
import { connected, sampleInfo, sampleNode } from '../state/samples.ts'
import { AllNodeConnections } from '#core/nodeConnections/nodeConnectionManager.ts'
import type { CurrentRoute } from '#core/nodeConnections/nodeRoutes.ts'

export const never = new AbortController().signal
/** The connection ID. */
export const id = 'c1'
export const ssh = (overrides: object): Endpoint =>
  endpoint.parse({ kind: 'ssh', auth: { kind: 'password' }, ...overrides })
const manager = ssh({ host: '10.0.0.11', user: 'ops' })
/** SSH settings for node n3, with a different host, user and password than the cluster connection. */
export const customEndpoint = ssh({
  host: 'nat',
  user: 'root',
  auth: { kind: 'password', password: 'own secret' },
})

/** Builds a cluster state with the given nodes. Swarmdeck is connected to the manager n1. */
export function createClusterState(...names: string[]): ClusterState {
  const nodes = names.map((name) =>
    sampleNode({ id: name, hostname: `node${name.slice(1)}`, address: `10.0.0.1${name.slice(1)}` }),
  )
  return {
    ...emptyClusterState({ ...connected }),
    info: sampleInfo,
    nodes: new Map(nodes.map((node) => [node.id, node])),
    synced: true,
  }
}

/** Tests can change the mutable fields at any time, and can call `notifyChange` to trigger the listeners. */
export interface ThreeNodes {
  readonly links: AllNodeConnections
  readonly store: Store
  readonly folder: string
  readonly engines: ReadonlyMap<string, FakeEngine>
  /**
   * The result of connecting to each address: a node, an error, or no response (`silent`). `code` is a
   * one-time code that the node requires at login.
   */
  readonly machines: Map<string, { nodeId: string; code?: string } | AppError | 'silent'>
  /** Every host that was opened, in order. */
  readonly opened: Array<{ address: string; secrets: EndpointSecrets; host: FakeHost }>
  /** The IDs of the saved connections. */
  readonly ids: string[]
  route: Pick<CurrentRoute, 'endpoint' | 'secrets' | 'parked'> & Partial<CurrentRoute>
  snapshot: ClusterState | null
  notifyChange(): Promise<void>
  testNode(node: string): Promise<NodeConnectionInfo>
  /** Returns the addresses of the opened hosts. */
  addresses(): string[]
  /** Simulates a restart of Swarmdeck. */
  restart(): Promise<void>
  close(): Promise<void>
}

export async function createThreeNodes(): Promise<ThreeNodes> {
  const folder = mkdtempSync(join(tmpdir(), 'node-links-'))
  const listeners = new Set<() => void>()
  const engines = new Map<string, FakeEngine>()
  for (const node of ['n1', 'n2', 'n3']) {
    const info = { Name: node, Swarm: { NodeID: node, LocalNodeState: 'active' } }
    engines.set(node, await fakeEngine(bodiesByPath({ '/info': info, '/_ping': 'OK' })))
  }
  const engineOf = (node: string): Engine => engines.get(node)?.engine ?? expect.fail(`no node ${node}`)
  let store = await openStoreIn(folder)
  store.connections.insert({
    id,
    name: 'prod',
    readOnly: false,
    endpoint: manager,
    createdAt: '2026-01-01T00:00:00.000Z',
  })
  const fixture: ThreeNodes = {
    get links() {
      return links
    },
    get store() {
      return store
    },
    folder,
    engines,
    machines: new Map([
      ['ops@10.0.0.11', { nodeId: 'n1' }],
      ['ops@10.0.0.12', { nodeId: 'n2' }],
      ['ops@10.0.0.13', { nodeId: 'n3' }],
      ['root@nat', { nodeId: 'n3' }],
    ]),
    opened: [],
    ids: [id],
    route: { endpoint: manager, secrets: { hops: ['secret'] }, parked: false },
    snapshot: createClusterState('n1', 'n2', 'n3'),
    notifyChange: async () => {
      for (const listener of listeners) listener()
      await new Promise((resolve) => setTimeout(resolve, 5))
    },
    testNode: async (node) => (await links.test(id, node, never))[0] ?? expect.fail(`no link to ${node}`),
    addresses: () => fixture.opened.map(({ address }) => address),
    restart: async () => {
      await links.close()
      store.close()
      store = await openStoreIn(folder)
      links = startLinks()
    },
    close: async () => {
      await links.close()
      store.close()
      for (const engine of engines.values()) await engine.close()
      rmSync(folder, { recursive: true, force: true })
    },
  }
  let links = startLinks()
  return fixture

  function startLinks(): AllNodeConnections {
    return new AllNodeConnections({
      store,
      transportDeps: localDeps(folder),
      clusters: {
        all: () => fixture.ids.map((each) => ({ id: each })),
        route: () => ({ nodeId: fixture.snapshot?.info?.nodeId ?? null, other: null, ...fixture.route }),
        snapshot: () => fixture.snapshot,
        engine: async () => engineOf('n1'),
        onChange: (listener) => {
          listeners.add(listener)
          return () => listeners.delete(listener)
        },
      },
      openHost: (to, secrets, getPrompter) => {
        const unreachable = new AppError('ssh.unreachable', 'The host is not responding.')
        const address = hostAddress(to)
        const initial = fixture.machines.get(address) ?? unreachable
        const host = fakeHost({
          address,
          engine: async () => {
            const current = fixture.machines.get(address) ?? unreachable
            if (current instanceof AppError) throw current
            if (current === 'silent') return new Promise(() => {})
            if (current.code !== undefined) {
              const ask = getPrompter?.()
              if (!ask) throw new AppError('ssh.secretNeeded', 'It asks.', { details: { isQuestion: true } })
              const answers = await ask({
                host: address,
                title: '',
                prompts: [{ text: 'Code:', echo: false }],
              })
              if (answers?.[0] !== current.code) throw new AppError('ssh.authFailed', 'Refused.')
            }
            return engineOf(current.nodeId)
          },
          ...(initial instanceof AppError && initial.code.startsWith('ssh.')
            ? {}
            : { run: (_, asRoot) => ({ code: asRoot || address.startsWith('root@') ? 0 : 1 }) }),
        })
        fixture.opened.push({ address, secrets, host })
        return host
      },
    })
  }
}

function openStoreIn(folder: string): Promise<Store> {
  const sealing = {
    seal: async (text: string) => Buffer.from(text).map((byte) => byte ^ 90),
    open: async (sealed: Uint8Array) => Buffer.from(sealed.map((byte) => byte ^ 90)).toString(),
  }
  return openStore({
    dataDir: folder,
    secrets: { persistent: true, reason: null, ...sealing },
    log: () => {},
  })
}
