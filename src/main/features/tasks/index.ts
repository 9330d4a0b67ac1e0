// Inspects and replaces tasks.
import type { Core } from '#core/core.ts'
import { tasksHandlers } from './handlers.ts'
import { taskActions } from './actions.ts'

export {
  explainMissingContainer,
  findTaskContainer,
  readContainerExit,
  readRawTask,
  type TaskContainer,
} from './taskContainer.ts'

export function createTasksFeature(core: Core) {
  return { handlers: { tasks: tasksHandlers(core) }, actions: taskActions }
}
