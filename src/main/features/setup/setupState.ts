// The stored document of one setup, and whether the setup is running.
import { AppError } from '../../../shared/errors.ts'
import { machineEndpoint, type Setup, type SetupMachine } from '../../../shared/model/setup.ts'
import { isGone } from '../../core/store/program.ts'
import { secretsOf } from './choiceSecrets.ts'
import type { Way } from './machineHosts.ts'
import type { SetupDocument } from './setupDocument.ts'
import type { SetupParts } from './setupParts.ts'

export class SetupState {
  readonly id: string
  /** Only for a run in this process. `stateOf` also covers other processes. */
  isRunning = false
  isClosed = false
  readonly #parts: SetupParts
  readonly #listeners = new Set<() => void>()

  constructor(parts: SetupParts, id: string) {
    this.id = id
    this.#parts = parts
  }

  get document(): SetupDocument {
    return this.#parts.table.read(this.id)
  }

  write(patch: Partial<SetupDocument>): void {
    if (!this.isClosed) this.#parts.table.change(this.id, patch)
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
    const { program } = this.#parts
    const isElsewhere = operation !== null && operation.program !== program && !isGone(operation, program)
    return ended === 'stopped' && isElsewhere ? 'running' : (ended ?? 'draft')
  }

  /** Throws `setup.running`. */
  refuseRunning(): void {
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

  routeTo(machineId: string): Way {
    const machine = this.machine(machineId)
    const endpoint = machineEndpoint(machine, this.document.choices.shared)
    return { endpoint, secrets: secretsOf(this.#parts.secrets, this.id, machine, endpoint) }
  }

  takenNames(): string[] {
    const { connectionId, scene, choices } = this.document
    const first = choices.machines.find(({ id }) => id === scene?.first) ?? choices.machines[0]
    const own =
      connectionId ??
      (first === undefined ? null : this.#parts.clusters.savedAs(this.routeTo(first.id).endpoint))
    return this.#parts.clusters.all().flatMap(({ id, name }) => (id === own ? [] : [name]))
  }
}

/** Removes servers from a run. If the swarm was created on one of them, the next manager creates a new swarm. */
export function withoutMachines(
  isRemoved: (machineId: string) => boolean,
  { scene, begun }: Pick<SetupDocument, 'scene' | 'begun'>,
): Pick<SetupDocument, 'scene' | 'begun'> {
  if (scene === null) return { scene, begun }
  const nodeIds = Object.fromEntries(Object.entries(scene.nodeIds).filter(([id]) => !isRemoved(id)))
  const isAbandoned = scene.first !== null && isRemoved(scene.first)
  const rest = { ...scene, machines: scene.machines.filter(({ id }) => !isRemoved(id)), nodeIds }
  return {
    scene: isAbandoned ? { ...rest, first: null, swarmId: null, managers: [] } : rest,
    begun: begun.filter((id) => !isRemoved(id)),
  }
}
