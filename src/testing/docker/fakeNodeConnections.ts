// Fakes the connections to a cluster's nodes. It returns the hosts that the test provides and saves nothing.
import { AppError } from '#shared/errors.ts'
import type { NodeConnectionInfo } from '#shared/model/nodeConnection.ts'
import type { Host } from '#core/hosts/host.ts'
import type { KnownNode, NodeConnections } from '#core/nodeConnections/nodeConnections.ts'

export interface FakeNodeConnections extends NodeConnections {
  /** The arguments of each `remember` call, in order. */
  readonly remembered: ReadonlyArray<Parameters<NodeConnections['remember']>>
}

/**
 * @param nodes maps each node ID to a host or to the error to throw
 * @param options.connected the host that `connectedHost` returns for every connection
 */
export function fakeNodeConnections(
  nodes: Readonly<Record<string, Host | AppError>> = {},
  options: { connected?: Host; known?: readonly KnownNode[] } = {},
): FakeNodeConnections {
  const remembered: Array<Parameters<NodeConnections['remember']>> = []
  const getHost = async (nodeId: string): Promise<Host> => {
    const host = nodes[nodeId] ?? new AppError('nodeLink.none', `How ${nodeId} is reached is not known.`)
    if (host instanceof AppError) throw host
    return host
  }
  const link = async (nodeId: string): Promise<NodeConnectionInfo> => {
    const testedAt = '2026-01-31T10:00:00.000Z'
    const base = { nodeId, hostname: nodeId, own: null }
    try {
      const { address } = await getHost(nodeId)
      const state = {
        state: 'ready',
        testedAt,
        latencyMs: 1,
        engineVersion: '20.10.24',
        root: 'root',
      } as const
      return { ...base, way: 'direct', address, state }
    } catch (error) {
      if (!(error instanceof AppError)) throw error
      return { ...base, way: null, address: '', state: { state: 'failed', testedAt, error: error.toData() } }
    }
  }
  const connectedHost = async (): Promise<Host> => {
    if (options.connected) return options.connected
    throw new AppError('connection.notConnected', 'Nothing is connected.')
  }
  const all = (): Promise<NodeConnectionInfo[]> => Promise.all(Object.keys(nodes).map(link))
  return {
    remembered,
    host: (_, nodeId) => getHost(nodeId),
    connectedHost,
    pinConnectedHost: () => connectedHost,
    watch: async function* () {
      yield await all()
    },
    test: async (_, nodeId) => (nodeId === undefined ? all() : [await link(nodeId)]),
    answer: () => {},
    set: (_, nodeId) => link(nodeId),
    setLogin: (_, nodeId) => link(nodeId),
    clear: (_, nodeId) => link(nodeId),
    remember: async (...args) => void remembered.push(args),
    known: () => options.known ?? [],
    retryUntrusted: () => {},
    forget: async () => {},
    close: async () => {},
  }
}
