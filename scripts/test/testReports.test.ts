import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { root } from '../nodeVersion.mjs'
import {
  addCounts,
  formatSummary,
  formatFailures,
  formatSkips,
  applyExitCode,
  zeroCounts,
  parseSummary,
  parseReport,
  formatSlowestFiles,
} from './testReports.ts'

const vitest = {
  numPassedTests: 1,
  numFailedTests: 1,
  numPendingTests: 1,
  numTodoTests: 0,
  testResults: [
    {
      name: join(root, 'b.lab.ts'),
      status: 'failed',
      startTime: 5000,
      endTime: 9500,
      message: '',
      assertionResults: [
        {
          fullName: 'roles demotes',
          status: 'failed',
          startTime: 9000,
          failureMessages: ['\u001b[31mgone\u001b[39m'],
        },
        { fullName: 'roles promotes', status: 'passed', startTime: 6000, failureMessages: [] },
        { fullName: 'roles chowns', status: 'skipped', meta: { needs: 'root' } },
        { fullName: 'roles varies', status: 'skipped', meta: {} },
      ],
    },
    {
      name: 'a.lab.ts',
      status: 'failed',
      startTime: 7000,
      endTime: 7000,
      message: 'does not load',
      assertionResults: [],
    },
  ],
}
const result = { startTime: '1970-01-01T00:00:08.000Z', duration: 1500, error: { message: 'not seen' } }
const { error: _, ...passed } = result
const playwright = {
  errors: [],
  stats: { expected: 5, unexpected: 1, flaky: 1, skipped: 2 },
  suites: [
    {
      file: 'nodes/lifecycle.spec.ts',
      specs: [
        { title: 'fine', ok: true, tests: [{ results: [passed] }] },
        {
          title: 'tray',
          ok: true,
          tests: [
            { status: 'skipped', annotations: [{ type: 'skip', description: 'needs root' }], results: [] },
          ],
        },
      ],
      suites: [{ specs: [{ title: 'a page opens', ok: false, tests: [{ results: [result] }] }] }],
    },
  ],
}

describe('Vitest and Playwright reports', () => {
  it('count tests, files that did not load, and errors outside of tests', () => {
    expect(parseReport(vitest).counts).toEqual({ passed: 1, failed: 2, skipped: 1 })
    expect(parseReport(playwright).counts).toEqual({ passed: 6, failed: 1, skipped: 2 })
    expect(parseReport({ ...playwright, errors: [{ message: 'no browser' }] }).counts.failed).toBe(2)
  })

  it('group skipped tests by their reason', () => {
    expect(formatSkips([vitest, playwright].flatMap((each) => parseReport(each).skips)).split('\n')).toEqual([
      'skipped tests:',
      '     2  needs root (b.lab.ts, lifecycle.spec.ts)',
      '     1  skipped by a condition in the test (b.lab.ts)',
    ])
  })

  it('list the slowest files first', () => {
    const files = [vitest, playwright].flatMap((each) => parseReport(each).files)
    expect(formatSlowestFiles(files)).toBe(
      ['slowest test files:', '     4.5 s  b.lab.ts', '     3.0 s  e2e/specs/nodes/lifecycle.spec.ts'].join(
        '\n',
      ),
    )
    expect(formatSlowestFiles(files, 1)).not.toContain('lifecycle.spec.ts')
  })

  it('list failures by time, without colors or stack traces', () => {
    const all = [vitest, playwright].flatMap((each) => parseReport(each).failures)
    expect(formatFailures(all)).toBe(
      [
        'failures, earliest first:',
        '  00:00:07 a.lab.ts',
        '      does not load',
        '  00:00:08 a page opens',
        '      not seen',
        '  00:00:09 roles demotes',
        '      gone',
      ].join('\n'),
    )
    expect(formatFailures(all, 1)).toMatch(/a\.lab\.ts\n.*\n {2}and 2 more$/)
    expect(formatFailures([{ name: 'x', message: 'Error: no\n    at here.ts:1', at: 0 }])).not.toContain(
      'here.ts',
    )
    expect(formatFailures([])).toBe('')
  })

  it('count a nonzero exit code as a failure if no test failed', () => {
    expect(applyExitCode(1, { passed: 3, failed: 0, skipped: 0 })).toEqual({
      passed: 3,
      failed: 1,
      skipped: 0,
    })
    expect(applyExitCode(1, { ...zeroCounts, failed: 2 }).failed).toBe(2)
    expect(applyExitCode(0, { ...zeroCounts, passed: 1 }).failed).toBe(0)
  })

  it('end with a summary line that scripts can parse', () => {
    const sum = addCounts({ passed: 1, failed: 0, skipped: 0 }, { passed: 2, failed: 1, skipped: 0 })
    expect(formatSummary(sum)).toBe('3 passed, 1 failed')
    expect(formatSummary({ ...sum, skipped: 2 })).toBe('3 passed, 1 failed, 2 skipped')
    expect(parseSummary('log\n13 passed, 0 failed, 2 skipped\n')).toEqual({
      passed: 13,
      failed: 0,
      skipped: 2,
    })
    expect(parseSummary('13 passed, 0 failed\ncrashed')).toEqual({ ...zeroCounts, failed: 1 })
  })
})
