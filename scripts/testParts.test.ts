import { readdirSync } from 'node:fs'
import { join, sep } from 'node:path'
import { expect, test } from 'vitest'
import { root } from './nodeVersion.mjs'
import { hasTag, testParts } from './testParts.ts'

test.each([
  ["it('x', { tags: 'data' }, run)", true],
  ["it('x', { tags: ['core', 'data'] }, run)", true],
  ["it('x', {\n  tags: [\n    'data',\n    'core',\n  ],\n}, run)", true],
  ["it('x', { tags: 'core' }, () => mount('data'))", false],
  ["it('x', { tags: ['core'] }, () => mount(['data']))", false],
  ["it('x', { tags: ['databases'] }, run)", false],
])('finds the tag "data" in %j: %s', (source, expected) => {
  expect(hasTag(source, 'data')).toBe(expected)
})

test('every lab test belongs to a part of test:all', () => {
  const files = readdirSync(join(root, 'src'), { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.lab.ts'))
    .map((file) => `src/${file.split(sep).join('/')}`)
  expect(testParts().flatMap(({ lab }) => lab)).toEqual(expect.arrayContaining(files))
})
