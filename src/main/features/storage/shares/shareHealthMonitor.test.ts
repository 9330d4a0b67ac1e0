import { describe, expect, it } from 'vitest'
import type { MountedShare } from '#shared/model/data/networkShare.ts'
import { evaluateRules } from '../../alerts/evaluateRules.ts'
import { defaultAlertRules } from '../../alerts/defaultRules.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import type { DataFacts } from '#core/state/health/dataFacts.ts'
import { clusterHealth } from '#core/state/health/health.ts'
import { sampleManager, sampleNode, sampleService, sampleState, sampleTask } from '#testing/state/samples.ts'
import type { NodeShare } from '#core/state/health/shareMounts.ts'
import { ShareHealthMonitor } from './shareHealthMonitor.ts'
import type { HostPathInfo } from '#shared/storage/classifyMount.ts'
import { stub } from '#testing/stub.ts'

const GIB = 1024 ** 3
const share = (part: Partial<MountedShare> = {}): MountedShare => ({
  nodeId: 'n0',
  address: 'nas.test:/app',
  server: 'nas.test',
  volumes: ['app'],
  readOnly: false,
  problem: null,
  totalBytes: 100 * GIB,
  freeBytes: 50 * GIB,
  ...part,
})

function swarm(size: number, localVolumes = ['app'], taskPrefix = 't'): ClusterState {
  const ids = Array.from({ length: size }, (_, index) => `n${index}`)
  return sampleState({
    nodes: [sampleManager('manager', true, true), ...ids.map((id) => sampleNode({ id }))],
    services: [sampleService({ data: { written: [], hostPaths: [], localVolumes } })],
    tasks: ids.map((nodeId) => sampleTask({ id: `${taskPrefix}${nodeId}`, nodeId })),
  })
}

function watching(state: ClusterState, check: () => NodeShare[]) {
  const context = {
    state,
    check,
    hasAllShares: false,
    checked: [] as string[],
    mount: {} as Partial<HostPathInfo>,
    inspected: [] as string[],
    published: [] as readonly MountedShare[],
    hostPaths: new Map() as DataFacts['hostPaths'],
  }
  const watch = new ShareHealthMonitor({
    clusters: () => new Map([['c', context.state]]),
    check: async (_, nodeId) => {
      context.checked.push(nodeId)
      return context.check()
    },
    inspect: async (_, nodeId, paths) => {
      context.inspected.push(`${nodeId} ${paths.join()}`)
      return new Map(
        paths.map((realPath) => [
          realPath,
          { kind: 'folder', realPath, fileSystem: 'nfs4', ...context.mount },
        ]),
      )
    },
    publish: (_, published, hostPaths, hasAllShares) =>
      void Object.assign(context, { published, hostPaths, hasAllShares }),
    log: () => {},
  })
  const rounds = async (count: number) => {
    for (let round = 0; round < count; round += 1) await watch.checkRound(new AbortController().signal)
  }
  return Object.assign(context, { rounds })
}

describe('ShareHealthMonitor', () => {
  it('contacts no node if no service has a volume', async () => {
    const context = watching(swarm(3, []), () => [])
    await context.rounds(2)
    expect(context.checked).toEqual([])
  })

  it('checks a node without shares again only when its tasks change', async () => {
    const context = watching(swarm(1), () => [])
    await context.rounds(3)
    expect(context.checked).toEqual(['n0'])
    context.state = swarm(1, ['app'], 'new')
    await context.rounds(3)
    expect(context.checked).toEqual(['n0', 'n0'])
    expect(context.inspected).toEqual([])
  })

  it('reads a host path once, and remembers it while its node is down', async () => {
    const withPaths = (hostPaths: string[], state: 'ready' | 'down') =>
      sampleState({
        nodes: [sampleNode({ id: 'n0', state })],
        services: [sampleService({ data: { written: hostPaths, hostPaths, localVolumes: [] } })],
        tasks: state === 'ready' ? [sampleTask({ nodeId: 'n0' })] : [],
      })
    const context = watching(withPaths(['/srv/up'], 'ready'), () => [share()])
    await context.rounds(3)
    context.state = withPaths(['/srv/up'], 'down')
    await context.rounds(3)
    expect(context.inspected).toEqual(['n0 /srv/up'])
    expect(context.hostPaths.get('n0')?.get('/srv/up')?.fileSystem).toBe('nfs4')
    context.state = withPaths([], 'down')
    await context.rounds(1)
    expect(context.hostPaths.get('n0')?.size).toBe(0)
  })

  it.each([
    ['runs', sampleTask({ nodeId: 'n0' })],
    ['is rejected', sampleTask({ nodeId: 'n0', state: 'rejected', phase: 'failed' })],
  ])('reports a missing mount of a task that %s, until the containers have it', async (_, task) => {
    const data = { written: [], hostPaths: [], readOnlyPaths: ['/mnt/nas/a'], localVolumes: [] }
    const services = [sampleService({ data, running: 0, desired: 1 })]
    const context = watching(
      sampleState({ nodes: [sampleNode({ id: 'n0' })], services, tasks: [task] }),
      () => [],
    )
    const readProblem = async (mount: Partial<HostPathInfo>, rounds = 1) => {
      context.mount = mount
      await context.rounds(rounds)
      context.state = { ...context.state, dataFacts: { moves: [], hostPaths: context.hostPaths } }
      return clusterHealth(context.state).reasons.find(({ kind }) => kind === 'mountMissing')?.text
    }
    expect(await readProblem({})).toBeUndefined()
    expect(await readProblem({ unmounted: { point: '/mnt/nas', type: 'nfs' } }, 20)).toContain(
      'is not mounted',
    )
    expect(await readProblem({ isHiddenInUse: true })).toContain('after a container started')
    expect(await readProblem({})).toBeUndefined()
  })

  it('checks a limited number of nodes at a time, and eventually checks every node', async () => {
    const context = watching(swarm(50), () => [share()])
    await context.rounds(1)
    expect(context.checked).toHaveLength(20)
    expect(context.hasAllShares).toBe(false)
    await context.rounds(2)
    expect(context.hasAllShares).toBe(true)
    expect(new Set(context.published.map(({ nodeId }) => nodeId)).size).toBe(50)
  })

  it('keeps checking a share until it is unmounted, even after its task is gone', async () => {
    const context = watching(swarm(1), () => [share({ problem: 'no response' })])
    await context.rounds(1)
    context.state = swarm(1, [])
    await context.rounds(1)
    expect(context.published).toHaveLength(1)
    context.check = () => []
    await context.rounds(1)
    expect(context.published).toEqual([])
  })

  it('keeps the last result through a few failed checks, then drops it and backs off', async () => {
    const context = watching(swarm(1), () => [share()])
    await context.rounds(1)
    context.check = () => {
      throw new Error('connection lost')
    }
    await context.rounds(4)
    expect(context.published).toHaveLength(1)
    await context.rounds(10)
    expect(context.published).toEqual([])
    expect(context.checked).toHaveLength(6)
    expect(context.hasAllShares).toBe(false)
  })
})

describe('share findings', () => {
  const alertsFor = (...shares: MountedShare[]) => {
    const state = { ...swarm(2), shares }
    const seen = { name: 'prod', state, health: clusterHealth(state), metrics: null, failures: () => [] }
    return evaluateRules(defaultAlertRules, { ...seen, connection: { state: 'ok' } }, 0).failing.map(
      ({ key, details }) => [key, details.severity],
    )
  }

  it('raise one alert for each server that hangs', () => {
    const hung = { problem: 'no response', totalBytes: null, freeBytes: null }
    expect(
      alertsFor(share(hung), share({ ...hung, nodeId: 'n1' }), share({ ...hung, server: 'other.test' })),
    ).toEqual([
      ['shareHung nas.test shareHung', 'critical'],
      ['shareHung other.test shareHung', 'critical'],
    ])
  })

  it.each([
    [{ freeBytes: 0 }, 'critical'],
    [{ freeBytes: 10 * GIB }, 'degraded'],
    [{ freeBytes: 11 * GIB }, undefined],
    [{ freeBytes: 0, readOnly: true }, undefined],
    [{ freeBytes: 500 * GIB, totalBytes: 50_000 * GIB }, undefined],
    [{ freeBytes: 0, totalBytes: 0 }, undefined],
    [{ freeBytes: 0, nodeId: 'removed' }, undefined],
  ])('rate the space %j as %s', (space, severity) => {
    expect(alertsFor(share(space))[0]?.[1]).toBe(severity)
  })
})

it.each([
  ['fuse.glusterfs', true],
  ['ext4', false],
])('uses the manager’s %s folder for a node without access: %s', async (fileSystem, isUsed) => {
  const service = sampleService({ data: { written: ['/srv'], hostPaths: ['/srv'], localVolumes: [] } })
  const state: ClusterState = {
    ...swarm(1),
    services: new Map([[service.id, service]]),
    info: stub({ nodeId: 'manager' }),
  }
  let published: DataFacts['hostPaths'] = new Map()
  const monitor = new ShareHealthMonitor({
    clusters: () => new Map([['c', state]]),
    check: async (_, nodeId) => (nodeId === 'manager' ? [] : Promise.reject(new Error('No login'))),
    inspect: async () => new Map([['/srv', { kind: 'folder', realPath: '/srv', fileSystem }]]),
    publish: (_id, _shares, hostPaths) => void (published = hostPaths),
    log: () => {},
  })
  const { signal } = new AbortController()
  await monitor.checkRound(signal)
  await monitor.checkRound(signal)
  expect(published.get('manager')?.has('/srv')).toBe(isUsed)
})
