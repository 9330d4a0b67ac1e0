// Managed databases for apps.
import { databaseActions } from './actions.ts'

export { planAppDetach } from './appDatabaseAccess.ts'
export { findDatabase } from './findDatabase.ts'

export function createDatabasesFeature() {
  return { actions: databaseActions }
}
