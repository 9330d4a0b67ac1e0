import { expect, test, vi } from 'vitest'
import { zeroCounts } from './testReports.ts'
import { TestResults } from './testResults.ts'
import { failIfSkipped, failure, requireTests, skipped } from './testRunners.ts'

const empty = { counts: zeroCounts, output: '' }
const passed = { counts: { ...zeroCounts, passed: 1 }, output: '' }
const check = { ...passed, isStaticCheck: true }

test.each(['lab', 'Chromium', 'Electron'] as const)('a missing %s fails the run only in CI', (tool) => {
  const exitCodes = [undefined, 'true'].map((ci) => {
    vi.stubEnv('CI', ci)
    const results = new TestResults(undefined, () => {})
    results.record('unit', passed)
    results.recordMissing(tool, 'not installed')
    return results.finish()
  })
  expect(exitCodes).toEqual([0, 1])
})

test.each([
  ['nothing', 1, []],
  ['only skipped tests', 1, [skipped]],
  ['static checks and no matching test', 1, [check, empty]],
  ['only static checks', 0, [check]],
  ['a match in one of two parts', 0, [empty, passed]],
  ['a failure', 1, [passed, failure('')]],
])('a run with %s exits with %i', (_, code, outcomes) => {
  const results = new TestResults(false, () => {})
  for (const outcome of outcomes) results.record('part', outcome)
  expect(results.finish()).toBe(code)
})

test('a test group without tests fails, unless --grep filtered them out', () => {
  expect(requireTests(empty, { tag: 'core' }).counts.failed).toBe(1)
  expect(requireTests(empty, { grep: 'drain' })).toBe(empty)
  expect(requireTests(passed, {})).toBe(passed)
})

test('a required job fails if all its tests were skipped', () => {
  const partlySkipped = { ...passed, counts: { ...passed.counts, skipped: 1 } }
  expect(failIfSkipped(skipped).counts.failed).toBe(1)
  expect(failIfSkipped(partlySkipped)).toBe(partlySkipped)
})

test('prints the output of a failure immediately', () => {
  const lines: string[] = []
  new TestResults(false, (line) => lines.push(line)).record('drain.lab.ts', failure('expected 3\n'), 2)
  expect(lines).toEqual(['expected 3', 'FAIL drain.lab.ts 0 passed, 1 failed in 2.0 s'])
})
