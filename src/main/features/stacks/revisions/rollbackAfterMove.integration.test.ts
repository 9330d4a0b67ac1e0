import { beforeAll, expect, test } from 'vitest'
import { startFastClock } from '#testing/fastClock.ts'
import { deployFromWindow, startDemoShop } from '#testing/settled/templateFixture.ts'
import { clientOf, runToSuccess } from '#testing/storage/volumeMigrationFixture.ts'

beforeAll(startFastClock)

test('a project’s rollback to a revision from before a move keeps the service with its data', async () => {
  const deck = await startDemoShop('desktop')
  const { stacks, services } = clientOf(deck)
  const onStack = { connectionId: deck.connectionId, stack: 'notes' }
  const read = (service: string) => services.get({ connectionId: deck.connectionId, service })
  const deploy = async (version: number, webNode: string) => {
    const text = `services:
  app: { image: "nginx:1.${version}", restart: always, volumes: ["data:/data"] }
  web: { image: "nginx:1.27", restart: always, deploy: { placement: { constraints: [node.hostname==${webNode}] } } }
volumes: { data: {} }`
    const source = { files: [{ path: 'compose.yaml', text }], compose: ['compose.yaml'] }
    await deployFromWindow(deck, 'notes', (await stacks.adapt({ ...onStack, source })).source)
  }
  await deploy(26, 'node1')
  const [first] = await stacks.revisions(onStack)
  const node = (await read('notes_app')).constraints.join().includes('node3') ? 'node2' : 'node3'
  await runToSuccess(deck, { kind: 'service.move', service: 'notes_app', node })
  await deploy(27, 'node2')

  await runToSuccess(deck, { kind: 'stack.restore', stack: 'notes', revision: first!.id })

  await expect
    .poll(() => read('notes_app'))
    .toMatchObject({ image: expect.stringContaining('1.26'), constraints: [expect.stringContaining(node)] })
  // A constraint that protects no data is rolled back.
  expect((await read('notes_web')).constraints).toEqual(['node.hostname==node1'])

  // Another volume has its own node.
  const migrate = { kind: 'volume.migrate', copy: true, stopFirst: true, image: 'busybox:1.37' } as const
  await runToSuccess(deck, { ...migrate, volume: 'notes_data', name: 'notes_new', options: {} })
  const { items } = await stacks.planRevision({ ...onStack, revision: first!.id })
  expect(JSON.stringify(items.find(({ name }) => name === 'notes_app'))).toContain('placement.constraints')
})
