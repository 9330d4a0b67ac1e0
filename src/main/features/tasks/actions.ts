// What can be done with tasks.
export { replaceOne as replace } from './replaceTask.ts'
