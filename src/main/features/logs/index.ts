// Log streaming and search.
import type { Core } from '#core/core.ts'
import { logsHandlers } from './handlers.ts'

export function createLogsFeature({ clusters, nodeConnections }: Core) {
  return { handlers: { logs: logsHandlers(clusters, nodeConnections) } }
}
