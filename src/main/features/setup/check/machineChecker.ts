// Checks all servers in parallel, then runs the checks that compare servers. The results are not saved.
import { AppError } from '#shared/errors.ts'
import type { MachineFinding, MachineCheck, ReachProbe } from '#shared/model/setup/setup.ts'
import { toAppError } from '#core/docker/toAppError.ts'
import { Semaphore } from '#core/jobs/semaphore.ts'
import { connectivityFindings } from '../connectivityFindings.ts'
import { toMemberCheck } from './existingSwarm.ts'
import { MultiServerChecker, type CrossCheckerDeps } from './multiServerChecker.ts'

const MAX_CONCURRENT_CHECKS = 16

export interface MachineCheckerDeps extends CrossCheckerDeps {
  /** Forces a new connection the next time the server is used. */
  readonly resetConnection: (machineId: string) => void
}

export class MachineChecker {
  readonly #deps: MachineCheckerDeps
  readonly #crossChecker: MultiServerChecker
  readonly #results = new Map<string, MachineCheck>()
  readonly #jobs = new Map<string, AbortController>()
  readonly #slots = new Semaphore(MAX_CONCURRENT_CHECKS)

  constructor(deps: MachineCheckerDeps) {
    this.#deps = deps
    this.#crossChecker = new MultiServerChecker(deps)
  }

  get busy(): boolean {
    return this.#jobs.size > 0 || this.#crossChecker.busy
  }

  get reach(): readonly ReachProbe[] {
    return this.#crossChecker.reach
  }

  get isAlone(): boolean {
    return this.#crossChecker.isAlone
  }

  get nodeAddresses(): readonly string[] {
    return this.#crossChecker.nodeAddresses
  }

  /**
   * The results of checking each server individually. Role and address recommendations use only these
   * results.
   */
  get localChecks(): MachineCheck[] {
    return [...this.#results.values()]
  }

  /**
   * Returns each server's results, including problems found by comparing servers. The swarm's existing nodes
   * are appended to the list, so that callers can look up their names.
   */
  checks(machineIds: readonly string[]): MachineCheck[] {
    const members = this.#crossChecker.members.map(toMemberCheck)
    const reachByMachine = connectivityFindings(machineIds, this.reach, (id) => this.#crossChecker.nameOf(id))
    const draftChecks = machineIds.flatMap((id): MachineCheck[] => {
      const check = this.#results.get(id)
      if (check?.state !== 'done') return check === undefined ? [] : [check]
      const reach = reachByMachine.get(id)
      const overrides = [...this.#crossChecker.findings(id), ...(reach === undefined ? [] : [reach])]
      const localFindings = check.findings.filter(
        ({ about }) => !overrides.some((each) => each.about === about),
      )
      return [{ ...check, findings: [...localFindings, ...overrides] }]
    })
    return [...draftChecks, ...members]
  }

  /**
   * Checks the given servers, or all servers if `machineIds` is undefined, and then compares the servers with
   * each other. Pass an empty list to run only the comparison. Throws AppError `input.invalid`
   * for an unknown server.
   */
  check(machineIds: readonly string[] | undefined): void {
    const all = this.#deps.context().machineIds
    const unknownIndex = machineIds?.findIndex((id) => !all.includes(id)) ?? -1
    if (unknownIndex >= 0) {
      throw new AppError('input.invalid', 'That server is not part of this setup.', {
        field: `machineIds.${unknownIndex}`,
      })
    }
    this.#crossChecker.stop(() => true)
    for (const id of machineIds ?? all) void this.#checkMachine(id)
    if (this.#jobs.size === 0) void this.#crossChecker.start(this.localChecks)
    this.#deps.onChange()
  }

  /** Cancels running checks and discards their partial results. */
  stop(): void {
    this.#crossChecker.stop()
    for (const job of this.#jobs.values()) job.abort(stoppedError())
    this.#jobs.clear()
    for (const { machineId, state } of this.localChecks) if (state !== 'done') this.#results.delete(machineId)
    this.#deps.onChange()
  }

  /** Discards the results for servers that were removed or whose connection settings changed. */
  invalidate(isStale: (machineId: string) => boolean): void {
    const stale = this.localChecks.filter(({ machineId }) => isStale(machineId))
    if (stale.length === 0) return
    for (const { machineId } of stale) {
      this.#jobs.get(machineId)?.abort(stoppedError())
      this.#jobs.delete(machineId)
      this.#results.delete(machineId)
    }
    this.#crossChecker.stop(isStale)
    if (this.#jobs.size === 0) this.#crossChecker.refresh(this.localChecks)
  }

  /** Call after roles or addresses change, because they determine which ports are probed. */
  refresh(): void {
    if (this.#jobs.size === 0) this.#crossChecker.refresh(this.localChecks)
  }

  async #checkMachine(machineId: string): Promise<void> {
    this.#jobs.get(machineId)?.abort(stoppedError())
    const job = new AbortController()
    this.#jobs.set(machineId, job)
    // Even after the user fixes these problems on the server, sshd refuses commands on the existing connection.
    const wasRefused = (this.#results.get(machineId)?.findings ?? []).some(
      ({ error }) => error?.code === 'ssh.passwordExpired' || error?.code === 'ssh.wrongUser',
    )
    const previousFacts = this.#results.get(machineId)?.facts ?? null
    const step = 'Queued'
    let current: MachineCheck = {
      machineId,
      state: 'waiting',
      step,
      at: null,
      facts: previousFacts,
      findings: [],
    }
    const update = (check: Partial<MachineCheck>): void => {
      if (job.signal.aborted) return
      current = { ...current, ...check }
      this.#results.set(machineId, current)
      this.#deps.onChange()
    }
    update({})
    let release = (): void => {}
    let unsubscribe: (() => void) | undefined
    try {
      release = await this.#slots.acquire(job.signal)
      update({ state: 'checking', step: 'Logging in' })
      // Log in again, in case the user was added to the docker or sudo group since the last check.
      if (wasRefused || previousFacts?.docker.permitted === false || previousFacts?.root === 'none')
        this.#deps.resetConnection(machineId)
      const host = this.#deps.host(machineId)
      const onStep = (step: string): void => update({ step })
      host.retryNow?.()
      unsubscribe = host.onLoginStep?.((text, wait) => onStep(wait ? text : 'Logging in'))
      const { facts, findings } = await this.#deps.probes.machine({ machineId, host, onStep }, job.signal)
      update({ state: 'done', step: '', at: now(), facts, findings: [...findings] })
    } catch (error) {
      update({ state: 'done', step: '', at: now(), facts: null, findings: [toFailureFinding(error)] })
    } finally {
      unsubscribe?.()
      release()
      if (this.#jobs.get(machineId) === job) {
        this.#jobs.delete(machineId)
        if (this.#jobs.size === 0) void this.#crossChecker.start(this.localChecks)
      }
    }
  }
}

const now = (): string => new Date().toISOString()
const stoppedError = (): AppError => new AppError('cancelled', 'The check was stopped.')

function toFailureFinding(error: unknown): MachineFinding {
  const appError = toAppError(error, 'The check')
  const text = appError.message.replace(/\.$/, '')
  return {
    about: 'ssh',
    severity: 'blocking',
    text,
    reason: appError.hint,
    remedies: [],
    error: appError.toData(),
  }
}
