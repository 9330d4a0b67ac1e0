// Runs Vitest, Playwright and the static checks, and counts their results.
import { join } from 'node:path'
import { findChromium } from '../../e2e/chromium.ts'
import { obtainRuntime } from '../../e2e/electron/runtime.ts'
import { describeBlockedSandbox, isSandboxBlocked } from '../../src/cli/launchProblems.ts'
import { errorMessage } from '#shared/util/errorMessage.ts'
import { isLinux } from '#testing/platform/needs.ts'
import { root } from '../nodeVersion.mjs'
import { type ProcessResult, run } from '../processes.ts'
import { PROGRESS_LINE } from './progressReporter.ts'
import { type Counts, type Failure, type FileTime, type Skip, zeroCounts, readReport } from './testReports.ts'

const reports = join(root, 'test-results', 'reports')
const modules = join(root, 'node_modules')
/** Each test job starts a new Node.js process, so a shared compile cache saves CPU time on every job. */
const sharedEnv = { FORCE_COLOR: '0', NODE_COMPILE_CACHE: join(modules, '.cache', 'swarmdeck', 'node') }

export interface Outcome {
  readonly counts: Counts
  readonly output: string
  readonly failures?: readonly Failure[]
  readonly files?: readonly FileTime[]
  readonly skips?: readonly Skip[]
  /**
   * True for a type, lint or format check. A run that consists only of these checks has not run any tests.
   */
  readonly isStaticCheck?: boolean
}

export const failure = (output: string): Outcome => ({ counts: { ...zeroCounts, failed: 1 }, output })
export const skipped: Outcome = { counts: { ...zeroCounts, skipped: 1 }, output: '' }

/**
 * Fails if no tests were selected. This check is skipped with `--grep`, because the pattern may match tests
 * in another part of the suite.
 */
export function requireTests(outcome: Outcome, { grep }: RunnerOptions): Outcome {
  const isEmpty = Object.values(outcome.counts).every((count) => count === 0)
  return isEmpty && grep === undefined
    ? failure(`${outcome.output}\nNo test matches the selection.`)
    : outcome
}

export const failIfSkipped = (outcome: Outcome): Outcome =>
  outcome.counts.passed + outcome.counts.failed === 0
    ? { ...outcome, ...failure(`${outcome.output}\nThis job is required, but all its tests were skipped.`) }
    : outcome

interface RunnerOptions {
  /** Extra environment variables. */
  readonly env?: Readonly<Record<string, string>>
  /** Defaults to all files in the project. */
  readonly files?: readonly string[]
  /** Runs only the tests with this tag, such as `core`. */
  readonly tag?: string
  /** Runs only the tests whose name matches this regular expression. */
  readonly grep?: string | undefined
  /** Prints the output live, in addition to capturing it. */
  readonly show?: boolean
  /** Receives Vitest's progress, such as `3 of 20 files`. */
  readonly onProgress?: (text: string) => void
}

/** Runs a static check, which counts as one passed or failed test. */
export async function check(program: string, ...args: string[]): Promise<Outcome> {
  const { code, output } = await node([join(modules, program), ...args], {})
  const passed = code === 0 ? 1 : 0
  return { counts: { passed, failed: 1 - passed, skipped: 0 }, output, isStaticCheck: true }
}

/** Runs projects from vitest.config.ts. `name` is the report's file name. */
export async function vitest(
  name: string,
  projects: readonly string[],
  options: RunnerOptions,
): Promise<Outcome> {
  const report = join(reports, `${name}.json`)
  const { code, output } = await node(
    [
      join(modules, 'vitest/vitest.mjs'),
      'run',
      '--passWithNoTests',
      '--reporter=default',
      '--reporter=json',
      ...(options.onProgress === undefined ? [] : ['--reporter=./scripts/test/progressReporter.ts']),
      `--outputFile.json=${report}`,
      ...projects.flatMap((each) => ['--project', each]),
      ...(options.tag === undefined ? [] : [`--tagsFilter=${options.tag}`]),
      ...(options.grep === undefined ? [] : ['-t', options.grep]),
      ...(options.files ?? []),
    ],
    // Vitest ignores FORCE_COLOR=0, so NO_COLOR is needed to turn off colors.
    { ...options, env: { NO_COLOR: '1', ...options.env } },
  )
  const results = readReport(report, code)
  // Vitest reports filtered-out tests as skipped. Do not count them.
  const isFiltered = options.tag !== undefined || options.grep !== undefined
  const withoutSkips = isFiltered && { counts: { ...results.counts, skipped: 0 }, skips: [] }
  return requireTests({ output: output.replaceAll(PROGRESS_LINE, ''), ...results, ...withoutSkips }, options)
}

/** The environments (Electron, Chromium) in which Playwright tests can run on this computer. */
export interface SpecHosts {
  /** Projects of playwright.config.ts. */
  readonly projects: readonly ('electron' | 'browser')[]
  readonly env: Readonly<Record<string, string>>
  /** Why Electron is unavailable, or null. */
  readonly noElectron: string | null
}

/** Obtains Electron once, so that Playwright's workers do not each try to download it. */
export async function prepareSpecHosts(): Promise<SpecHosts> {
  const browser = findChromium() === null ? [] : (['browser'] as const)
  try {
    const { distDir, executable, version } = await obtainRuntime()
    if (isLinux && isSandboxBlocked(executable, '/')) throw new Error(describeBlockedSandbox(executable))
    process.stdout.write(`Specs run in Electron ${version}\n`)
    return {
      projects: ['electron', ...browser],
      env: { ELECTRON_OVERRIDE_DIST_PATH: distDir },
      noElectron: null,
    }
  } catch (error) {
    const noElectron = errorMessage(error)
    return { projects: browser, env: { SWARMDECK_NO_ELECTRON: '1' }, noElectron }
  }
}

/** Runs the end-to-end tests. `name` is the report's file name. */
export async function playwright(
  name: string,
  hosts: SpecHosts,
  options: RunnerOptions & {
    /** How many specs run at once. */
    readonly workers?: number
    /** `lab` runs only the tests tagged `@lab`. `demo` runs all other tests. */
    readonly engine?: 'lab' | 'demo'
  },
): Promise<Outcome> {
  if (hosts.projects.length === 0) return skipped
  const report = join(reports, `${name}.json`)
  const { tag, engine, grep = '' } = options
  const { code, output } = await node(
    [
      join(modules, '@playwright/test/cli.js'),
      'test',
      ...hosts.projects.map((project) => `--project=${project}`),
      `--output=test-results/${name}`,
      '--pass-with-no-tests',
      ...(options.workers === undefined ? [] : [`--workers=${options.workers}`]),
      ...(engine === undefined ? [] : ['--grep-invert', engine === 'demo' ? '@lab' : '^(?!.*@lab)']),
      // Playwright matches the pattern against the title followed by the tags.
      '--grep',
      tag === undefined ? grep : `${grep}.*@${tag}\\b`,
      ...(options.files ?? []),
    ],
    { ...options, env: { ...hosts.env, ...options.env, SWARMDECK_REPORT: report } },
  )
  return requireTests({ output, ...readReport(report, code) }, options)
}

const node = (
  args: readonly string[],
  { env, show = false, onProgress }: RunnerOptions,
): Promise<ProcessResult> =>
  run(process.execPath, args, {
    cwd: root,
    env: { ...process.env, ...sharedEnv, ...env },
    show,
    onOutput: (text) => {
      for (const [, progress = ''] of text.matchAll(PROGRESS_LINE)) onProgress?.(progress)
    },
  })
