import { z } from 'zod'
import { siteCheck } from '../model/apps/app.ts'
import { monitoredSite, sitePeriod, siteSettings, siteUptime } from '../model/apps/site.ts'
import { onConnection } from './cluster.ts'
import { command, query } from './defineMethod.ts'
import { filterByStack, scopedByField, scopedByHandler } from './stackAccessRules.ts'

export const sitesContract = {
  /** Returns the latest check result for each website, without waiting for a new check. */
  list: query(onConnection, z.array(monitoredSite), { stacks: filterByStack }),
  /** Returns each site that was watched in the last 90 days, even if its service is gone. */
  uptime: query(onConnection, z.array(siteUptime), { stacks: scopedByHandler }),
  /** Returns the last 400 days, newest first. */
  outages: query(onConnection.extend({ site: z.string().min(1).max(2000) }), z.array(sitePeriod), {
    stacks: scopedByHandler,
  }),
  /** Checks the domains of a project now. */
  check: query(
    onConnection.extend({ stack: z.string().min(1) }),
    z.array(siteCheck.extend({ url: z.string() })),
    { stacks: scopedByField('stack') },
  ),
  settings: query(onConnection, siteSettings),
  configure: command(onConnection.extend(siteSettings.shape), siteSettings, { role: 'admin' }),
}
