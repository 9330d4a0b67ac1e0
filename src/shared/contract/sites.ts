import { z } from 'zod'
import { monitoredSite, siteSettings } from '../model/site.ts'
import { onConnection } from './cluster.ts'
import { command, query } from './define.ts'
import { filterByStack } from './stackRules.ts'

export const sitesContract = {
  /** The latest result for each address. Does not wait for a check. */
  list: query(onConnection, z.array(monitoredSite), { stacks: filterByStack }),
  settings: query(onConnection, siteSettings),
  configure: command(onConnection.extend(siteSettings.shape), siteSettings, { role: 'admin' }),
}
