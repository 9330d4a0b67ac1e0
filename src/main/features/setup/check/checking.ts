// Checks each server in parallel, then runs the cross-server checks. Results are held only in memory.
import { AppError } from '../../../../shared/errors.ts'
import type { Finding, MachineCheck, ReachProbe } from '../../../../shared/model/setup.ts'
import { toAppError } from '../../../core/docker/toAppError.ts'
import { Slots } from '../../../core/jobs/slots.ts'
import { reachFindings } from '../reachFindings.ts'
import { memberCheck } from './members.ts'
import { SideBySide, type SideBySideParts } from './sideBySide.ts'

const atOnce = 16

export interface CheckingParts extends SideBySideParts {
  /** Forces a new login the next time the server is used. */
  readonly loginAnew: (machineId: string) => void
}

export class Checking {
  readonly #parts: CheckingParts
  readonly #sideBySide: SideBySide
  readonly #found = new Map<string, MachineCheck>()
  readonly #jobs = new Map<string, AbortController>()
  readonly #slots = new Slots(atOnce)

  constructor(parts: CheckingParts) {
    this.#parts = parts
    this.#sideBySide = new SideBySide(parts)
  }

  get busy(): boolean {
    return this.#jobs.size > 0 || this.#sideBySide.busy
  }

  get reach(): readonly ReachProbe[] {
    return this.#sideBySide.reach
  }

  get isAlone(): boolean {
    return this.#sideBySide.isAlone
  }

  get nodeAddresses(): readonly string[] {
    return this.#sideBySide.nodeAddresses
  }

  /** Results without the cross-server findings. Roles and addresses are recommended from these alone. */
  get own(): MachineCheck[] {
    return [...this.#found.values()]
  }

  /** Results including the cross-server findings, followed by the existing nodes so that their names are known. */
  checks(machineIds: readonly string[]): MachineCheck[] {
    const members = this.#sideBySide.members.map(memberCheck)
    const names = new Map(
      [...this.own, ...members].map(({ machineId, facts }) => [machineId, facts?.hostname]),
    )
    const reached = reachFindings(machineIds, this.reach, (id) => names.get(id) ?? id)
    const own = machineIds.flatMap((id): MachineCheck[] => {
      const check = this.#found.get(id)
      if (check?.state !== 'done') return check === undefined ? [] : [check]
      const reach = reached.get(id)
      const instead = [...this.#sideBySide.findings(id), ...(reach === undefined ? [] : [reach])]
      const kept = check.findings.filter(({ about }) => !instead.some((each) => each.about === about))
      return [{ ...check, findings: [...kept, ...instead] }]
    })
    return [...own, ...members]
  }

  /**
   * Checks the given servers (all if undefined), then runs the cross-server checks. An empty list runs only
   * the cross-server checks. Throws `input.invalid` for an unknown server.
   */
  check(machineIds: readonly string[] | undefined): void {
    const all = this.#parts.scene().machineIds
    const strange = machineIds?.findIndex((id) => !all.includes(id)) ?? -1
    if (strange >= 0) {
      throw new AppError('input.invalid', 'That server is not part of this setup.', {
        field: `machineIds.${strange}`,
      })
    }
    this.#sideBySide.end(() => true)
    for (const id of machineIds ?? all) void this.#look(id)
    if (this.#jobs.size === 0) void this.#sideBySide.begin(this.own)
    this.#parts.onChange()
  }

  /** Cancels running checks and discards their partial results. */
  stop(): void {
    this.#sideBySide.end()
    for (const job of this.#jobs.values()) job.abort(stopped())
    this.#jobs.clear()
    for (const { machineId, state } of this.own) if (state !== 'done') this.#found.delete(machineId)
    this.#parts.onChange()
  }

  /** Discards the results for servers that were removed or whose connection settings changed. */
  forget(isStale: (machineId: string) => boolean): void {
    const stale = this.own.filter(({ machineId }) => isStale(machineId))
    if (stale.length === 0) return
    for (const { machineId } of stale) {
      this.#jobs.get(machineId)?.abort(stopped())
      this.#jobs.delete(machineId)
      this.#found.delete(machineId)
    }
    this.#sideBySide.end(isStale)
    if (this.#jobs.size === 0) this.#sideBySide.reconsider(this.own)
  }

  /** Call after roles or addresses change, because they determine which ports are probed. */
  reconsider(): void {
    if (this.#jobs.size === 0) this.#sideBySide.reconsider(this.own)
  }

  async #look(machineId: string): Promise<void> {
    this.#jobs.get(machineId)?.abort(stopped())
    const job = new AbortController()
    this.#jobs.set(machineId, job)
    const before = this.#found.get(machineId)?.facts ?? null
    const step = 'Queued'
    let shown: MachineCheck = { machineId, state: 'waiting', step, at: null, facts: before, findings: [] }
    const show = (check: Partial<MachineCheck>): void => {
      if (job.signal.aborted) return
      shown = { ...shown, ...check }
      this.#found.set(machineId, shown)
      this.#parts.onChange()
    }
    show({})
    let release = (): void => {}
    try {
      release = await this.#slots.take(job.signal)
      show({ state: 'checking', step: 'Logging in' })
      // The user may have been added to the docker or sudo group since. That takes effect only on a new login.
      if (before?.docker.permitted === false || before?.root === 'none') this.#parts.loginAnew(machineId)
      const host = this.#parts.host(machineId)
      const onStep = (step: string): void => show({ step })
      const { facts, findings } = await this.#parts.probes.machine({ machineId, host, onStep }, job.signal)
      show({ state: 'done', step: '', at: now(), facts, findings: [...findings] })
    } catch (error) {
      show({ state: 'done', step: '', at: now(), facts: null, findings: [failed(error)] })
    } finally {
      release()
      if (this.#jobs.get(machineId) === job) {
        this.#jobs.delete(machineId)
        if (this.#jobs.size === 0) void this.#sideBySide.begin(this.own)
      }
    }
  }
}

const now = (): string => new Date().toISOString()
const stopped = (): AppError => new AppError('cancelled', 'The check was stopped.')

function failed(error: unknown): Finding {
  const said = toAppError(error, 'The check')
  const text = said.message.replace(/\.$/, '')
  return { about: 'ssh', severity: 'blocking', text, reason: said.hint, remedies: [], error: said.toData() }
}
