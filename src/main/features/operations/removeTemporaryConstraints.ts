// Swarmdeck adds a temporary placement constraint (a "pin") to keep a restarting service on the node with its
// data. A crash, a cancellation or a failed start can leave that constraint behind. This module removes it
// once the service is running again.
import { withTimeout } from '#shared/util/withTimeout.ts'
import type { Log } from '#core/deps.ts'
import type { Clusters } from '#core/state/clusters.ts'
import { checkPin, removePin, removePinCommand, type PinStore } from '../storage/index.ts'
import type { Pin, PinJournal } from '#core/actions/actionTools.ts'

const POLL_INTERVAL_MS = 3000
const REQUEST_TIMEOUT_MS = 30_000

interface PinReleaseDeps {
  readonly store: PinStore
  readonly clusters: Pick<Clusters, 'snapshot' | 'engine' | 'connection'>
  /**
   * True while an operation is changing the service. The constraint is kept during that time, because
   * removing it would interrupt that update.
   */
  readonly isChanging: (connectionId: string, service: string) => boolean
  readonly isHeld: (serviceId: string) => boolean
  readonly log: Log
}

interface TrackedPin {
  readonly connectionId: string
  readonly pin: Pin
  isReleased: boolean
}

export function removeTemporaryConstraints({ store, clusters, isChanging, isHeld, log }: PinReleaseDeps) {
  const tracked = new Map<string, TrackedPin>()
  const keyOf = (connectionId: string, serviceId: string): string => `${connectionId} ${serviceId}`
  const closing = new AbortController()
  let timer: NodeJS.Timeout | null = null

  const journal = (connectionId: string): PinJournal => ({
    get: (serviceId) => store.pin(connectionId, serviceId),
    isHeld,
    add: (pin) => {
      store.addPin(connectionId, pin)
      tracked.set(keyOf(connectionId, pin.id), { connectionId, pin, isReleased: false })
    },
    remove: (serviceId) => {
      try {
        store.removePin(connectionId, serviceId)
        tracked.delete(keyOf(connectionId, serviceId))
      } catch {
        // The constraint is gone, so a full disk must not fail the operation.
        journal(connectionId).releaseLater(serviceId)
      }
    },
    releaseLater: (serviceId) => {
      const found = tracked.get(keyOf(connectionId, serviceId))
      if (found === undefined) return
      found.isReleased = true
      schedule()
    },
  })

  function schedule(): void {
    const isNeeded = [...tracked.values()].some(({ isReleased: canRemove }) => canRemove)
    if (timer !== null || closing.signal.aborted || !isNeeded) return
    timer = setTimeout(() => {
      void Promise.all(
        [...tracked.values()].filter(({ isReleased: canRemove }) => canRemove).map(release),
      ).then(() => {
        timer = null
        return schedule()
      })
    }, POLL_INTERVAL_MS).unref()
  }

  async function release(entry: TrackedPin): Promise<void> {
    const { connectionId, pin } = entry
    const state = clusters.snapshot(connectionId)
    if (state?.synced !== true || state.problem !== null) return
    const service = state.services.get(pin.id)
    if (service !== undefined && (service.running === 0 || isChanging(connectionId, pin.name))) return
    const signal = withTimeout(closing.signal, REQUEST_TIMEOUT_MS)
    try {
      if (clusters.connection(connectionId).readOnly || isHeld(pin.id)) return
      const engine = await clusters.engine(connectionId, signal)
      const status = await checkPin(engine, pin, state.nodes, signal)
      // Stop if another operation added a new constraint to the service while the requests above were
      // running.
      if (tracked.get(keyOf(connectionId, pin.id)) !== entry) return
      if (status.state !== 'running' && status.state !== 'removed' && status.state !== 'elsewhere') return
      await removePin(engine, pin, journal(connectionId), signal)
      if (!tracked.has(keyOf(connectionId, pin.id)))
        log('info', 'Removed a temporary constraint', { connectionId, service: pin.name })
    } catch (error) {
      if (!closing.signal.aborted)
        log('warn', 'A temporary constraint could not be removed yet', { connectionId, error: String(error) })
    }
  }

  for (const each of store.abandoned())
    tracked.set(keyOf(each.connectionId, each.pin.id), { ...each, isReleased: true })
  schedule()

  return {
    journal,
    /** Stops polling, and returns a message for each temporary constraint that is still in place. */
    close: (): string[] => {
      closing.abort()
      if (timer !== null) clearTimeout(timer)
      return [...tracked.values()]
        .filter(({ pin }) => pin.constraints.length > 0)
        .map(
          ({ pin }) =>
            `${pin.name} still has a temporary placement constraint. Swarmdeck will remove the constraint the next time it runs. To remove it manually, wait until the service is running, then run: ${removePinCommand(pin)}`,
        )
    },
  }
}
