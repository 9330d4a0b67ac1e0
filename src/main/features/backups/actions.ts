// What makes, tests, restores and removes backups.
import { defineAction } from '../../core/actions/define.ts'
import { createBackups } from './createBackups.ts'
import { previewBackup } from './previewBackup.ts'
import { previewRestore } from './previewRestore.ts'
import { previewRemoval, removeCopies } from './removeCopies.ts'
import { restoreCopy } from './restoreCopy.ts'
import { previewTest, testCopy } from './testCopy.ts'

export const create = defineAction<'backup.create'>({ preview: previewBackup, run: createBackups })
export const test = defineAction<'backup.test'>({ preview: previewTest, run: testCopy })
export const restore = defineAction<'backup.restore'>({ preview: previewRestore, run: restoreCopy })
export const remove = defineAction<'backup.remove'>({ preview: previewRemoval, run: removeCopies })
