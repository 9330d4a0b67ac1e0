import { beforeAll, expect, test } from 'vitest'
import { connectTestApp } from '#testing/lab/labApp.ts'
import { startFastClock } from '#testing/fastClock.ts'
import { localClient } from '#shared/rpc/localClient.ts'
import { contract } from '#shared/contract/index.ts'

beforeAll(startFastClock)

test(
  'Free space keeps the images of the kept revisions, and removes older ones',
  { timeout: 120_000 },
  async ({ onTestFinished }) => {
    const demo = await connectTestApp(
      () => ({ kind: 'demo', nodes: 1, services: 1 }),
      () => [],
    )
    onTestFinished(async () => void (await demo.close()))
    const client = localClient(contract, demo.app.handlers, demo.context.caller)
    const { connectionId } = demo
    for (const version of [1, 2, 3, 4, 5, 6]) {
      const image = `registry.example.com/memo/web:${version}`
      const source = {
        compose: ['stack.yml'],
        files: [{ path: 'stack.yml', text: `services: { web: { image: "${image}" } }` }],
      }
      const plan = await client.stacks.plan({ connectionId, stack: 'memo', source })
      expect(await demo.runToEnd({ kind: 'stack.deploy', stack: 'memo', plan: plan.id })).toMatchObject({
        state: 'converged',
      })
      await demo.runToEnd({ kind: 'image.pull', image, nodes: ['demo-node1'] })
    }
    const { commands } = await demo.preview({
      kind: 'image.prune',
      nodes: ['demo-node1'],
      keepHours: 0,
      uncertain: true,
    })
    expect(commands.join().match(/memo\/web:\d/g)).toEqual(['memo/web:1'])
  },
)
