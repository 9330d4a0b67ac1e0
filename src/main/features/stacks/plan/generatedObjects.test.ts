import { expect, it } from 'vitest'
import { revisionFixture } from '#testing/stacks/revisionFixture.ts'
import { stub } from '#testing/stub.ts'
import type { LiveObject } from '../model/readLiveSwarm.ts'
import type { StoredRevision } from '../revisions/revisionTable.ts'
import { findUnusedObjects, GENERATED_LABEL } from './generatedObjects.ts'

const secret = (
  name: string,
  labels: object = { [GENERATED_LABEL]: 'true' },
  stack: string | null = 'shop',
) => stub<LiveObject>({ name, labels, stack })
const findUnused = (others: readonly LiveObject[], history: readonly StoredRevision[] = []) =>
  findUnusedObjects('secret', [secret('key_v5'), ...others], {
    stack: 'shop',
    needed: new Set(['key_v5']),
    history,
  }).map(({ name }) => name)

it.each([
  ['older versions', [secret('key'), secret('key_v2')], ['key', 'key_v2']],
  ['every version of a file that is gone', [secret('old'), secret('old_v2')], ['old', 'old_v2']],
  ['nothing without the label', [secret('key_v2', {})], []],
  ['nothing of another stack', [secret('key_v2', undefined, 'blog')], []],
  [
    'not the highest version, whose name would be used again',
    [secret('key_v6'), secret('key_v7')],
    ['key_v6'],
  ],
  [
    'no version that a stack file declares',
    [secret('key_v2'), secret('key_v3', { [GENERATED_LABEL]: 'key_v2' })],
    ['key_v3'],
  ],
  [
    'no version of a rotated secret',
    [secret('key_v2'), secret('key_v3', { 'swarmdeck.version-of': 'key' }, null)],
    [],
  ],
])('finds %s', (_, others, expected) => {
  expect(findUnused(others)).toEqual(expected)
})

it.each([
  ['x-swarmdeck: { origin: folder }', 'create', ['key_v2']],
  ['x-swarmdeck: { origin: folder }', 'leave', []],
  ['x-swarmdeck: { origin: files }', 'create', []],
  ['services: {}', 'create', []],
])('without a label, a revision with %s and the verb %s gives %j', (text, verb, expected) => {
  const revision = revisionFixture(1, {
    source: stub({ files: [{ path: 'a.yml', text }], compose: ['a.yml'] }),
    plan: stub({ items: [{ kind: 'secret', name: 'key_v2', verb }] }),
  })
  expect(findUnused([secret('key_v2', {})], [revision])).toEqual(expected)
})
