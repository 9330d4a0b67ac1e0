import { defineAction } from '../../core/actions/define.ts'
import { createBackups } from './createBackups.ts'
import { previewBackup } from './previewBackup.ts'
import { previewRestore } from './previewRestore.ts'
import { previewRemoval, removeCopies } from './removeCopies.ts'
import { restoreCopy } from './restoreCopy.ts'
import { previewTest, testCopy } from './testCopy.ts'
import type { BackupTools } from './tools.ts'

const create = defineAction<'backup.create', BackupTools>({ preview: previewBackup, run: createBackups })
const test = defineAction<'backup.test', BackupTools>({ preview: previewTest, run: testCopy })
const restore = defineAction<'backup.restore', BackupTools>({ preview: previewRestore, run: restoreCopy })
const remove = defineAction<'backup.remove', BackupTools>({ preview: previewRemoval, run: removeCopies })

export const backupActions = {
  'backup.create': create,
  'backup.test': test,
  'backup.restore': restore,
  'backup.remove': remove,
}
