import { z } from 'zod'
import { monitoredSite, siteSettings } from '../model/apps/site.ts'
import { onConnection } from './cluster.ts'
import { command, query } from './defineMethod.ts'
import { filterByStack } from './stackAccessRules.ts'

export const sitesContract = {
  /** Returns the latest check result for each website, without waiting for a new check. */
  list: query(onConnection, z.array(monitoredSite), { stacks: filterByStack }),
  settings: query(onConnection, siteSettings),
  configure: command(onConnection.extend(siteSettings.shape), siteSettings, { role: 'admin' }),
}
