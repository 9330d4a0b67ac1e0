// Migrates pinned services to a share on the demo swarm, starting from the dialog's defaults.
import { beforeAll, expect, it } from 'vitest'
import { startFastClock } from '#testing/fastClock.ts'
import { expectSettled } from '#testing/settled/expectSettled.ts'
import { deployFromWindow, startDemoShop } from '#testing/settled/templateFixture.ts'
import {
  clientOf,
  draftDefaultMigration,
  runToSuccess,
  toSource,
} from '#testing/storage/volumeMigrationFixture.ts'

beforeAll(startFastClock)

const NAS = { kind: 'nfs', server: 'nas.invalid', path: '/srv/swarm' } as const

it('gives each volume a folder, and unpins a service with its last local volume', async () => {
  const deck = await startDemoShop()
  const text =
    'services:\n  app:\n    image: nginx:1.27\n    volumes: [pages:/a, media:/b]\nvolumes:\n  pages:\n  media:\n'
  await deployFromWindow(deck, 'wiki', toSource(text))
  const first = await draftDefaultMigration(deck, 'wiki_pages', NAS)
  await expect(deck.run({ ...first, unpin: ['wiki_app'] })).rejects.toMatchObject({ field: 'unpin' })
  expect((await runToSuccess(deck, first)).advice).toBeUndefined()

  const second = await draftDefaultMigration(deck, 'wiki_media', NAS)
  const mixed = { ...second, options: first.options }
  await expect(deck.run(mixed)).rejects.toThrow('is the folder of wiki_pages-2')
  await deck.preview({ ...mixed, allowOverlap: true })
  const nested = { ...second, options: { ...first.options, device: `${first.options['device']}/media` } }
  expect(JSON.stringify(await deck.preview(nested))).toContain('inside the folder of wiki_pages-2')
  await deck.preview({ ...mixed, copy: false })
  expect((await runToSuccess(deck, second)).detail).toBe('wiki_app now uses wiki_media-2. Unpinned wiki_app')
  const services = await clientOf(deck).services.list({ connectionId: deck.connectionId })
  expect(services.find(({ name }) => name === 'wiki_app')?.constraints).toEqual([])
  await expectSettled(deck, { staleAdvice: /unpin/i })
}, 120_000)

it('keeps the pin of a database, says so, and offers to remove it', async () => {
  const deck = await startDemoShop()
  const { advice = [] } = await runToSuccess(deck, await draftDefaultMigration(deck, 'shop_database', NAS))
  expect(advice).toMatchObject([{ text: 'shop_db stays pinned to node2, so it will not fail over.' }])
  await expectSettled(deck)
  const unpin = advice[0]!.offer!.action
  expect(JSON.stringify(await deck.preview(unpin))).toContain('only cut off')
  await runToSuccess(deck, unpin)
  await expectSettled(deck, { staleAdvice: /unpin/i })
}, 120_000)

it('returns an unpinned service to the node of its old volume if it is migrated back', async () => {
  const deck = await startDemoShop()
  const action = await draftDefaultMigration(deck, 'shop_database', NAS)
  await runToSuccess(deck, { ...action, unpin: ['shop_db'] })
  await runToSuccess(deck, { kind: 'node.drain', node: 'node2' })
  const back = { kind: action.kind, volume: action.name, name: action.volume, options: {}, copy: false }
  await expect(deck.run(back)).rejects.toThrow('exists only on node2')
  await runToSuccess(deck, { kind: 'node.availability', node: 'node2', availability: 'active' })
  expect((await runToSuccess(deck, back)).steps[0]?.detail).toBe('The service stays on node2')
}, 120_000)
