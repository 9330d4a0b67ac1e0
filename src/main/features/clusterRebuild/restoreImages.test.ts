import { Readable } from 'node:stream'
import { expect, it, vi } from 'vitest'
import { fakeHost } from '#testing/docker/fakeHost.ts'
import { MemorySwarm, specOf } from '#testing/engine/memorySwarm.ts'
import { runToEnd } from '#core/actions/steps.ts'
import { restoreImageStep } from './restoreImages.ts'

it.each([{ error: 'no space left' }, { stream: 'Error unpacking image web: no space left' }])(
  'fails if Docker answers the load of an image with %j',
  async (message) => {
    const swarm = new MemorySwarm()
    const { engine, tools, signal } = swarm.context({
      nodeHost: async () => fakeHost({ engine: swarm.engine }),
    })
    vi.spyOn(engine.docker, 'loadImage').mockResolvedValue(Readable.from([JSON.stringify(message)]))
    const definitions = { ...tools.definitions, async *readImage() {} }
    const archive = { destination: 'nas', path: 'image', imageId: 'sha256:1', storedBytes: 1 }
    const restore = { spec: specOf('web'), archive, nodes: [...swarm.state().nodes.values()] }
    const step = restoreImageStep(restore, new Map(), { ...tools, definitions })
    await expect(runToEnd(step.run(swarm.steps, signal))).rejects.toThrow('no space left')
  },
)
