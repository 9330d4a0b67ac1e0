// Managed databases for apps.
import { databaseActions } from './actions.ts'

export function createDatabasesFeature() {
  return { actions: databaseActions }
}
