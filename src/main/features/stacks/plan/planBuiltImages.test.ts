import { expect, onTestFinished, test } from 'vitest'
import { localImageName } from '#shared/apps/localImages.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { fakeHost } from '#testing/docker/fakeHost.ts'
import { fakeEngine } from '#testing/engine/fakeEngine.ts'
import { byId, manager, nodeOf } from '#testing/services/swarmFixtures.ts'
import { stub } from '#testing/stub.ts'
import { planBuiltImages } from './planBuiltImages.ts'

type Input = Parameters<typeof planBuiltImages>

/** Plans a service that must run on node1, with node2 as the chosen build node. */
async function findBuildNode(node2: Partial<SwarmNode>): Promise<string | undefined> {
  const { engine, close } = await fakeEngine(() => ({ body: [] }))
  onTestFinished(close)
  const image = localImageName('shop_build:0123456789ab')
  const Placement = { Constraints: ['node.hostname==node1'] }
  const spec = {
    Mode: { Replicated: { Replicas: 1 } },
    TaskTemplate: { ContainerSpec: { Image: image }, Placement },
  }
  const text = 'x-swarmdeck: { origin: folder, choices: { buildOn: { text: node2 } } }'
  const { builds } = await planBuiltImages(
    stub<Input[0]>({ services: [{ key: 'web', name: 'shop_web', spec }] }),
    stub<Input[1]>({
      rebuild: false,
      builds: [{ image, services: ['web'], settings: {}, copies: new Map() }],
      source: { files: [{ path: 'stack.yml', text }], compose: ['stack.yml'] },
    }),
    stub<Input[2]>({
      engine,
      state: { nodes: byId([manager('node1'), nodeOf('node2', node2)]), info: null },
      live: { services: [] },
      logins: async () => null,
      imageCache: new Map(),
      nodeHost: async () => fakeHost({ engine }),
    }),
    new AbortController().signal,
  )
  return builds[0]?.node.hostname
}

test('the chosen build node can be drained, but must be up and have the platform of the service’s nodes', async () => {
  expect(await findBuildNode({ availability: 'drain' })).toBe('node2')
  await expect(findBuildNode({ state: 'down' })).rejects.toThrow('The build node node2 is down.')
  await expect(findBuildNode({ architecture: 'riscv64' })).rejects.toThrow(
    'The build node node2 runs linux/riscv64, unlike the nodes of shop_web.',
  )
})
