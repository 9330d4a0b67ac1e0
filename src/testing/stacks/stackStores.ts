import { openMemoryDatabase } from '#core/store/database.ts'
import { Secrets } from '#core/store/secrets.ts'
import { revisionTable } from '../../main/features/stacks/revisions/revisionTable.ts'
import {
  createFingerprintStore,
  createVariableStore,
} from '../../main/features/stacks/revisions/variableStore.ts'
import { keychain } from '../appFixture.ts'

export function createStackStores() {
  const database = openMemoryDatabase()
  const secrets = new Secrets(database, keychain, () => {})
  return {
    revisions: revisionTable(database),
    variables: createVariableStore(secrets),
    marks: createFingerprintStore(secrets),
  }
}
