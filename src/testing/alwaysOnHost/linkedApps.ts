// A laptop and its always-on host on one demo engine. They use the real RPC protocol, in process.
import { expect, onTestFinished, vi } from 'vitest'
import { startDemoEngine } from '../../demo/engine.ts'
import type { AppDeps } from '#core/deps.ts'
import { HostConnection } from '../../main/features/alwaysOnHost/hostConnection.ts'
import { contract, type Client } from '#shared/contract/index.ts'
import { AppError } from '#shared/errors.ts'
import { createClient } from '#shared/rpc/client.ts'
import { localClient } from '#shared/rpc/localClient.ts'
import { serve } from '#shared/rpc/server.ts'
import type { RpcTransport } from '#shared/rpc/transport.ts'
import type { ClusterHost } from '#shared/state/clusterHost.ts'
import { createMemoryTransportPair } from '../shared/memoryTransport.ts'
import { fakeHost, openInstance, type Instance } from './hostFixture.ts'

/** Returns the first item that matches. */
export async function until<T>(stream: AsyncIterable<T>, matches: (item: T) => boolean): Promise<T> {
  for await (const item of stream) if (matches(item)) return item
  throw new Error('The stream ended without a match.')
}

export const windowOf = ({ app }: Instance): Client =>
  localClient(contract, app.windowHandlers, { via: 'desktop', user: 'tester' })

/** The host's name is `server`. */
export async function openLinkedApps(
  deps: { laptop?: Partial<AppDeps>; host?: Partial<AppDeps>; speed?: number } = {},
) {
  const engine = await startDemoEngine({ nodes: 3, services: 6, speed: deps.speed ?? 100 })
  onTestFinished(() => engine.close())
  const host = await openInstance(deps.host)
  const laptop = await openInstance({ host: 'desktop', ...deps.laptop })
  const addCluster = async ({ client }: Instance): Promise<string> => {
    const { id } = await client.connections.add({
      name: 'prod',
      endpoint: { kind: 'local', socket: engine.socketPath },
    })
    await client.connections.connect({ id })
    const readSwarmId = async () => (await client.connections.get({ id })).swarmId
    await expect.poll(readSwarmId, { interval: 5, timeout: 10_000 }).toBeDefined()
    return id
  }
  const [connectionId, remoteId] = await Promise.all([addCluster(laptop), addCluster(host)])
  const window = windowOf(laptop)
  const waitForState = (state: ClusterHost['state']) =>
    until(window.alwaysOn.status({ connectionId }), (status) => status.state === state)

  const transports: RpcTransport[] = []
  let mode: 'up' | 'cut' | 'silent' = 'up'
  const connect = vi.spyOn(HostConnection.prototype, 'connect').mockImplementation(async () => {
    if (mode !== 'up') throw new AppError('port.closed', 'Swarmdeck is not running on ops@server.')
    const [near, far] = createMemoryTransportPair()
    transports.push(near)
    const send = (frame: string) => (mode === 'up' ? far.send(frame) : undefined)
    void serve(contract, host.app.handlers, { ...far, send }, { via: 'browser', user: 'ops' })
    const remote = { ...fakeHost(createClient(contract, near)), close: () => near.close() }
    return { host: { address: 'ops@server', close: async () => {} }, remote }
  })
  onTestFinished(() => connect.mockRestore())
  const attach = () =>
    laptop.client.alwaysOn.attach({ endpoint: { kind: 'ssh', host: 'server.invalid', user: 'ops' } })
  await attach()
  await until(window.alwaysOn.status({ connectionId }), ({ state }) => state !== 'connecting')

  return {
    engine,
    /** The name of a replicated service without data. */
    service:
      (await window.services.list({ connectionId })).find(
        ({ mode, data }) => mode.kind === 'replicated' && data.localVolumes.length === 0,
      )?.name ?? '',
    laptop,
    host,
    /** The laptop's client with routing. `laptop.client` has none. */
    window,
    connectionId,
    remoteId,
    waitForState,
    cut: async () => {
      mode = 'cut'
      for (const transport of transports.splice(0)) transport.close()
      await waitForState('unreachable')
    },
    /** The host still receives requests, but its responses are lost. */
    silence: () => void (mode = 'silent'),
    restore: async (state: ClusterHost['state'] = 'connected') => {
      mode = 'up'
      await attach()
      await waitForState(state)
    },
  }
}
