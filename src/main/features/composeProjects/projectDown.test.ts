import { expect, it, vi } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { fakeHost } from '#testing/docker/fakeHost.ts'
import { MemorySwarm } from '#testing/engine/memorySwarm.ts'
import { stub } from '#testing/stub.ts'
import * as compose from './findCompose.ts'
import { projectDown } from './projectActions.ts'
import { projectPreview } from './projectPreview.ts'

const action = { kind: 'compose.down', project: 'shop', node: 'id-node1', volumes: false } as const
type FakeCompose = (swarm: MemorySwarm) => { code?: number; stdout?: string }

async function setUp(run: FakeCompose) {
  const swarm = new MemorySwarm()
  for (const name of ['blog', 'shop'])
    swarm.node1.addContainer(`${name}-db-1`, [], 'running', {
      'com.docker.compose.project': name,
      'com.docker.compose.oneoff': 'False',
    })
  const host = fakeHost({ engine: swarm.engine, run: () => run(swarm) })
  const { tools, signal } = swarm.context({ nodeHost: async () => host })
  vi.spyOn(compose, 'findCompose').mockResolvedValue(
    stub({ shell: await host.shell(signal), command: 'docker compose', version: '2.40' }),
  )
  return { swarm, tools, signal }
}

it.each<[string, FakeCompose]>([
  ['converged: shop is down', ({ node1 }) => (node1.containers.delete('shop-db-1'), {})],
  ['failed: Compose did not remove these containers of shop: shop-db-1', () => ({})],
  ['failed: docker compose down failed: No space.', () => ({ code: 1, stdout: 'Stopping\nNo space\n\n' })],
  ['stopped', (swarm) => (swarm.cancel(), {})],
  [
    'failed: Disconnected',
    () => {
      throw new AppError('link.lost', 'Disconnected.')
    },
  ],
])('reports “%s”', async (expected, run) => {
  const { swarm, tools, signal } = await setUp(run)
  expect(await swarm.run(projectDown(action, tools, signal))).toContain(expected)
})

it('refuses an unknown project', async () => {
  const { tools, signal } = await setUp(() => ({}))
  for (const call of [projectDown, projectPreview])
    await expect(call({ ...action, project: 'wiki' }, tools, signal)).rejects.toMatchObject({
      code: 'engine.notFound',
    })
})

it.each([true, false])('asks for the project’s name only to remove its volumes: %s', async (volumes) => {
  const { tools, signal } = await setUp(() => ({}))
  expect(await projectPreview({ ...action, volumes }, tools, signal)).toMatchObject({
    destructive: true,
    typedName: volumes ? 'shop' : null,
  })
})
