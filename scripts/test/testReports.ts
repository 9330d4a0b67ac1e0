// Parses the JSON reports of Vitest and Playwright into one format: counts, failures and the duration of each file.
import { existsSync, readFileSync } from 'node:fs'
import { basename, relative } from 'node:path'
import { stripVTControlCharacters } from 'node:util'
import { z } from 'zod'
import { root } from '../nodeVersion.mjs'

export interface Counts {
  readonly passed: number
  readonly failed: number
  readonly skipped: number
}
export interface Failure {
  readonly name: string
  readonly message: string
  /** The test's start time, in Unix milliseconds. */
  readonly at: number
}
export interface FileTime {
  readonly file: string
  readonly seconds: number
}
export interface Skip {
  readonly file: string
  /** Such as `needs Linux`. */
  readonly reason: string
}
export interface Report {
  readonly counts: Counts
  readonly failures: readonly Failure[]
  readonly files: readonly FileTime[]
  readonly skips: readonly Skip[]
}

export const zeroCounts: Counts = { passed: 0, failed: 0, skipped: 0 }
const emptyReport: Report = { counts: zeroCounts, failures: [], files: [], skips: [] }
const NO_REASON = 'skipped by a condition in the test'

const vitestReport = z
  .object({
    numPassedTests: z.number(),
    numFailedTests: z.number(),
    numPendingTests: z.number(),
    numTodoTests: z.number(),
    testResults: z.array(
      z.object({
        name: z.string(),
        status: z.string(),
        startTime: z.number(),
        endTime: z.number(),
        message: z.string().default(''),
        assertionResults: z.array(
          z.object({
            fullName: z.string(),
            status: z.string(),
            startTime: z.number().nullish(),
            failureMessages: z.array(z.string()).nullish(),
            meta: z.object({ needs: z.string().optional() }).optional(),
          }),
        ),
      }),
    ),
  })
  .transform((report): Report => {
    // A file that fails to load reports no failed tests, so count each such file as one failure.
    const unloaded = report.testResults.filter(
      ({ status, assertionResults }) =>
        status === 'failed' && assertionResults.every((test) => test.status !== 'failed'),
    )
    return {
      counts: {
        passed: report.numPassedTests,
        failed: report.numFailedTests + unloaded.length,
        skipped: report.numPendingTests + report.numTodoTests,
      },
      failures: [
        ...unloaded.map(({ name, message, startTime }) => ({ name, message, at: startTime })),
        ...report.testResults.flatMap(({ assertionResults, startTime }) =>
          assertionResults
            .filter(({ status }) => status === 'failed')
            .map((test) => ({
              name: test.fullName,
              message: test.failureMessages?.[0] ?? '',
              at: test.startTime ?? startTime,
            })),
        ),
      ],
      files: report.testResults.map(({ name, startTime, endTime }) => ({
        file: relative(root, name),
        seconds: (endTime - startTime) / 1000,
      })),
      skips: report.testResults.flatMap(({ name, assertionResults }) =>
        assertionResults
          .filter(({ status }) => status === 'skipped')
          .map(({ meta }) => ({
            file: relative(root, name),
            reason: meta?.needs === undefined ? NO_REASON : `needs ${meta.needs}`,
          })),
      ),
    }
  })

const spec = z.object({
  title: z.string(),
  ok: z.boolean(),
  tests: z.array(
    z.object({
      status: z.string().optional(),
      annotations: z.array(z.object({ type: z.string(), description: z.string().optional() })).default([]),
      results: z.array(
        z.object({
          startTime: z.string(),
          duration: z.number(),
          error: z.object({ message: z.string().default('') }).optional(),
        }),
      ),
    }),
  ),
})
type Spec = z.infer<typeof spec>
const suite = z.object({
  file: z.string().default(''),
  specs: z.array(spec).default([]),
  get suites() {
    return z.array(suite).default([])
  },
})
type Suite = z.infer<typeof suite>
const specsIn = ({ specs, suites }: Suite): Spec[] => [...specs, ...suites.flatMap(specsIn)]
const resultsOf = ({ tests }: Spec) => tests.flatMap(({ results }) => results)

const playwrightReport = z
  .object({
    suites: z.array(suite),
    errors: z.array(z.object({ message: z.string().default('') })),
    stats: z.object({
      expected: z.number(),
      unexpected: z.number(),
      flaky: z.number(),
      skipped: z.number(),
    }),
  })
  .transform(({ suites, errors, stats }): Report => ({
    counts: {
      passed: stats.expected + stats.flaky,
      failed: stats.unexpected + errors.length,
      skipped: stats.skipped,
    },
    failures: [
      ...errors.map(({ message }) => ({ name: 'outside of the specs', message, at: 0 })),
      ...suites
        .flatMap(specsIn)
        .filter(({ ok }) => !ok)
        .map((each) => {
          const result = resultsOf(each).find(({ error }) => error !== undefined)
          return {
            name: each.title,
            message: result?.error?.message ?? '',
            at: Date.parse(result?.startTime ?? '') || 0,
          }
        }),
    ],
    files: suites.map((each) => ({
      file: `e2e/specs/${each.file}`,
      seconds:
        specsIn(each)
          .flatMap(resultsOf)
          .reduce((sum, { duration }) => sum + duration, 0) / 1000,
    })),
    skips: suites.flatMap((each) =>
      specsIn(each)
        .flatMap(({ tests }) => tests.filter(({ status }) => status === 'skipped'))
        .map(({ annotations }) => ({
          file: each.file,
          reason: annotations.find(({ type }) => type === 'skip')?.description ?? NO_REASON,
        })),
    ),
  }))

export const parseReport = (report: unknown): Report =>
  z.union([vitestReport, playwrightReport]).parse(report)

/**
 * Reads a test runner's report. A nonzero exit code always counts as a failure, even if the report is
 * unreadable or lists no failed tests.
 */
export function readReport(path: string, code: number): Report {
  let report = emptyReport
  try {
    if (existsSync(path)) report = parseReport(JSON.parse(readFileSync(path, 'utf8')))
  } catch {
    // The report cannot be parsed, so the exit code alone decides the result.
  }
  return { ...report, counts: applyExitCode(code, report.counts) }
}

export const applyExitCode = (code: number, counts: Counts): Counts =>
  code !== 0 && counts.failed === 0 ? { ...counts, failed: 1 } : counts

export const addCounts = (a: Counts, b: Counts): Counts => ({
  passed: a.passed + b.passed,
  failed: a.failed + b.failed,
  skipped: a.skipped + b.skipped,
})

/**
 * Formats the last line of a test run as `N passed, N failed`. Appends `, N skipped` if tests were skipped.
 * Other scripts parse this line.
 */
export const formatSummary = ({ passed, failed, skipped }: Counts): string =>
  `${passed} passed, ${failed} failed${skipped > 0 ? `, ${skipped} skipped` : ''}`

/** Parses the line that `formatSummary` writes. Returns one failure if the output does not end with that line. */
export function parseSummary(output: string): Counts {
  const [, passed = 0, failed = 1, skipped = 0] =
    /(\d+) passed, (\d+) failed(?:, (\d+) skipped)?\s*$/.exec(output) ?? []
  return { passed: Number(passed), failed: Number(failed), skipped: Number(skipped) }
}

export function formatSlowestFiles(files: readonly FileTime[], limit = 10): string {
  const sorted = files.filter(({ seconds }) => seconds > 0).toSorted((a, b) => b.seconds - a.seconds)
  const lines = sorted
    .slice(0, limit)
    .map(({ file, seconds }) => `  ${seconds.toFixed(1).padStart(6)} s  ${file}`)
  return lines.length === 0 ? '' : ['slowest test files:', ...lines].join('\n')
}

/** Prints one line for each reason, with the number of tests and their first few files. */
export function formatSkips(skips: readonly Skip[], limit = 3): string {
  const lines = [...Map.groupBy(skips, ({ reason }) => reason)].map(([reason, group]) => {
    const files = [...new Set(group.map(({ file }) => basename(file)))]
    const more = files.length > limit ? ` and ${files.length - limit} more` : ''
    return `  ${String(group.length).padStart(4)}  ${reason} (${files.slice(0, limit).join(', ')}${more})`
  })
  return lines.length === 0 ? '' : ['skipped tests:', ...lines].join('\n')
}

/** Lists failures in chronological order, because an early failure often causes later ones. */
export function formatFailures(failures: readonly Failure[], limit = 8): string {
  if (failures.length === 0) return ''
  const sorted = failures.toSorted((a, b) => a.at - b.at)
  const lines = sorted.slice(0, limit).flatMap(({ name, message, at }) => [
    `  ${new Date(at).toISOString().slice(11, 19)} ${name}`,
    ...stripVTControlCharacters(message)
      .split('\n')
      .filter((line) => line.trim() !== '' && !/^\s+at /.test(line))
      .slice(0, 12)
      .map((line) => `      ${line.slice(0, 300)}`),
  ])
  const more = sorted.length > limit ? [`  and ${sorted.length - limit} more`] : []
  return ['failures, earliest first:', ...lines, ...more].join('\n')
}
