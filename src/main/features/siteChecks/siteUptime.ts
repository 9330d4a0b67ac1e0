// Records the uptime of each cluster's sites, and reports it to callers who may see the site.
import { listDemoIntervals } from '../../../demo/sites.ts'
import { isInStackScope } from '#shared/access/stackScope.ts'
import type { Caller, Handlers } from '#shared/contract/index.ts'
import { toSiteName } from '#shared/model/apps/site.ts'
import type { Core } from '#core/core.ts'
import { openMemoryDatabase } from '#core/store/database.ts'
import { listSites, type ListedSite } from './listSites.ts'
import { listPeriods, type SiteInterval } from './siteIntervals.ts'
import { createUptimeStore, type UptimeStore } from './uptimeStore.ts'

export function createSiteUptime({ store, clusters }: Pick<Core, 'store' | 'clusters'>) {
  const saved = createUptimeStore(store.database)
  let demo: UptimeStore | undefined

  function openRecord(id: string): [UptimeStore, swarmId: string] {
    const connection = clusters.connection(id)
    if (!connection.demo) return [saved, connection.swarmId ?? '']
    if (demo === undefined) {
      demo = createUptimeStore(openMemoryDatabase())
      for (const { site, ...interval } of listDemoIntervals(Date.now())) demo.add('', site, interval)
      demo.save()
    }
    return [demo, '']
  }

  const maySeeStack = ({ access }: Caller, stack: string | null): boolean =>
    !access?.stacks || isInStackScope(access.stacks, { stack })
  const maySeeSite = (caller: Caller, id: string, site: string): boolean =>
    !caller.access?.stacks ||
    listSites(clusters.get(id).feed.state).some(
      ({ url, service }) => toSiteName(url) === site && maySeeStack(caller, service.stack),
    )

  const handlers: Pick<Handlers['sites'], 'uptime' | 'outages'> = {
    uptime: async ({ connectionId }, { caller }) => {
      const [record, swarmId] = openRecord(connectionId)
      return record.readUptime(swarmId).filter(({ site }) => maySeeSite(caller, connectionId, site))
    },
    outages: async ({ connectionId, site }, { caller }) => {
      const [record, swarmId] = openRecord(connectionId)
      const intervals = maySeeSite(caller, connectionId, site) ? record.readIntervals(swarmId, site) : []
      // A cause can name a service of another stack that served the site earlier.
      return listPeriods(intervals, (stack) => maySeeStack(caller, stack))
    },
  }

  return {
    handlers,
    add: (id: string, { url, service }: ListedSite, interval: SiteInterval): void => {
      // The connection may have been removed, or pointed to another swarm, during the check.
      if (clusters.snapshot(id)?.services.has(service.id) !== true) return
      const [record, swarmId] = openRecord(id)
      record.add(swarmId, toSiteName(url), interval)
    },
    save: (): void => [demo, saved].forEach((each) => each?.save()),
  }
}
