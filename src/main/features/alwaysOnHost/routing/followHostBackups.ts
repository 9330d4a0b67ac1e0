// Keeps this computer's summary of the host's backups current, for health warnings and alerts.
import { watchChanges } from '#core/jobs/watchChanges.ts'
import { readRules } from '../ruleHandover.ts'
import type { DestinationRouter } from './destinationRouter.ts'
import { followHost } from './hostStreams.ts'
import type { RoutingDeps } from './route.ts'

const POLL_INTERVAL_MS = 60_000
const THROTTLE_MS = 250

export async function followHostBackups(
  { core, link, hostSummaries }: RoutingDeps,
  router: DestinationRouter,
): Promise<void> {
  const { signal } = core.work

  async function update(): Promise<void> {
    for (const { id } of core.clusters.all()) {
      const { state } = link.status(id)
      if (state === 'none') hostSummaries.set(id, null)
      else if (state === 'notAttached' || hostSummaries.get(id) === undefined)
        hostSummaries.set(id, { newest: null, excluded: [], shared: [] })
    }
    // The names in the host's stored rules are needed even while the host is away.
    if (link.name !== null) await router.readCached()
    if (link.session === null) return
    const shared = (await router.read(signal)).flatMap(({ name, local, remote }) =>
      local && remote ? name : [],
    )
    for (const { localId } of link.clusters())
      await link.call(
        localId,
        async (client, connectionId) => {
          const newest = await client.backups.newest({ connectionId })
          const { rules } = await readRules(client, connectionId)
          const scheduled = rules
            .flatMap(({ on, when, actions }) => (on && when.kind === 'schedule' ? actions : []))
            .filter((each) => each.kind === 'backup.create')
          const excluded = rules
            .flatMap(({ on, actions }) => (on ? actions : []))
            .flatMap((each) => (each.kind === 'backup.create' ? (each.exclude ?? []) : []))
          hostSummaries.set(localId, { newest, excluded, scheduled, shared })
        },
        { signal },
      )
  }

  function subscribe(notify: () => void): () => void {
    followHost(
      link,
      { signal, remote: (client, _, stop) => client.actions.watch(undefined, { signal: stop }) },
      (item) => {
        if (
          item?.operations.some(
            ({ action, endedAt }) => endedAt !== null && action.kind.startsWith('backup.'),
          )
        )
          notify()
      },
    )
    const timer = setInterval(notify, POLL_INTERVAL_MS).unref()
    const unsubscribe = link.onChange(notify)
    return () => {
      clearInterval(timer)
      unsubscribe()
    }
  }

  for await (const _ of watchChanges(subscribe, signal, THROTTLE_MS))
    await update().catch((error: unknown) => {
      if (!signal.aborted)
        core.deps.log('info', 'The always-on host’s backups could not be read', { error: String(error) })
    })
}
