import { add } from './addDatabase.ts'
import { attach, detach } from './attachDatabase.ts'
import { prune } from './pruneVolume.ts'
import { upgrade } from './upgradeDatabase.ts'
import { remove } from './removeDatabase.ts'
import { switchVersion } from './switchVolume.ts'

export const databaseActions = {
  'database.add': add,
  'database.attach': attach,
  'database.detach': detach,
  'database.remove': remove,
  'database.raise': upgrade,
  'database.switch': switchVersion,
  'database.prune': prune,
}
