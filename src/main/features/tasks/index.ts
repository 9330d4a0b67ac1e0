// Inspects and replaces tasks, and provides access to the files in their containers.
import type { Core } from '../../core/core.ts'
import { Uploads } from './files/uploads.ts'
import { tasksHandlers } from './handlers.ts'
import { taskActions } from './actions.ts'

export { statPath } from './files/archive.ts'
export { readContainerExit, readRawTask } from './taskContainer.ts'

export function createTasksFeature({ store, clusters, nodeConnections, work }: Core) {
  const uploads = new Uploads()
  work.signal.addEventListener('abort', () => uploads.close())
  return {
    handlers: { tasks: tasksHandlers({ clusters, nodeConnections, uploads, audit: store.audit, work }) },
    actions: taskActions,
  }
}
