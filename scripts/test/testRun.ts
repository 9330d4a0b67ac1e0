// Holds the resources that the tests of one run share: system packages, the build, Electron and the root file
// systems of the test nodes. Each resource is prepared once, when a test first needs it.
import { mkdirSync, rmSync } from 'node:fs'
import { constants } from 'node:os'
import { join } from 'node:path'
import type { LabSystem } from '../../e2e/lab/freshLab.ts'
import { installMissing, labPackages, type RequiredPackages } from '../lab/debianPackages.ts'
import { ensureBuilt } from '../ensureBuilt.ts'
import { makeBase, type RunningLab, startLab, whyNoLab } from '../lab/labControl.ts'
import { root } from '../nodeVersion.mjs'
import { stopAll } from '../processes.ts'
import { TestResults } from './testResults.ts'
import { failure, type Outcome, prepareSpecHosts } from './testRunners.ts'

/**
 * Environment variables that tell tests how to reach their test swarm. If no swarm can be started,
 * `SWARMDECK_NO_LAB` holds the reason.
 */
export type LabEnvironment = Readonly<Record<string, string>>

export class TestRun {
  readonly #labs = new Set<RunningLab>()
  readonly #packages: RequiredPackages
  readonly #results: TestResults

  /** Empties the test-results folder. Stops all child processes and test swarms when this process exits. */
  constructor({ packages = labPackages, strict }: { packages?: RequiredPackages; strict?: true } = {}) {
    this.#packages = packages
    this.#results = new TestResults(strict)
    process.on('exit', () => {
      stopAll()
      for (const lab of this.#labs) lab.down()
    })
    for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const)
      process.on(signal, () => process.exit(128 + constants.signals[signal]))
    rmSync(join(root, 'test-results'), { recursive: true, force: true })
    mkdirSync(join(root, 'test-results', 'reports'), { recursive: true })
  }

  readonly installPackages = once(() => installMissing(this.#packages))

  readonly build = once(ensureBuilt)

  readonly specHosts = once(async () => {
    await this.installPackages()
    const hosts = await prepareSpecHosts()
    if (!hosts.projects.includes('browser')) this.#results.recordMissing('Chromium', 'set CHROMIUM_PATH')
    if (hosts.noElectron !== null) this.#results.recordMissing('Electron', hosts.noElectron)
    return hosts
  })

  readonly #whyNoLab = once(async () => {
    const missing = await this.installPackages()
    const reason = await whyNoLab()
    if (reason !== null)
      this.#results.recordMissing('lab', missing === null ? reason : `${reason} (${missing})`)
    return reason
  })

  async makeBases(systems: readonly string[]): Promise<void> {
    if ((await this.#whyNoLab()) === null) await Promise.all(systems.map(makeBase))
  }

  /** Returns the environment variables that let a test start a separate swarm with `freshLab`. */
  async allowOwnLabs(): Promise<LabEnvironment> {
    const reason = await this.#whyNoLab()
    return reason === null ? { SWARMDECK_OWN_LABS: '1' } : { SWARMDECK_NO_LAB: reason }
  }

  /** Runs `work` on a new three-node swarm, and removes the swarm afterward. */
  async withLab<T>(work: (env: LabEnvironment) => Promise<T>, systems?: readonly LabSystem[]): Promise<T> {
    const reason = await this.#whyNoLab()
    if (reason !== null) return await work({ SWARMDECK_NO_LAB: reason })
    const lab = await startLab({ name: 'test', range: 0, systems })
    this.#labs.add(lab)
    try {
      return await work(lab.env)
    } finally {
      lab.down()
      this.#labs.delete(lab)
    }
  }

  /** Runs one group of tests and prints its result. If `work` throws, the group fails and the run continues. */
  async part(name: string, work: () => Promise<Outcome>): Promise<void> {
    const start = performance.now()
    const outcome = await work().catch((error: unknown) => failure(String(error)))
    this.#results.record(name, outcome, (performance.now() - start) / 1000)
  }

  end(note?: string): void {
    process.exitCode = this.#results.finish(note)
  }
}

function once<T>(create: () => Promise<T>): () => Promise<T> {
  let result: Promise<T> | undefined
  return () => (result ??= create())
}
