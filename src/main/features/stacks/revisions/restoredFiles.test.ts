import { expect, test } from 'vitest'
import { sourceOf } from '#testing/compose/swarmAdaptationFixture.ts'
import { sampleService, sampleTask } from '#testing/shared/samples.ts'
import { stub } from '#testing/stub.ts'
import { findLiveMarks } from './liveMarks.ts'
import { fingerprintOf } from './revisionImages.ts'
import { hasOlderFiles, hasRestoredFiles } from './restoredFiles.ts'
import type { RevisionStamps, StoredRevision } from './revisionTable.ts'

function revisionOf(day: number, digest: string, stamps?: RevisionStamps): StoredRevision {
  const text = `services: { web: { volumes: ["www:/www", "data:/data"] } }
x-swarmdeck: { origin: folder, sources: { web: { /www: www } }, folders: { www: ${digest} } }`
  return {
    revision: stub({ stack: 'shop', at: `2026-01-0${day}` }),
    document: stub({ source: sourceOf({ 'compose.yml': text }), requestedAtMs: day }),
    stamps,
  }
}

test.each([
  ['shop_www', '2026-01-02', true],
  ['shop_www', '2025-12-31', true],
  ['shop_www', '2026-01-04', false],
  ['shop_data', '2026-01-02', false],
])('a backup of %s from %s has older files: %s', (volume, at, expected) => {
  const history = [revisionOf(5, 'b'), revisionOf(3, 'b'), revisionOf(1, 'a')]
  expect(hasOlderFiles(history, volume, at)).toBe(expected)
})

test('restored files last until the next deploy, also if it adds no revision', () => {
  const restored = revisionOf(1, 'a', { restoredAtMs: 2 })
  expect(hasRestoredFiles([restored])).toBe(true)
  expect(hasRestoredFiles([revisionOf(3, 'a'), restored])).toBe(false)
  expect(hasRestoredFiles([revisionOf(1, 'a', { restoredAtMs: 2, repeatedAtMs: 3 })])).toBe(false)
  expect(hasRestoredFiles([revisionOf(1, 'a')])).toBe(false)
})

test.each([
  ['killed', '2 partly, 1 partly'],
  ['reverted', '1 all'],
  ['killed, edit', '3 partly, 2 partly'],
  ['reverted, edit', '3 all'],
  ['killed, reverted', '2 partly, 1 partly'],
])('the live revisions name the files in the volume after: %s', (events, expected) => {
  const history = ['deployed', ...events.split(', ')].map((event, index): StoredRevision => {
    const isLive = event === 'deployed' || event === 'edit'
    const { document, stamps } = revisionOf(
      1,
      isLive ? 'a' : `b${index}`,
      event === 'reverted' ? { revertedAtMs: 1 } : {},
    )
    const digests = { web: { image: fingerprintOf(isLive ? 'web:1' : 'web:2') ?? '' } }
    return {
      revision: stub({ stack: 'shop', number: index + 1, outcome: isLive ? 'converged' : 'failed' }),
      document: { ...document, digests, plan: event === 'edit' ? null : stub({ findings: [] }) },
      stamps,
    }
  })
  const web = sampleService({ name: 'web', stack: 'shop', image: 'web:1' })
  const task = sampleTask({ serviceId: web.id, image: 'web:1' })
  const state = { services: new Map([[web.id, web]]), tasks: new Map([[task.id, task]]) }
  const marks = [...findLiveMarks(history.toReversed(), state)]
  expect(marks.map(([{ revision }, mark]) => `${revision.number} ${mark}`).join(', ')).toBe(expected)
})
