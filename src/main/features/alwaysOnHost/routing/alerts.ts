// Adds the always-on host's alerts to the alert list and the notifications.
import { createActivityMatcher } from '#shared/state/activityText.ts'
import { mergeAlerts } from './alerts/mergeAlerts.ts'
import { createSharedMutes } from './alerts/sharedMutes.ts'
import { routeSettings } from './alerts/sharedSettings.ts'
import { createWatchedNews, type Notice } from './alerts/watchedNews.ts'
import type { Routes, RoutingDeps } from './route.ts'
import { watchBothSides } from './hostStreams.ts'

const NEWS_INTERVAL_MS = 5_000

export function routeAlerts(deps: RoutingDeps): Routes {
  const { link, local, hostAlerts } = deps
  const mutes = createSharedMutes(deps)

  /** Yields the new items of a local stream. Also yields, without items, if the host's side changes or `intervalMs` passes. */
  async function* watchWithHostAlerts<T>(
    open: (signal: AbortSignal) => AsyncIterable<T>,
    stop: AbortSignal,
    intervalMs?: number,
  ): AsyncGenerator<T[]> {
    hostAlerts.start()
    const items: T[] = []
    const onLocal = (item: T) => void items.push(item)
    const subscribe = (notify: () => void) => {
      const timer = intervalMs === undefined ? undefined : setInterval(notify, intervalMs)
      const stops = [link.onChange(notify), hostAlerts.onChange(notify), () => clearInterval(timer)]
      return () => stops.forEach((each) => each())
    }
    for await (const _ of watchBothSides({ local: open, onLocal, subscribe }, stop)) yield items.splice(0)
  }

  return {
    alerts: {
      ...routeSettings(deps),
      mute: mutes.mute,
      async *watch(input, context) {
        const open = (signal: AbortSignal) => local.alerts.watch(input, { ...context, signal })
        for await (const _ of watchWithHostAlerts(open, context.signal)) {
          mutes.synchronize()
          yield hostAlerts.list(input.connectionId).map(({ row }) => row)
        }
      },
      history: async (input, context) => {
        const here = await local.alerts.history(input, context)
        const connectionId = link.remoteId(input.connectionId)
        if (connectionId === null) return here
        // If the host is unreachable or too old to list its history, use the cached copy of its recent alerts.
        const fetched =
          link.session === null
            ? undefined
            : await link
                .use(({ client }) => client.alerts.history({ ...input, connectionId }), context)
                .catch(() => undefined)
        const { hasAlert } = createActivityMatcher(input.search)
        const there = hostAlerts
          .listRemote(input.connectionId, fetched)
          .filter((each) => each.connectionId === input.connectionId && hasAlert(each))
          .filter(({ since }) => input.until === undefined || Date.parse(since) <= Date.parse(input.until))
        return mergeAlerts(here, there)
          .map(({ row }) => row)
          .sort((a, b) => b.since.localeCompare(a.since))
          .slice(0, input.limit)
      },
      async *news(input, context) {
        const takeDueNotices = createWatchedNews(deps)
        const open = (signal: AbortSignal) => local.alerts.news(input, { ...context, signal })
        for await (const notices of watchWithHostAlerts<Notice>(open, context.signal, NEWS_INTERVAL_MS)) {
          mutes.synchronize()
          yield* notices
          yield* takeDueNotices()
        }
      },
    },
  }
}
