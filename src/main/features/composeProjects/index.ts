// Manages Compose projects, and converts them to stacks.
import { socketOf } from '#core/dockerEndpoints/endpoint.ts'
import type { Core } from '#core/core.ts'
import { bindTools } from '#core/actions/defineAction.ts'
import { ExpiringStore } from '../images/index.ts'
import { standaloneHandlers } from './handlers.ts'
import type { ProjectBundle } from './projectBundle.ts'
import type { ProjectTools } from './projectTools.ts'
import { standaloneActions } from './actions.ts'

export { listNodeProjects } from './listNodeProjects.ts'
export { prepareConversion } from './convert/prepareConversion.ts'

export function createComposeProjectsFeature(
  { clusters, nodeConnections }: Core,
  { stacks }: Pick<ProjectTools, 'stacks'>,
) {
  const projects = new ExpiringStore<ProjectBundle>({ label: 'project' })
  return {
    actions: bindTools(standaloneActions, (tools): ProjectTools => ({
      ...tools,
      stacks,
      project: (id) => projects.get(id),
    })),
    handlers: {
      standalone: standaloneHandlers({
        clusters,
        projects,
        connectedHost: (id, signal) => nodeConnections.connectedHost(id, signal),
        nodeHost: (id, nodeId, signal) => nodeConnections.host(id, nodeId, signal),
        socketOf: (id) => socketOf(clusters.connection(id).endpoint),
      }),
    },
  }
}
