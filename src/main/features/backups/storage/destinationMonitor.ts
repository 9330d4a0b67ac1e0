// Checks the destinations in the background, and tells a lasting outage from a short one.
import { randomUUID } from 'node:crypto'
import { AppError } from '#shared/errors.ts'
import { isAvailable } from '#shared/storage/backupOverview.ts'
import { MINUTE_MS } from '#shared/util/unitSizes.ts'
import { waitAtMost, withTimeout } from '#shared/util/withTimeout.ts'
import { isFailedLogin, isInconclusiveAuthFailure } from '#core/jobs/retryPolicy.ts'
import type { BackupStore } from '../backupTypes.ts'
import { chunksToStream } from '../chunksToStream.ts'
import { maskError, notRespondingError } from './destinationPrivacy.ts'
import { TEST_FOLDER, type Destinations } from './destinations.ts'
import type { DestinationStore, StoredDestination } from './destinationStore.ts'

export const MONITOR_INTERVAL_MS = 20_000
const CHECK_INTERVAL_MS = 30 * MINUTE_MS
const OUTAGE_CHECK_INTERVAL_MS = 2 * MINUTE_MS
/** A destination is down once it has failed every check for this long. */
const OUTAGE_AFTER_MS = 2 * MINUTE_MS
const PROBE_TIMEOUT_MS = MINUTE_MS
const LIST_TIMEOUT_MS = 25 * MINUTE_MS

interface MonitorDeps {
  readonly destinationStore: Pick<DestinationStore, 'list'>
  readonly destinations: Pick<Destinations, 'find' | 'recordProblem'>
  readonly backupStore: Pick<BackupStore, 'open' | 'list'>
  readonly isSettling: () => boolean
}

/** Servers block a client after a few failed logins, so only the regular check tries again. */
const isLoginRejected = ({ problem }: StoredDestination): boolean =>
  problem !== null && isFailedLogin(problem) && !isInconclusiveAuthFailure(problem)

export function createDestinationMonitor({
  destinationStore,
  destinations,
  backupStore,
  isSettling,
}: MonitorDeps) {
  const startedAt = Date.now()
  const checkedAt = new Map<string, number>()
  const checking = new Set<string>()
  const failing = new Map<string, { readonly since: number; confirmedAt?: number }>()

  /** The backup store records any other error than a timeout. */
  const probe = async (name: string, access: 'read' | 'write', signal: AbortSignal): Promise<void> => {
    const deadline = withTimeout(signal, PROBE_TIMEOUT_MS)
    const request = async (): Promise<true> => {
      const storage = await backupStore.open(name, deadline)
      await storage.list(TEST_FOLDER, deadline)
      if (access === 'read') return true
      const path = `${TEST_FOLDER}/${randomUUID()}`
      await storage.write(path, chunksToStream(path), deadline)
      // A backup does not need the permission to delete.
      await storage.remove([path], deadline).catch(() => {})
      return true
    }
    try {
      // A folder on a hung share ignores the signal.
      if (await waitAtMost(request(), PROBE_TIMEOUT_MS, signal)) return
    } catch (error) {
      if (!deadline.aborted) throw error
    }
    signal.throwIfAborted()
    const error = notRespondingError(destinations.find(name))
    destinations.recordProblem(name, error)
    throw error
  }

  const refresh = async (name: string, signal: AbortSignal): Promise<void> => {
    const outage = failing.get(name)
    checking.add(name)
    const now = Date.now()
    checkedAt.set(name, now)
    try {
      await probe(name, 'read', signal)
      await backupStore.list(name, withTimeout(signal, LIST_TIMEOUT_MS))
      failing.delete(name)
    } catch {
      if (outage !== undefined && Date.now() - outage.since >= OUTAGE_AFTER_MS) outage.confirmedAt = now
    } finally {
      checking.delete(name)
    }
  }

  return {
    /** Does not wait for the checks, so that one slow destination does not delay the others. */
    check(signal: AbortSignal): void {
      if (isSettling()) return failing.clear()
      for (const destination of destinationStore.list()) {
        const { name, problem } = destination
        if (isAvailable(problem) || isLoginRejected(destination)) failing.delete(name)
        else if (!failing.has(name)) failing.set(name, { since: Date.now() })
        const outage = failing.get(name)
        const intervalMs =
          outage === undefined ? CHECK_INTERVAL_MS : outage.confirmedAt ? OUTAGE_CHECK_INTERVAL_MS : 0
        const isDue = Math.abs(Date.now() - (checkedAt.get(name) ?? startedAt)) >= intervalMs
        const isNew = destination.seenAt === null && problem === null && !checkedAt.has(name)
        if ((isDue || isNew) && !checking.has(name)) void refresh(name, signal)
      }
    },
    /** @param since only a check that started after this time counts */
    isDown: (destination: StoredDestination, since: number): boolean =>
      isLoginRejected(destination) ||
      ((failing.get(destination.name)?.confirmedAt ?? 0) > since && !isSettling()),
    /** Throws if the destination cannot store a small file. */
    async assertWritable(name: string, signal: AbortSignal): Promise<void> {
      const destination = destinations.find(name)
      if (destination.problem !== null && isLoginRejected(destination))
        throw maskError(AppError.fromData(destination.problem), destination)
      await probe(name, 'write', signal)
    },
  }
}
