import { beforeAll, expect, onTestFinished, test } from 'vitest'
import { SIMULATED_BUILD } from '#shared/swarm/demoNode.ts'
import { startFastClock } from '#testing/fastClock.ts'
import { connectTestApp } from '#testing/lab/labApp.ts'
import { clientOf, runToSuccess } from '#testing/storage/volumeMigrationFixture.ts'

beforeAll(startFastClock)

test('a simulated build reaches every node, and depends on the files that it copies', async () => {
  const app = await connectTestApp(
    () => ({ kind: 'demo', nodes: 3, services: 1 }),
    () => [],
  )
  onTestFinished(async () => void (await app.close()))
  const client = clientOf(app)
  const on = { connectionId: app.connectionId, stack: 'site' }
  async function deploy(page: string, notes: string) {
    const files = Object.entries({
      'compose.yaml': 'services: { web: { build: ., restart: always, deploy: { mode: global } } }',
      Dockerfile: 'FROM nginx\nCOPY ./public /srv',
      'public/index.html': page,
      'notes.txt': notes,
    }).map(([path, text]) => ({ path, text }))
    const { source } = await client.stacks.adapt({ ...on, source: { files, compose: ['compose.yaml'] } })
    const { id } = await client.stacks.plan({ ...on, source })
    const { steps, log } = await runToSuccess(app, { kind: 'stack.deploy', stack: 'site', plan: id })
    expect(steps[0]?.detail).toBe('Simulated')
    expect(log.map(({ text }) => text).join('\n')).toContain(SIMULATED_BUILD)
    await expect.poll(async () => (await client.stacks.get(on)).running, { timeout: 30_000 }).toBe(3)
    return (await client.stacks.get(on)).members[0]?.image
  }
  const first = await deploy('one', 'a')
  expect(await deploy('one', 'b')).toBe(first)
  expect(await deploy('two', 'b')).not.toBe(first)
}, 120_000)
