// What can be done with services.
export { create } from './create.ts'
export { edit } from './edit.ts'
export { exec } from './exec.ts'
export { image } from './image.ts'
export { remove } from './remove.ts'
export { restart } from './restart.ts'
export { rollBack } from './rollBack.ts'
export { scale } from './scale.ts'
