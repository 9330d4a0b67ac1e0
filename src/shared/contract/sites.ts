import { z } from 'zod'
import { siteCheck } from '../model/apps/app.ts'
import { monitoredSite, siteSettings } from '../model/apps/site.ts'
import { onConnection } from './cluster.ts'
import { command, query } from './defineMethod.ts'
import { filterByStack, scopedByField } from './stackAccessRules.ts'

export const sitesContract = {
  /** Returns the latest check result for each website, without waiting for a new check. */
  list: query(onConnection, z.array(monitoredSite), { stacks: filterByStack }),
  /** Checks the domains of a project now. */
  check: query(
    onConnection.extend({ stack: z.string().min(1) }),
    z.array(siteCheck.extend({ url: z.string() })),
    { stacks: scopedByField('stack') },
  ),
  settings: query(onConnection, siteSettings),
  configure: command(onConnection.extend(siteSettings.shape), siteSettings, { role: 'admin' }),
}
