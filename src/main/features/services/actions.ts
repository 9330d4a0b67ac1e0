import { create } from './create.ts'
import { edit } from './edit.ts'
import { exec } from './exec.ts'
import { image } from './image.ts'
import { remove } from './remove.ts'
import { restart } from './restart.ts'
import { rollBack } from './rollBack.ts'
import { scale } from './scale.ts'

export const serviceActions = {
  'service.scale': scale,
  'service.image': image,
  'service.edit': edit,
  'service.restart': restart,
  'service.rollback': rollBack,
  'service.remove': remove,
  'service.create': create,
  'service.exec': exec,
}
