import { defineAction } from '#core/actions/defineAction.ts'
import { createBackups } from './create/createBackups.ts'
import { testDefinition } from './clusterDefinitions/testDefinition.ts'
import { previewBackup } from './create/previewBackup.ts'
import { previewRestore } from './restore/previewRestore.ts'
import { previewRemoval, removeBackups } from './maintenance/removeBackups.ts'
import { restoreBackup } from './restore/restoreBackup.ts'
import { previewTest, testBackup } from './maintenance/testBackup.ts'
import type { BackupTools } from './backupTools.ts'

const create = defineAction<'backup.create', BackupTools>({ preview: previewBackup, run: createBackups })
const test = defineAction<'backup.test', BackupTools>({ preview: previewTest, run: testBackup })
const restore = defineAction<'backup.restore', BackupTools>({ preview: previewRestore, run: restoreBackup })
const remove = defineAction<'backup.remove', BackupTools>({ preview: previewRemoval, run: removeBackups })

export const backupActions = {
  'backup.create': create,
  'backup.test': test,
  'backup.testDefinition': testDefinition,
  'backup.restore': restore,
  'backup.remove': remove,
}
