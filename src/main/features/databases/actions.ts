// What changes the databases of apps.
export { add } from './addDatabase.ts'
export { attach, detach } from './attachDatabase.ts'
export { prune } from './pruneVolume.ts'
export { raise } from './raiseVersion.ts'
export { remove } from './removeDatabase.ts'
export { switchVersion } from './switchVolume.ts'
