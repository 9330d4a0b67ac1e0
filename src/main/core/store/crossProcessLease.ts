// The desktop app and the browser host can share a data folder, but some work must run in only one process. A
// lease is a lock in the database that expires unless it is renewed. The process that holds the lease does
// the work. If that process exits, another process soon takes over.
import type { DatabaseSync } from 'node:sqlite'
import { z } from 'zod'
import type { AppError } from '#shared/errors.ts'
import type { Log } from '../deps.ts'
import { startPeriodicJob } from '../jobs/periodicJob.ts'
import { explainWriteError, withStoreErrors } from './database.ts'
import { hasInstanceExited, createInstanceId } from './processInstance.ts'

type HostKind = 'desktop' | 'browser'

export interface Lease {
  /** Whether this process holds the lease. */
  readonly held: boolean
  /** Why the last attempt to write the lease failed. The work then runs nowhere. */
  readonly error: AppError | null
  /**
   * Returns the kind of process that holds the lease, or null if the lease is free.
   * @throws AppError `store.failed`
   */
  holder(): HostKind | null
  /** Fires when this process acquires or loses the lease. */
  onChange(listener: () => void): () => void
  /** Releases the lease immediately. */
  close(): void
}

const RENEW_INTERVAL_MS = 15_000
/** The lease expires if it is not renewed, for example because its process hangs or the computer sleeps. */
const LEASE_TTL_MS = 60_000

const row = z.object({ program: z.string(), host: z.enum(['desktop', 'browser']), at: z.string() })

/** @param name identifies the work, such as `background` */
export function createLease(
  database: DatabaseSync,
  name: string,
  host: HostKind,
  log: Log,
  options: { readonly renewIntervalMs?: number } = {},
): Lease {
  const instanceId = createInstanceId()
  const listeners = new Set<() => void>()
  let held = false
  let renewedAt = 0
  let writeError: AppError | null = null

  const readCurrent = (): z.infer<typeof row> | null => {
    const found = database.prepare('SELECT program, host, at FROM leases WHERE name = ?').get(name)
    const read = found === undefined ? null : row.parse(found)
    const isExpired =
      read !== null &&
      (hasInstanceExited(read, instanceId) || Date.now() - Date.parse(read.at) > LEASE_TTL_MS)
    return isExpired ? null : read
  }
  const tryAcquire = (): boolean => {
    database.exec('BEGIN IMMEDIATE')
    try {
      const other = readCurrent()
      const isFree = other === null || other.program === instanceId
      if (isFree)
        database
          .prepare('INSERT OR REPLACE INTO leases VALUES (?, ?, ?, ?)')
          .run(name, instanceId, host, new Date().toISOString())
      database.exec('COMMIT')
      return isFree
    } catch (error) {
      if (database.isTransaction) database.exec('ROLLBACK')
      throw error
    }
  }
  const renew = (): void => {
    const before = held
    try {
      renewedAt = Date.now()
      held = tryAcquire()
      writeError = null
    } catch (error) {
      held = false
      writeError = explainWriteError(error)
      log('warn', 'A lease could not be acquired', { name, error: String(error) })
    }
    if (held !== before) for (const listener of listeners) listener()
  }
  renew()
  const stopRenewing = startPeriodicJob({
    intervalMs: options.renewIntervalMs ?? RENEW_INTERVAL_MS,
    log,
    failureMessage: 'A lease listener failed',
    run: renew,
  })

  return {
    get held() {
      // Check the expiry too: another process may have taken the lease while this computer was asleep.
      return held && Date.now() - renewedAt <= LEASE_TTL_MS
    },
    get error() {
      return writeError
    },
    holder: () => withStoreErrors('read a lease', () => readCurrent()?.host ?? null),
    onChange: (listener) => {
      listeners.add(listener)
      return () => listeners.delete(listener)
    },
    close: () => {
      stopRenewing()
      if (!held) return
      held = false
      try {
        database.prepare('DELETE FROM leases WHERE name = ? AND program = ?').run(name, instanceId)
      } catch (error) {
        log('warn', 'A lease could not be released', { name, error: String(error) })
      }
    },
  }
}
