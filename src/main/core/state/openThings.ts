// Tracks sessions on a cluster, such as terminals and port forwards. A session is closed when its connection
// is removed or becomes read-only. The audit log records who, where and when, but never the session's data.
import { AppError } from '../../../shared/errors.ts'
import type { Caller } from '../../../shared/contract/index.ts'
import type { Connection } from '../../../shared/model/connection.ts'
import { changesOf } from '../jobs/changesOf.ts'
import type { AuditLog } from '../store/auditLog.ts'

export interface OpenThingsParts {
  readonly clusters: {
    connection(id: string): Connection
    onChange(listener: () => void): () => void
  }
  readonly audit: Pick<AuditLog, 'add' | 'settle'>
}

export interface Noted {
  readonly connectionId: string
  /** As in `terminal.open`. */
  readonly what: string
  readonly target: string
  readonly text: string
}

export class OpenThings<Thing extends { readonly connectionId: string }> {
  readonly all = new Map<string, Thing>()
  readonly #parts: OpenThingsParts
  readonly #whyNot: string
  readonly #listeners = new Set<() => void>()
  readonly #stopListening: () => void

  /**
   * @param readOnlyReason the end of the error sentence for a read-only connection
   * @param close closes a session by id
   */
  constructor(parts: OpenThingsParts, whyNot: string, close: (id: string) => void) {
    this.#parts = parts
    this.#whyNot = whyNot
    this.#stopListening = parts.clusters.onChange(() => {
      for (const [id, { connectionId }] of this.all) {
        try {
          this.refuseReadOnly(connectionId)
        } catch {
          close(id)
        }
      }
    })
  }

  async *watch<Shown>(
    show: (thing: Thing, id: string) => Shown,
    signal: AbortSignal,
  ): AsyncGenerator<Shown[]> {
    const listen = (listener: () => void) => {
      this.#listeners.add(listener)
      return () => this.#listeners.delete(listener)
    }
    for await (const _ of changesOf(listen, signal, 30))
      yield [...this.all].map(([id, thing]) => show(thing, id))
  }

  /** Call after every change that watchers should see. */
  tell(): void {
    for (const listener of this.#listeners) listener()
  }

  /** Errors: `connection.readOnly`, `connection.notFound`. */
  refuseReadOnly(connectionId: string): void {
    const { name, readOnly } = this.#parts.clusters.connection(connectionId)
    if (readOnly) throw new AppError('connection.readOnly', `${name} is read-only: ${this.#whyNot}.`)
  }

  /** @returns a function that records the outcome */
  note(noted: Noted, caller: Caller): (error: AppError | null) => void {
    return noteBegun(this.#parts, noted, caller, 'closed')
  }

  end(): void {
    this.#stopListening()
  }
}

/** Adds a `running` audit entry for long-lived work. @returns a function that records the outcome */
export function noteBegun(
  {
    clusters,
    audit,
  }: { clusters: Pick<OpenThingsParts['clusters'], 'connection'> } & Pick<OpenThingsParts, 'audit'>,
  { connectionId, ...about }: Noted,
  { user: who, via }: Caller,
  done = '',
): (error: AppError | null) => void {
  const connectionName = clusters.connection(connectionId).name
  const entry = { connectionId, connectionName, who, via, command: null, detail: '', ...about }
  const id = audit.add({ ...entry, outcome: 'running' })
  return (error) => {
    const outcome = error === null ? 'done' : error.code === 'cancelled' ? 'stopped' : 'failed'
    audit.settle(id, outcome, error?.message ?? done)
  }
}
