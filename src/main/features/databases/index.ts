// Managed databases for apps.
import { databaseActions } from './actions.ts'

export { detaching } from './appAccess.ts'
export { findDatabase } from './findDatabase.ts'

export function createDatabasesFeature() {
  return { actions: databaseActions }
}
