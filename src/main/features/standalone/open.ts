// Compose projects on an engine without a swarm.
import { socketOf } from '../../core/endpoints/endpoint.ts'
import type { Core } from '../../core/core.ts'
import { Held } from '../images/held.ts'
import { standaloneHandlers } from './handlers.ts'
import type { Project } from './project.ts'

declare module '../../core/actions/accepted.ts' {
  interface ActionTools {
    /** A Compose project's files, by the id of standalone.hold. Errors: `input.invalid` where it is gone. */
    project(id: string): Project
  }
}

export function openProjects({ clusters, nodeLinks }: Core) {
  const projects = new Held<Project>({ what: 'project' })
  return {
    tools: { project: (id: string) => projects.get(id) },
    handlers: {
      standalone: standaloneHandlers({
        clusters,
        projects,
        connectedHost: (id, signal) => nodeLinks.connectedHost(id, signal),
        socketOf: (id) => socketOf(clusters.connection(id).endpoint),
      }),
    },
  }
}
