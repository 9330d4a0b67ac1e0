// Desktop notifications for the clusters that the always-on host watches. Announced alerts are stored, so that
// each problem is announced once, whichever side raises it first and however often the app starts.
import { isDeepStrictEqual } from 'node:util'
import { z } from 'zod'
import { isOpenAndUnmuted, NO_CLUSTER, type Alert } from '#shared/state/alert.ts'
import { storedDocument } from '#core/store/database.ts'
import {
  buildDesktopNotification,
  groupByCluster,
  isReminderDue,
  isStillGrouping,
} from '../../../alerts/index.ts'
import type { RoutingDeps } from '../route.ts'
import { identifyAlert, isOpen, type MergedAlert } from './mergeAlerts.ts'

export interface Notice {
  readonly connectionId: string | null
  readonly title: string
  readonly body: string
  readonly isMissed?: boolean
}

const identifySides = ({ local, remote }: MergedAlert): string[] =>
  [local, remote].flatMap((each) => (each === undefined ? [] : identifyAlert(each)))

/** Returns a function that returns the notifications that have become due. */
export function createWatchedNews({ core, link, hostAlerts }: RoutingDeps): () => Notice[] {
  const document = storedDocument(core.store.database, 'announced alerts', z.array(z.string()))
  const startedAt = new Date().toISOString()
  let checkedAt = startedAt

  function buildNotices(
    state: 'firing' | 'resolved',
    all: ReadonlyArray<{ alert: Alert; isReminder?: boolean }>,
  ): Notice[] {
    return [...groupByCluster(all)].map(([id, group]) => ({
      connectionId: id === NO_CLUSTER ? null : id,
      ...buildDesktopNotification(
        state,
        group,
        id === NO_CLUSTER ? (link.name ?? '') : core.clusters.connection(id).name,
      ),
      isMissed:
        state === 'firing' && group.some(({ alert, isReminder }) => !isReminder && alert.since < startedAt),
    }))
  }

  return () => {
    const now = Date.now()
    const until = new Date(now).toISOString()
    const stored = document.read() ?? []
    const announced = new Set(stored)
    const isStored = (each: MergedAlert): boolean => identifySides(each).some((id) => announced.has(id))
    const ruleOf = ({ ruleId }: Alert) =>
      [...hostAlerts.localStore.settings().rules, ...(hostAlerts.copy.rules ?? [])].findLast(
        ({ id, on }) => id === ruleId && on,
      )
    const all = hostAlerts.listWatched()
    const open = all.filter(({ row }) => isOpen(row))
    // The user may have missed all of a flapping problem's alerts while the app was closed.
    const isRelapse = ({ heldUntil, since }: Alert): boolean => heldUntil !== undefined && since >= startedAt
    const firing = open.flatMap((each) => {
      const { row: alert, local } = each
      if (!isOpenAndUnmuted(alert, now)) return []
      // An older local alert was announced before the host watched its cluster.
      if (!isStored(each) && !isRelapse(alert) && (local === undefined || local.since >= checkedAt))
        return { alert, isReminder: false }
      return isReminderDue(alert, ruleOf(alert), checkedAt, until) ? { alert, isReminder: true } : []
    })
    const resolved = all
      .filter((each) => isStored(each) && isOpenAndUnmuted({ ...each.row, endedAt: null }, now))
      .flatMap(({ row: alert }) => (alert.endedAt !== null && alert.resolvedAt !== null ? { alert } : []))
    const times = [...firing, ...resolved].map(({ alert }) => Date.parse(alert.endedAt ?? alert.since))
    if (isStillGrouping(times, now)) return []
    checkedAt = until
    // This includes the stale alerts that the list hides until the host is back.
    const openOnHost = link.clusters().flatMap(({ localId }) => hostAlerts.listRemote(localId).filter(isOpen))
    const unfinished = all.filter(({ row }) => isOpen(row) || row.heldUntil !== undefined)
    const next = [...new Set([...unfinished.flatMap(identifySides), ...openOnHost.map(identifyAlert)])]
    if (!isDeepStrictEqual(next, stored)) document.write(next)
    return [...buildNotices('resolved', resolved), ...buildNotices('firing', firing)]
  }
}
