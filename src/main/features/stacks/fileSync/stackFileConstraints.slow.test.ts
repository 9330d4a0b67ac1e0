import { beforeAll, expect, it } from 'vitest'
import { startFastClock } from '#testing/fastClock.ts'
import { startSharedSwarm } from '#testing/stacks/sharedSwarm.ts'
import { testPipeline } from '#testing/stacks/testPipeline.ts'

beforeAll(startFastClock)

const text = `services:
  app: &base
    image: nginx:1.27
    volumes: ['data:/data']
    deploy: { placement: { constraints: [node.role == manager] } }
  worker: *base
volumes: { data: {} }
`

async function setUp() {
  const { connect, socketPath } = await startSharedSwarm()
  const shop = await connect('ada')
  Object.assign(shop.app.context.caller, { via: 'desktop' })
  const [node] = await shop.app.handlers.nodes.list({ connectionId: shop.connectionId }, shop.app.context)
  const pins = ['shop_app', 'shop_worker'].map((service) => ({ service, node: node?.id ?? '' }))
  return { shop, socketPath, pin: { kind: 'service.pin', pins, inPlace: true } as const }
}

it('saves the pins of a stack as one revision, and undoes them', async () => {
  const { shop, pin } = await setUp()
  await shop.deploy({ files: [{ path: 'stack.yml', text }], compose: ['stack.yml'] })
  const { state, advice, undo } = await shop.run(pin)
  expect([state, advice]).toEqual(['converged', undefined])
  expect(await shop.revisions()).toMatchObject([{ detail: 'Pinned shop_app and shop_worker' }, {}])
  expect(await shop.redeploy()).toEqual([])
  const { consequences } = await shop.preview({ kind: 'service.rollback', service: 'shop_app' })
  expect(consequences[0]).toMatchObject({ tone: 'warn', text: expect.stringContaining('removes the pin') })

  expect(await shop.run(undo)).toMatchObject({ state: 'converged' })
  expect(await shop.savedText()).not.toContain('node.hostname')
}, 120_000)

it('shows the lines to add if a pipeline deployed the stack', async () => {
  const { shop, pin, socketPath } = await setUp()
  const pipeline = testPipeline(`unix://${socketPath}`)
  pipeline.write('stack.yml', text)
  await pipeline.run(0, 'deploy -c stack.yml shop')
  expect((await shop.run(pin)).advice).toMatchObject([
    { yaml: expect.stringMatching(/^services:\n {2}app:.*- node.role == manager\n +- node.hostname==/s) },
  ])
  await pipeline.run(0, 'deploy -c stack.yml shop')
}, 120_000)
