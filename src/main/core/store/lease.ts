// What only one program may do while several use this data folder, as the desktop and the browser host may: whoever holds the
// lease does it, and the next one takes over soon after that one has ended.
import type { DatabaseSync } from 'node:sqlite'
import { z } from 'zod'
import type { Log } from '../deps.ts'
import { startPeriodicJob } from '../jobs/periodicJob.ts'
import { inStore } from './database.ts'
import { isGone, thisProgram } from './program.ts'

type HostKind = 'desktop' | 'browser'

export interface Lease {
  /** Whether this program holds it now. */
  readonly held: boolean
  /** Who does; null where nobody does just now. Errors: `store.failed`. */
  holder(): HostKind | null
  /** Called when this program gets or loses it. */
  onChange(listener: () => void): () => void
  /** Leaves it to others at once. */
  close(): void
}

/** Asked for, and renewed, so often. Milliseconds. */
const renewedMs = 15_000
/** One that was not renewed for so long is free: its program hangs, or its machine slept. */
const longestMs = 60_000

const row = z.object({ program: z.string(), host: z.enum(['desktop', 'browser']), at: z.string() })

/** @param name of what is done, as in `background` */
export function lease(
  database: DatabaseSync,
  name: string,
  host: HostKind,
  log: Log,
  options: { readonly renewedMs?: number } = {},
): Lease {
  const own = thisProgram()
  const listeners = new Set<() => void>()
  let held = false
  let renewedAt = 0

  const present = (): z.infer<typeof row> | null => {
    const found = database.prepare('SELECT program, host, at FROM leases WHERE name = ?').get(name)
    const read = found === undefined ? null : row.parse(found)
    const isOver = read !== null && (isGone(read, own) || Date.now() - Date.parse(read.at) > longestMs)
    return isOver ? null : read
  }
  const take = (): boolean =>
    inStore('take a lease', () => {
      database.exec('BEGIN IMMEDIATE')
      try {
        const other = present()
        const isFree = other === null || other.program === own
        if (isFree)
          database
            .prepare('INSERT OR REPLACE INTO leases VALUES (?, ?, ?, ?)')
            .run(name, own, host, new Date().toISOString())
        database.exec('COMMIT')
        return isFree
      } catch (error) {
        if (database.isTransaction) database.exec('ROLLBACK')
        throw error
      }
    })
  const renew = (): void => {
    const before = held
    try {
      renewedAt = Date.now()
      held = take()
    } catch (error) {
      held = false
      log('warn', 'A lease could not be taken', { name, error: String(error) })
    }
    if (held !== before) for (const listener of listeners) listener()
  }
  renew()
  const stopRenewing = startPeriodicJob({
    intervalMs: options.renewedMs ?? renewedMs,
    log,
    failureMessage: 'A lease listener failed',
    run: renew,
  })

  return {
    get held() {
      // After a sleep, another program may have it before this one has asked again.
      return held && Date.now() - renewedAt <= longestMs
    },
    holder: () => inStore('read a lease', () => present()?.host ?? null),
    onChange: (listener) => {
      listeners.add(listener)
      return () => listeners.delete(listener)
    },
    close: () => {
      stopRenewing()
      if (!held) return
      held = false
      try {
        database.prepare('DELETE FROM leases WHERE name = ? AND program = ?').run(name, own)
      } catch (error) {
        log('warn', 'A lease could not be given back', { name, error: String(error) })
      }
    },
  }
}
