import { expect, it, onTestFinished } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { fakeEngine } from '#testing/engine/fakeEngine.ts'
import { byId, manager } from '#testing/services/swarmFixtures.ts'
import { FakeDataSwarm } from '#testing/backups/fakeDataSwarm.ts'
import { emptyClusterState } from '#core/state/clusterState.ts'
import { assertOnlyRestore } from './concurrentRestores.ts'

const [node, busy, unreachable] = [manager('node1'), manager('node2'), manager('node3')]
const shareAt = (address: string) => ({ address, volume: { driver: 'local', options: {} } })

it.each([
  ['uploads', shareAt('nas:/uploads'), 'restoring nas:/uploads'],
  ['uploads', shareAt('nas:/other'), 'allowed'],
  ['uploads', null, 'allowed'],
  ['moving', null, 'moving or copying'],
])('checks other nodes only for a share: %s, %j, %s', async (volume, share, expected) => {
  const locks = ['uploads', 'nas:/uploads'].map((data) => ({
    'swarmdeck.restore-lock': data,
    'swarmdeck.backup-scratch': 'other-computer 1 a',
  }))
  const nodeHost = async (id: string) => {
    if (id === unreachable.id) throw new AppError('link.lost', 'The connection was lost.')
    const labels = id === busy.id ? locks : [{ 'swarmdeck.volume-copy': 'moving' }]
    const fake = await fakeEngine(() => ({
      body: labels.map((Labels) => ({ Id: 'other', Names: ['/other'], Created: Date.now() / 1000, Labels })),
    }))
    onTestFinished(() => fake.close())
    const shell = () => Promise.reject(new Error('no shell'))
    return { address: id, shell, engine: async () => fake.engine, close: async () => {} }
  }
  const state = { ...emptyClusterState({ state: 'idle' }), nodes: byId([node, busy, unreachable]) }
  const tools = { nodeHost, clusterState: async () => state }
  const result = assertOnlyRestore({ node, volume, share }, tools, new AbortController().signal)
  expect(await result.then(() => 'allowed', String)).toContain(expected)
})

it.each(['swarmdeck.restore-lock', 'swarmdeck.volume-copy'])(
  'finds %s by the folder that a volume binds',
  async (label) => {
    const swarm = new FakeDataSwarm()
    const { tools, signal } = swarm.context()
    swarm.node1.addContainer('other', {
      Labels: { [label]: '/srv/app', 'swarmdeck.backup-scratch': 'other-computer 1 a' },
    })
    const target = { node, volume: 'uploads', share: null, hostPath: { path: '/srv/app', keep: [] } }
    await expect(assertOnlyRestore(target, tools, signal)).rejects.toMatchObject({ code: 'volume.inUse' })
  },
)
