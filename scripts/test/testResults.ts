// Collects and prints the results of a test run, and decides whether it passed.
import {
  addCounts,
  formatSummary,
  formatFailures,
  formatSkips,
  zeroCounts,
  formatSlowestFiles,
} from './testReports.ts'
import { failure, type Outcome } from './testRunners.ts'

export class TestResults {
  readonly #parts: Array<Outcome & { readonly name: string }> = []
  readonly #warnings: string[] = []
  readonly #strict: boolean
  readonly #print: (text: string) => void

  /** @param strict if true, the run fails when the test swarm (lab), Chromium or Electron is unavailable */
  constructor(strict = Boolean(process.env.CI), print: (text: string) => void = console.log) {
    this.#strict = strict
    this.#print = print
  }

  record(name: string, outcome: Outcome, seconds = 0): void {
    const { counts, output } = outcome
    this.#parts.push({ ...outcome, name })
    if (counts.failed > 0) this.#print(output.trimEnd())
    const status = counts.failed > 0 ? 'FAIL' : counts.passed > 0 ? 'ok  ' : 'skip'
    this.#print(`${status} ${name.padEnd(9)} ${formatSummary(counts)} in ${seconds.toFixed(1)} s`)
  }

  recordMissing(tool: 'lab' | 'Chromium' | 'Electron', reason: string): void {
    const name = tool === 'lab' ? 'lab (a real swarm on this computer)' : tool
    const warning = `No ${name}, so the tests that need it did not run: ${reason}`
    this.#warnings.push(warning)
    if (this.#strict) this.record(tool, failure(warning))
  }

  /** Prints the summary, which includes `note`, and returns the exit code. */
  finish(note = ''): number {
    const tests = this.#parts.filter(({ isStaticCheck }) => !isStaticCheck)
    const hasOnlyChecks = tests.length === 0 && this.#parts.length > 0
    if (!hasOnlyChecks && tests.every(({ counts }) => counts.passed + counts.failed === 0))
      this.record('selection', failure('No test ran: the selection is empty, or every test was skipped.'))

    const total = this.#parts.map(({ counts }) => counts).reduce(addCounts, zeroCounts)
    const rule = '!'.repeat(72)
    const sections = [
      formatSlowestFiles(this.#parts.flatMap(({ files = [] }) => files)),
      formatSkips(this.#parts.flatMap(({ skips = [] }) => skips)),
      note,
      this.#warnings.length === 0 ? '' : [rule, ...this.#warnings, rule].join('\n'),
      formatFailures(this.#parts.flatMap(({ failures = [] }) => failures)),
      this.#parts.flatMap(({ name, counts }) => (counts.failed > 0 ? [`failed: ${name}`] : [])).join('\n'),
      formatSummary(total),
    ]
    this.#print(`\n${sections.filter((text) => text !== '').join('\n\n')}`)
    return total.failed === 0 ? 0 : 1
  }
}
