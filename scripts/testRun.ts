// One run of tests: its parts, its labs, and the report at its end.
import { mkdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { installMissing, labBasePackages, labPackages } from './debianPackages.ts'
import { ensureBuilt } from './ensureBuilt.ts'
import { makeBase, type RunningLab, startLab, whyNoLab } from './labControl.ts'
import { root } from './nodeVersion.mjs'
import { stopAll } from './processes.ts'
import { add, closingLine, type Failure, type FileTime, inOrder, none, slowest } from './reports.ts'
import { type Outcome, prepareSpecHosts, type SpecHosts } from './testRunners.ts'

/** What tests need to find their lab; or why there is none. */
export type LabEnvironment = Readonly<Record<string, string>>

export class TestRun {
  readonly #labs = new Set<RunningLab>()
  readonly #failures: Failure[] = []
  readonly #files: FileTime[] = []
  #total = none
  #lacking: string | null = null
  #noLab: string | null = null
  /** Gaps in what this run tests, for the summary. */
  readonly #warnings: string[] = []

  /** Empties test-results. Whatever ends this process takes its programs and labs along. */
  constructor() {
    process.on('exit', () => {
      stopAll()
      for (const each of this.#labs) each.down()
    })
    for (const [signal, code] of [
      ['SIGINT', 130],
      ['SIGTERM', 143],
      ['SIGHUP', 129],
    ] as const) {
      process.on(signal, () => process.exit(code))
    }
    rmSync(join(root, 'test-results'), { recursive: true, force: true })
    mkdirSync(join(root, 'test-results', 'reports'), { recursive: true })
  }

  /** Installs what labs and browsers need where that is allowed, and finds out whether a lab can run here. */
  async prepare({ debootstrap = false } = {}): Promise<void> {
    this.#lacking = await installMissing(debootstrap ? labBasePackages : labPackages)
    this.#noLab = await whyNoLab()
    if (this.#noLab !== null)
      this.#warnings.push(`Not tested on a real swarm: ${this.#noLab}${this.#missing()}`)
  }

  /** Obtains Electron. Call it after `prepare`. In CI, a run without Electron fails. */
  async specHosts(): Promise<SpecHosts> {
    const hosts = await prepareSpecHosts()
    if (!hosts.projects.includes('browser'))
      this.#warnings.push('The browser host was not tested: Chromium was not found. Set CHROMIUM_PATH.')
    if (hosts.noElectron !== null) {
      const warning = `The desktop app was not tested: ${hosts.noElectron}`
      this.#warnings.push(warning)
      if (process.env.CI) this.#take('electron', 0, failed(warning))
    }
    return hosts
  }

  /** Makes base systems for labs where they are missing. Tests that need one that cannot be made are skipped and say so. */
  async makeBases(suites: readonly string[]): Promise<void> {
    if (this.#noLab !== null) return
    for (const suite of suites) {
      await makeBase(suite).catch((error: unknown) => {
        process.stdout.write(`no base ${suite}: ${error instanceof Error ? error.message : String(error)}\n`)
      })
    }
  }

  /** A lab of its own for some tests. One that should stand and does not is a failure. */
  async lab(): Promise<LabEnvironment> {
    if (this.#noLab !== null) return { SWARMDECK_NO_LAB: this.#noLab }
    try {
      const lab = await startLab({ name: 'test', range: 0 })
      this.#labs.add(lab)
      return lab.env
    } catch (error) {
      this.#take('lab', 0, failed(messageOf(error)))
      return { SWARMDECK_NO_LAB: 'it did not come up' }
    }
  }

  /** Builds what is stale; the outcome of a failure, or null. */
  async build(): Promise<Outcome | null> {
    return await ensureBuilt().then(
      () => null,
      (error: unknown) => failed(messageOf(error)),
    )
  }

  /** Does the work of one part and reports it in a line; with its output where it failed. */
  async part(name: string, work: () => Promise<Outcome>): Promise<void> {
    const start = performance.now()
    const outcome = await work().catch((error: unknown) => failed(messageOf(error)))
    this.#take(name, performance.now() - start, outcome)
  }

  /** What a part that cannot run here counts as. */
  skipped(what: string, why: string): Outcome {
    process.stdout.write(`${what}: skipped, ${why}${this.#missing()}\n`)
    return { counts: { ...none, skipped: 1 }, output: '' }
  }

  /** Takes the labs down, and tells how the run went: the slowest files, what failed, and the counts in the last line. */
  end(): void {
    for (const each of this.#labs) each.down()
    this.#labs.clear()
    if (this.#warnings.length > 0) {
      const line = '!'.repeat(72)
      process.stdout.write(`\n${line}\n${this.#warnings.join('\n')}\n${line}\n`)
    }
    const told = [slowest(this.#files), inOrder(this.#failures), closingLine(this.#total)]
    process.stdout.write(`\n${told.filter((text) => text !== '').join('\n\n')}\n`)
    process.exitCode = this.#total.failed === 0 ? 0 : 1
  }

  #take(name: string, milliseconds: number, outcome: Outcome): void {
    const { counts, output, failures = [], files = [] } = outcome
    this.#total = add(this.#total, counts)
    this.#failures.push(...failures)
    this.#files.push(...files)
    const good = counts.failed === 0
    if (!good) process.stdout.write(`${output.trimEnd()}\n`)
    const seconds = (milliseconds / 1000).toFixed(1)
    process.stdout.write(
      `${good ? 'ok  ' : 'FAIL'} ${name.padEnd(9)} ${closingLine(counts)} in ${seconds} s\n`,
    )
  }

  #missing(): string {
    return this.#lacking === null ? '' : ` (${this.#lacking})`
  }
}

const failed = (output: string): Outcome => ({ counts: { ...none, failed: 1 }, output })
const messageOf = (error: unknown): string =>
  error instanceof Error ? (error.stack ?? error.message) : String(error)
