// Keeps an undo from reverting a later change. It records the objects' versions when an operation finishes, and
// compares them before the undo is previewed or run.
import type { ActionKind } from '#shared/actions/index.ts'
import { AppError } from '#shared/errors.ts'
import type { Consequence, Operation } from '#shared/state/operation.ts'
import { abortAfter } from '#shared/util/withTimeout.ts'
import type { AcceptedAction } from '#core/actions/acceptedAction.ts'
import { consequence, formatList } from '#core/actions/previewText.ts'
import type { Engine } from '#core/docker/engine.ts'
import { readService } from '#core/state/read/rawService.ts'
import { isSameVersion, readPreviousSpec } from '../services/index.ts'
import type { OperationList } from './operationList.ts'
import { readVersions, type Versions } from './undoVersions.ts'

const READ_TIMEOUT_MS = 10_000
/** These actions must work if the swarm cannot be read, or if an earlier attempt has changed it. */
const UNCOMPARED_KINDS = new Set<ActionKind>(['swarm.removeMachines', 'compose.restore'])

type GetEngine = (connectionId: string, signal: AbortSignal) => Promise<Engine>

export class UndoGuard {
  readonly #list: OperationList
  readonly #getEngine: GetEngine
  /** By operation ID. Resolves to null if the objects could not be read. */
  readonly #versions = new Map<string, Promise<Versions | null>>()

  constructor(list: OperationList, getEngine: GetEngine) {
    this.#list = list
    this.#getEngine = getEngine
    list.subscribe((id) => {
      if (!list.find(id)?.undo) this.#versions.delete(id)
    })
  }

  /** Call this when the operation has finished. */
  record({ id, connectionId, target, undo }: Operation, { originalSpecs }: AcceptedAction): void {
    if (undo === null || UNCOMPARED_KINDS.has(undo.kind)) return
    const read = async (signal: AbortSignal): Promise<Versions> => {
      const engine = await this.#getEngine(connectionId, signal)
      const versions = await readVersions({ target, undo }, engine, signal)
      const original = originalSpecs?.get(target.name)
      if (undo.kind === 'service.rollback' && original !== undefined) {
        const service = await readService(engine, undo.service, signal)
        const previous = await readPreviousSpec(engine, service, signal)
        if (previous === null || !isSameVersion(previous, original) || isSameVersion(previous, service.Spec))
          this.#list.withdrawUndo(id)
      }
      return versions
    }
    this.#versions.set(
      id,
      read(abortAfter(READ_TIMEOUT_MS)).catch(() => null),
    )
  }

  /**
   * Throws AppError `engine.conflict` if an object has changed since the operation.
   * @returns a warning if that cannot be checked, as after an interrupted operation
   */
  async check(operationId: string, connectionId: string, signal: AbortSignal): Promise<Consequence[]> {
    const recorded = await this.#versions.get(operationId)
    const operation = this.#list.find(operationId)
    if (operation?.undo === null) throw createConflictError('This operation can no longer be undone.')
    if (operation !== undefined && UNCOMPARED_KINDS.has(operation.undo.kind)) return []
    if (!recorded || operation?.connectionId !== connectionId)
      return [consequence('warn', 'Later changes could not be checked. The undo may revert them too.')]
    const { target, undo } = operation
    const current = await readVersions({ target, undo }, await this.#getEngine(connectionId, signal), signal)
    const changed = [...new Set([...recorded.keys(), ...current.keys()])].filter(
      (name) => recorded.get(name) !== current.get(name),
    )
    if (changed.length === 0) return []
    throw createConflictError(
      `This operation can no longer be undone, because the ${formatList(changed)} changed afterward.`,
    )
  }
}

const createConflictError = (message: string): AppError =>
  new AppError('engine.conflict', message, {
    hint: 'Review the current state, and make the change directly.',
  })
