import { replaceOne } from './replaceTask.ts'

export const taskActions = {
  'task.replace': replaceOne,
}
