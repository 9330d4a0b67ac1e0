import { replaceTask } from './replaceTask.ts'

export const taskActions = {
  'task.replace': replaceTask,
}
