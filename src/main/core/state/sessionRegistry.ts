// Tracks sessions on a cluster, such as terminals and port forwards. A session is closed when its connection
// is removed or becomes read-only. The audit log records the user, target and time of each session, but never
// the data that passes through it.
import { AppError } from '#shared/errors.ts'
import type { Caller } from '#shared/contract/index.ts'
import type { Connection } from '#shared/model/connection.ts'
import { watchChanges } from '../jobs/watchChanges.ts'
import type { AuditLog } from '../store/auditLog.ts'

export interface SessionRegistryDeps {
  readonly clusters: {
    connection(id: string): Connection
    onChange(listener: () => void): () => void
  }
  readonly audit: Pick<AuditLog, 'add' | 'settle'>
}

export interface AuditSubject {
  readonly connectionId: string
  /** The action name, such as `terminal.open`. */
  readonly what: string
  readonly target: string
  readonly text: string
}

export class SessionRegistry<Session extends { readonly connectionId: string }> {
  readonly all = new Map<string, Session>()
  readonly #deps: SessionRegistryDeps
  readonly #readOnlyReason: string
  readonly #listeners = new Set<() => void>()
  readonly #stopListening: () => void

  /**
   * @param readOnlyReason text that completes the error message if the connection is read-only
   * @param close closes a session by id
   */
  constructor(deps: SessionRegistryDeps, readOnlyReason: string, close: (id: string) => void) {
    this.#deps = deps
    this.#readOnlyReason = readOnlyReason
    this.#stopListening = deps.clusters.onChange(() => {
      for (const [id, { connectionId }] of this.all) {
        try {
          this.assertWritable(connectionId)
        } catch {
          close(id)
        }
      }
    })
  }

  async *watch<View>(
    toView: (session: Session, id: string) => View,
    signal: AbortSignal,
  ): AsyncGenerator<View[]> {
    const listen = (listener: () => void) => {
      this.#listeners.add(listener)
      return () => this.#listeners.delete(listener)
    }
    for await (const _ of watchChanges(listen, signal, 30))
      yield [...this.all].map(([id, session]) => toView(session, id))
  }

  /** Call after every change that watchers should see. */
  notify(): void {
    for (const listener of this.#listeners) listener()
  }

  /** Throws AppError `connection.readOnly` or `connection.notFound`. */
  assertWritable(connectionId: string): void {
    const { name, readOnly } = this.#deps.clusters.connection(connectionId)
    if (readOnly) throw new AppError('connection.readOnly', `${name} is read-only: ${this.#readOnlyReason}.`)
  }

  /** Adds an audit log entry for a session. Returns a function that records how the session ended. */
  audit(subject: AuditSubject, caller: Caller): (error: AppError | null) => void {
    return startAuditEntry(this.#deps, subject, caller, 'closed')
  }

  dispose(): void {
    this.#stopListening()
  }
}

/**
 * Adds a `running` audit entry for long-lived work.
 * @returns a function that records the outcome
 */
export function startAuditEntry(
  {
    clusters,
    audit,
  }: { clusters: Pick<SessionRegistryDeps['clusters'], 'connection'> } & Pick<SessionRegistryDeps, 'audit'>,
  { connectionId, ...subject }: AuditSubject,
  { user: who, via }: Caller,
  successDetail = '',
): (error: AppError | null) => void {
  const connectionName = clusters.connection(connectionId).name
  const entry = { connectionId, connectionName, who, via, command: null, detail: '', ...subject }
  const id = audit.add({ ...entry, outcome: 'running' })
  return (error) => {
    const outcome = error === null ? 'done' : error.code === 'cancelled' ? 'stopped' : 'failed'
    audit.settle(id, outcome, error?.message ?? successDetail)
  }
}
