// The alert that Swarmdeck has stopped monitoring. It is kept in memory, because the usual cause is a database
// that cannot be written.
import { hostname } from 'node:os'
import type { AppError } from '#shared/errors.ts'
import { openMemoryDatabase } from '#core/store/database.ts'
import { SELF } from './alertMessage.ts'
import { createAlertStore, type AlertStore } from './alertStore.ts'
import { AlertTracker, type TrackerDeps } from './alertTracker.ts'
import { evaluateSelfRules, type SelfCheck } from './evaluateSelfRules.ts'
import { Notifier, type NotifierDeps } from './notifier.ts'

/** Above the ID of any stored alert. */
const FIRST_ID = 2 ** 40

export const describeWriteError = ({ message, hint }: AppError): SelfCheck => ({
  severity: 'critical',
  text: `Swarmdeck on ${hostname()} cannot save its data`,
  because: `${message} Rules, backups and alerts have stopped.`,
  remedy: hint,
})

export const describeCheckError = (clusterName: string): SelfCheck => ({
  severity: 'critical',
  text: `Swarmdeck on ${hostname()} cannot check for alerts`,
  because: `An unexpected error has stopped the alerts about ${clusterName}.`,
  remedy: 'See Swarmdeck’s log for the error.',
})

export function createMonitoringAlert(deps: NotifierDeps & TrackerDeps) {
  const disk: AlertStore = deps.alertStore
  let memory: ReturnType<typeof open> | undefined

  function open() {
    const alertStore = {
      ...createAlertStore(openMemoryDatabase(), FIRST_ID),
      settings: () => disk.settings(),
    }
    return {
      alertStore,
      tracker: new AlertTracker({ ...deps, alertStore }),
      notifier: new Notifier({ ...deps, alertStore }),
    }
  }

  const stores = (): AlertStore[] => (memory === undefined ? [disk] : [memory.alertStore, disk])
  const storeOf = (id: number): AlertStore => (id >= FIRST_ID ? (memory?.alertStore ?? disk) : disk)
  return {
    update(check: SelfCheck, now: number): void {
      if (memory === undefined && check === 'ok') return
      const { tracker, notifier } = (memory ??= open())
      const { rules } = disk.settings()
      notifier.notify(
        [tracker.update(SELF, evaluateSelfRules(rules, { monitoring: check }), rules, now)],
        now,
      )
    },
    /** Lets the next start send "Resolved", because people often restart Swarmdeck after they free up space. */
    save(now: number): void {
      if (memory === undefined) return
      const { alertStore } = memory
      memory = undefined
      try {
        for (const each of alertStore.listPendingResolved(SELF.id, now)) disk.adopt(each)
        for (const each of alertStore.listFiring(SELF.id).values()) disk.adopt(each)
      } catch (error) {
        deps.log('warn', 'The alert about monitoring could not be saved', { error: String(error) })
      }
    },
    /** Lists this alert together with the stored alerts. */
    store: {
      ...disk,
      listFiring: (id) => new Map(stores().flatMap((each) => [...each.listFiring(id)])),
      listRecent: (id) => stores().flatMap((each) => each.listRecent(id)),
      listChangedSince: (time) => stores().flatMap((each) => each.listChangedSince(time)),
      countOpen: (id, now) => stores().reduce((sum, each) => sum + each.countOpen(id, now), 0),
      find: (id) => storeOf(id).find(id),
      mute: (ids, until) => ids.forEach((id) => storeOf(id).mute([id], until)),
    } satisfies AlertStore,
  }
}
