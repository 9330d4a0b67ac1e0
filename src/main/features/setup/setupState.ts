// Reads and writes the stored document of one setup, and tracks whether the setup is running.
import { AppError } from '#shared/errors.ts'
import { machineEndpoint, type Setup, type SetupMachine } from '#shared/model/setup/setup.ts'
import { hasInstanceExited } from '#core/store/processInstance.ts'
import { secretsOf } from './draftSecrets.ts'
import type { MachineRoute } from './serverConnections.ts'
import type { SetupDocument } from './setupDocument.ts'
import type { SetupDeps } from './setupDeps.ts'

export class SetupState {
  readonly id: string
  /** True only if this process is running the setup. Use `stateOf` to include other processes. */
  isRunning = false
  isClosed = false
  readonly #deps: SetupDeps
  readonly #listeners = new Set<() => void>()

  constructor(deps: SetupDeps, id: string) {
    this.id = id
    this.#deps = deps
  }

  get document(): SetupDocument {
    return this.#deps.table.read(this.id)
  }

  write(patch: Partial<SetupDocument>): void {
    if (!this.isClosed) this.#deps.table.change(this.id, patch)
  }

  onChange(listener: () => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  notify(): void {
    for (const listener of this.#listeners) listener()
  }

  stateOf({ ended, operation }: SetupDocument): Setup['state'] {
    if (this.isRunning) return 'running'
    const { processId } = this.#deps
    const isInOtherProcess =
      operation !== null && operation.program !== processId && !hasInstanceExited(operation, processId)
    return ended === 'stopped' && isInOtherProcess ? 'running' : (ended ?? 'draft')
  }

  /** Throws AppError `setup.running` if this process or another Swarmdeck process is running the setup. */
  assertNotRunning(): void {
    if (this.stateOf(this.document) !== 'running') return
    const { name } = this.document.choices
    throw new AppError(
      'setup.running',
      `${name} is being set up${this.isRunning ? '' : ' by another Swarmdeck instance on this computer'}.`,
    )
  }

  machine(machineId: string): SetupMachine {
    const machine = this.document.choices.machines.find(({ id }) => id === machineId)
    if (machine !== undefined) return machine
    throw new AppError('input.invalid', 'That server is not part of this setup.', { field: 'machineId' })
  }

  routeTo(machineId: string): MachineRoute {
    const machine = this.machine(machineId)
    const endpoint = machineEndpoint(machine, this.document.choices.shared)
    return { endpoint, secrets: secretsOf(this.#deps.secrets, this.id, machine, endpoint) }
  }

  takenNames(): string[] {
    const { connectionId, spec, choices } = this.document
    const first = choices.machines.find(({ id }) => id === spec?.first) ?? choices.machines[0]
    const setupConnectionId =
      connectionId ??
      (first === undefined ? null : this.#deps.clusters.savedAs(this.routeTo(first.id).endpoint))
    return this.#deps.clusters.all().flatMap(({ id, name }) => (id === setupConnectionId ? [] : [name]))
  }
}

/**
 * Removes servers from the setup's stored progress. If a removed server created the swarm, that swarm is
 * abandoned, and the next run creates a new swarm on another manager.
 */
export function withoutMachines(
  isRemoved: (machineId: string) => boolean,
  { spec, attemptedIds }: Pick<SetupDocument, 'spec' | 'attemptedIds'>,
): Pick<SetupDocument, 'spec' | 'attemptedIds'> {
  if (spec === null) return { spec, attemptedIds }
  const nodeIds = Object.fromEntries(Object.entries(spec.nodeIds).filter(([id]) => !isRemoved(id)))
  const isAbandoned = spec.first !== null && isRemoved(spec.first)
  const rest = { ...spec, machines: spec.machines.filter(({ id }) => !isRemoved(id)), nodeIds }
  return {
    spec: isAbandoned ? { ...rest, first: null, swarmId: null, managers: [] } : rest,
    attemptedIds: attemptedIds.filter((id) => !isRemoved(id)),
  }
}
