import { expect, test } from 'vitest'
import { openMemoryDatabase } from '#core/store/database.ts'
import { field, item, plan, source } from '#testing/stacks/stackFixtures.ts'
import { revisionFixture } from '#testing/stacks/revisionFixture.ts'
import { revisionTable } from './revisionTable.ts'

test.each([
  [[item(), item({ name: 'shop_api', verb: 'leave' })], 'web: image 1.26 → 1.27'],
  [[item({ fields: [] })], 'web updated'],
  [[item({ fields: [field({ name: 'command', now: '-p one', after: '-p two' })] })], 'web: arguments'],
  [
    [item({ fields: [field({ name: 'resources.limits.memory', now: '512 MiB', after: '1 GiB' })] })],
    'web: memory 512 MiB → 1 GiB',
  ],
  [[item({ kind: 'secret', name: 'shop_key' }), item({ verb: 'remove' })], 'web removed; secret key updated'],
  [null, undefined],
])('describes a revision of an older release from its plan (%#)', (items, summary) => {
  const { revision, document } = revisionFixture(1, { source: source(), plan: items && plan({ items }) })
  expect(revisionTable(openMemoryDatabase()).add('swarm', { ...revision, document }).summary).toBe(summary)
})
