import { expect, it } from 'vitest'
import { isOlderVolume } from './olderVolumes.ts'

const members = [{ createdAt: '2026-03-01T00:00:00Z' }, { createdAt: '2026-01-01T12:00:00.9Z' }]

it.each([
  ['2026-01-01T11:59:00Z', {}, true],
  ['2026-01-01T12:00:00Z', {}, false],
  ['2026-02-01T00:00:00Z', {}, false],
  ['2026-02-01T00:00:00Z', { 'com.docker.compose.project': 'blog' }, true],
  [null, {}, undefined],
])('a volume from %s with the labels %j is older: %s', (createdAt, labels, expected) => {
  expect(isOlderVolume({ createdAt, labels }, members)).toBe(expected)
})
