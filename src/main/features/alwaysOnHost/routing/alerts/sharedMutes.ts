// Mutes an alert on every side that has it, including a side that raises it later or was away.
import type { Alert } from '#shared/state/alert.ts'
import type { RoutingDeps } from '../route.ts'
import { identifyAlert, isOpen } from './mergeAlerts.ts'

export function createSharedMutes({ link, hostAlerts }: RoutingDeps) {
  const { localStore } = hostAlerts
  /** Each side's last seen `mutedUntil`, by pair of alerts. The side that has changed since then wins. */
  const seen = new Map<string, { local: Alert['mutedUntil']; remote: Alert['mutedUntil'] }>()
  const muteOnHost = (ids: readonly number[], until: string | null) =>
    link.use(({ client }) => client.alerts.mute({ ids: ids.map((id) => -id), until }))

  function synchronize(): void {
    for (const { local, remote } of hostAlerts.listWatched()) {
      if (local === undefined || remote === undefined) continue
      const pair = `${identifyAlert(local)} ${identifyAlert(remote)}`
      if (!isOpen(local) || !isOpen(remote)) {
        seen.delete(pair)
        continue
      }
      const before = seen.get(pair) ?? { local: null, remote: null }
      if (local.mutedUntil !== before.local) {
        if (link.session === null) continue
        seen.set(pair, { local: local.mutedUntil, remote: remote.mutedUntil })
        muteOnHost([remote.id], local.mutedUntil).catch(() => seen.set(pair, before))
      } else if (remote.mutedUntil !== before.remote) {
        localStore.mute([local.id], remote.mutedUntil)
        seen.set(pair, { local: remote.mutedUntil, remote: remote.mutedUntil })
      }
    }
  }

  async function mute({ ids, until }: { ids: readonly number[]; until: string | null }): Promise<void> {
    synchronize()
    localStore.mute(
      ids.filter((id) => id >= 0),
      until,
    )
    synchronize()
    const hostIds = ids.filter((id) => id < 0)
    if (hostIds.length > 0) await muteOnHost(hostIds, until)
  }

  return { synchronize, mute }
}
