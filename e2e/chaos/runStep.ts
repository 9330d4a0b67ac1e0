// Runs one test step while clients keep writing data. Then reads the nodes' state and checks the invariants.
import { setTimeout as sleep } from 'node:timers/promises'
import { BackupLedger } from './backupLedger.ts'
import type { Destination } from './destination.ts'
import { runActionWithFailure } from './injectFailure.ts'
import {
  checkHostFolders,
  checkNewBackups,
  checkOldCopies,
  checkOutcome,
  checkPruning,
  checkRoute,
  checkWrites,
  type History,
  movedBySwarm,
  type Violation,
} from './invariants.ts'
import { type Lab, RECOVERY_TIMEOUT_MS } from './lab.ts'
import { findLeftovers, type Leftover, LeftoverTracker } from './leftovers.ts'
import { observe, prepareWorkloads, restartWorkload, type Snapshot } from './scenario.ts'
import type { Context, Step } from './step.ts'
import type { Outcome, Swarmdeck } from './swarmdeck.ts'
import { forWorkloads, mapWorkloads, type WorkloadName, workloadNames } from './workloads.ts'
import { Writer } from './writer.ts'

const CLEANUP_TIMEOUT_MS = 30_000

export interface StepReport {
  readonly outcome: Outcome
  readonly violations: readonly Violation[]
  readonly notes: readonly string[]
  readonly acknowledgedWrites: number
}

export class StepRunner {
  readonly #lab: Lab
  readonly #swarmdeck: Swarmdeck
  readonly #destination: Destination
  readonly #ledger: BackupLedger
  readonly #leftovers = new LeftoverTracker()
  readonly #displaced = new Set<WorkloadName>()
  /**
   * The state after the previous step. Each step is compared with this state instead of the initial state, so a
   * lost write is not reported again in later steps.
   */
  #snapshots: Readonly<Record<WorkloadName, Snapshot>>

  constructor(
    lab: Lab,
    swarmdeck: Swarmdeck,
    destination: Destination,
    snapshots: Readonly<Record<WorkloadName, Snapshot>>,
  ) {
    this.#lab = lab
    this.#swarmdeck = swarmdeck
    this.#destination = destination
    this.#ledger = new BackupLedger(lab, swarmdeck, destination)
    this.#snapshots = snapshots
  }

  context({ id: stepId, failure }: Step): Context {
    const tasks = mapWorkloads((workload) => this.#snapshots[workload].task)
    return {
      lab: this.#lab,
      swarmdeck: this.#swarmdeck,
      destination: this.#destination,
      tasks,
      backups: this.#ledger.backups,
      displaced: this.#displaced,
      stepId,
      hasFailure: failure !== null,
    }
  }

  /** If this method throws, the background writers keep running, so the caller must end the test. */
  async run(step: Step): Promise<StepReport> {
    const lab = this.#lab
    const start = await prepareWorkloads(lab, this.#snapshots)
    const context = this.context(step)

    const writers = mapWorkloads((workload) => new Writer(lab, workload, step.id))
    const violations = await this.#waitForServices(writers)
    const earlyWrites = mapWorkloads((workload) => writers[workload].acknowledged.length)
    const foldersBefore = await lab.readCopies('bind')
    const { result, killedNode, leftStopped } = await runActionWithFailure(step, context)
    violations.push(...leftStopped)
    await lab.waitForNodes()
    await this.#swarmdeck.waitForNodes()
    violations.push(...toFalseSuccessViolations(await result.finish?.()))
    for (const detail of (await result.findHarm?.()) ?? [])
      violations.push({ invariant: 'rules-do-no-harm', detail })
    violations.push(...(await this.#waitForServices(writers)))
    await forWorkloads((workload) => writers[workload].stop())

    const { outcome, backup, restored = [], lostNode, deletedWrites = [] } = result
    const end = await forWorkloads((workload) => observe(lab, workload))
    this.#snapshots = end
    const histories = await forWorkloads(async (workload): Promise<History> => {
      const { acknowledged } = writers[workload]
      const early = acknowledged.slice(0, earlyWrites[workload]).map(({ id }) => id)
      const history = {
        workload,
        taskBefore: start[workload].task,
        taskAfter: end[workload].task,
        before: new Set([...start[workload].writes, ...early].filter((id) => !deletedWrites.includes(id))),
        during: acknowledged.slice(early.length),
        after: end[workload].writes,
      }
      // After a lost node is restored, its workloads must have their data again, even if Swarm moved them first.
      if (!movedBySwarm(history, outcome.status === 'succeeded' ? killedNode : (killedNode ?? lostNode)))
        return { ...history, anywhere: null }
      this.#displaced.add(workload)
      const copies = await lab.readCopies(workload)
      return { ...history, anywhere: new Set(copies.flatMap(({ writes }) => Array.from(writes))) }
    })
    violations.push(...checkHostFolders(histories.bind, foldersBefore, await lab.readCopies('bind')))

    violations.push(...(await this.#ledger.refresh(backup?.owner ?? null)))
    const { backups } = this.#ledger
    const added = backups.filter(({ path }) => !context.backups.some((known) => known.path === path))
    for (const history of Object.values(histories)) {
      const restoredWrites = restored.find(({ workload }) => workload === history.workload)?.writes ?? null
      violations.push(...checkWrites(history, outcome, restoredWrites))
      violations.push(...checkNewBackups(history, added, backup, outcome))
      if (!this.#displaced.has(history.workload)) violations.push(...checkOldCopies(history, added, backup))
    }
    violations.push(...checkPruning(context.backups, backups, backup))
    const moved = Object.values(histories).filter(({ anywhere }) => anywhere !== null)
    violations.push(
      ...checkOutcome(outcome, step.failure !== null),
      ...checkRoute(outcome, result.directBytes),
    )
    if (outcome.status === 'succeeded')
      violations.push(...toFalseSuccessViolations(await result.verify?.(this.context(step))))

    const notes = moved.map(
      ({ workload, taskAfter }) => `Swarm moved ${workload} away from its data; it runs on ${taskAfter.node}`,
    )
    if (result.directBytes !== undefined) notes.push(`${result.directBytes} bytes went from node to node`)
    const leftovers = await this.#waitForCleanup(step.failure !== null || lostNode !== undefined)
    violations.push(...this.#leftovers.report(leftovers, Date.now()))
    notes.push(...leftovers.map(({ name }) => `Not removed yet: ${name}`))
    const acknowledgedWrites = Object.values(writers).flatMap((writer) => writer.acknowledged).length
    return { outcome, violations, notes, acknowledgedWrites }
  }

  /** Returns the leftovers that remain. */
  async #waitForCleanup(hadFailure: boolean): Promise<Leftover[]> {
    const deadline = Date.now() + CLEANUP_TIMEOUT_MS
    while (true) {
      const leftovers = await findLeftovers(this.#lab)
      const now = Date.now()
      if (hadFailure) this.#leftovers.allow(leftovers, now)
      if (now > deadline || this.#leftovers.findOverdue(leftovers, now).length === 0) return leftovers
      await sleep(1000)
    }
  }

  /**
   * Waits until each service accepts writes. If a service times out, reports a violation and restarts the service
   * so that its data can be checked.
   */
  async #waitForServices(writers: Readonly<Record<WorkloadName, Writer>>): Promise<Violation[]> {
    const found = await Promise.all(
      workloadNames.map(async (workload): Promise<Violation[]> => {
        if (await writers[workload].waitUntilWritable(RECOVERY_TIMEOUT_MS)) return []
        const state = await restartWorkload(this.#lab, workload)
        const detail = `${workload} accepted no write for ${RECOVERY_TIMEOUT_MS / 1000} s: ${state}`
        if (!(await writers[workload].waitUntilWritable(RECOVERY_TIMEOUT_MS)))
          throw new Error(`${detail}. Restarting it did not help.`)
        return [{ invariant: 'services-run', detail }]
      }),
    )
    return found.flat()
  }
}

const toFalseSuccessViolations = (claims: readonly string[] = []): Violation[] =>
  claims.map((detail) => ({ invariant: 'success-is-true', detail }))
