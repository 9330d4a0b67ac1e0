import { expect, test } from 'vitest'
import { hasTag, isSelected, requirementsOf } from './testParts.ts'

test.each([
  ["it('x', { tags: 'data' }, run)", true],
  ["it('x', { tags: ['core', 'data'] }, run)", true],
  ["it('x', {\n  tags: [\n    'data',\n    'core',\n  ],\n}, run)", true],
  ["it('x', { tags: 'core' }, () => mount('data'))", false],
  ["it('x', { tags: ['core'] }, () => mount(['data']))", false],
  ["it('x', { tags: ['databases'] }, run)", false],
  ["test('x', { tag: ['@lab', '@data'] }, run)", true],
  ["test('x', { tag: '@databases' }, run)", false],
])('finds the tag "data" in %j: %s', (source, expected) => {
  expect(hasTag(source, 'data')).toBe(expected)
})

test.each([
  ['e2e/lab/setup/joinSwarm.lab.ts', [], true],
  ['e2e/lab/setup/joinSwarm.lab.ts', ['apps', 'setup'], true],
  ['e2e/lab/setup/failures.lab.ts', ['failures'], false],
  ['e2e/lab/setup/failures.lab.ts', ['failures.lab'], true],
  ['src/main/features/setup/run/crashDuringSetup.slow.test.ts', ['setup'], true],
  ['src/main/server/rest/openApi.slow.test.ts', ['rest'], true],
  ['e2e/specs/logs.spec.ts', ['logs'], true],
  ['e2e/specs/logs.spec.ts', ['.lab.ts'], false],
])('selects %s by %j: %s', (file, selectors, expected) => {
  expect(isSelected(file, selectors)).toBe(expected)
})

const labTest = "test('a', { tag: '@lab' }, async ({ swarm }) => {})\n"

test.each([
  ['a.slow.test.ts', '', 'none', []],
  ['a.lab.ts', "hasLab; labScript('databases', 'newer')", 'provided', ['databases-newer']],
  ['a.lab.ts', "canStartLab; { system: 'server', more: { node3: 'bare' } }", 'own', ['bare', 'server']],
  ['a.lab.ts', 'canStartLab; hasLab', 'provided', []],
  ['a.spec.ts', "test('a', { tag: '@core' }, run)", 'none', []],
  ['a.spec.ts', labTest, 'provided', []],
  ['a.spec.ts', `import { test } from '../fixtures/machines.ts'; ${labTest}`, 'own', []],
])('finds the requirements of %s with %j', (file, source, lab, bases) => {
  expect(requirementsOf(file, source)).toEqual({ lab, bases })
})
