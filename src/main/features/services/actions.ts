import { create } from './createService.ts'
import { edit } from './editService.ts'
import { exec } from './exec.ts'
import { image } from './changeImage.ts'
import { remove } from './removeService.ts'
import { certificate } from './requestCertificate.ts'
import { restart } from './restart.ts'
import { rollBack } from './rollBack.ts'
import { scale } from './scale.ts'

export const serviceActions = {
  'service.scale': scale,
  'service.image': image,
  'service.edit': edit,
  'service.restart': restart,
  'service.requestCertificate': certificate,
  'service.rollback': rollBack,
  'service.remove': remove,
  'service.create': create,
  'service.exec': exec,
}
