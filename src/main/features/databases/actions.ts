import { add } from './addDatabase.ts'
import { attach, detach } from './attachDatabase.ts'
import { prune } from './removeUnusedVersion.ts'
import { upgrade } from './upgradeDatabase.ts'
import { remove } from './removeDatabase.ts'
import { switchVersion } from './switchDatabaseVersion.ts'

export const databaseActions = {
  'database.add': add,
  'database.attach': attach,
  'database.detach': detach,
  'database.remove': remove,
  'database.raise': upgrade,
  'database.switch': switchVersion,
  'database.prune': prune,
}
