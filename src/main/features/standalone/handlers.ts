// Compose projects on the connected host.
import type { Held } from '../images/index.ts'
import type { Handlers } from '../../../shared/contract/index.ts'
import type { Host } from '../../core/hosts/host.ts'
import { expandPath } from '../../core/platform/paths.ts'
import { findCompose, type FoundCompose } from './findCompose.ts'
import { lookThere } from './lookThere.ts'
import { projectOf, type Project } from './project.ts'
import { listProjects } from './projects.ts'
import type { ReadClusters } from '../../core/state/readClusters.ts'

export interface StandaloneParts {
  readonly clusters: ReadClusters
  readonly projects: Held<Project>
  readonly connectedHost: (connectionId: string, signal: AbortSignal) => Promise<Host>
  readonly socketOf: (connectionId: string) => string | null
}

export function standaloneHandlers(parts: StandaloneParts): Handlers['standalone'] {
  const { clusters, projects, connectedHost, socketOf } = parts
  const find = async (connectionId: string, signal: AbortSignal): Promise<FoundCompose> => {
    const engine = await clusters.engine(connectionId, signal)
    const host = await connectedHost(connectionId, signal)
    return findCompose(engine, host, socketOf(connectionId), signal)
  }
  return {
    compose: async ({ connectionId }, { signal }) => {
      const { command, version } = await find(connectionId, signal)
      return { command, version }
    },
    projects: async ({ connectionId }, { signal }) =>
      listProjects(await clusters.engine(connectionId, signal), signal),
    ps: async ({ connectionId, project }, { signal }) => {
      const all = await listProjects(await clusters.engine(connectionId, signal), signal, project)
      return all[0]?.containers ?? []
    },
    hold: async ({ source, folder }, { signal }) => {
      const project = await projectOf(source, folder && expandPath(folder), signal)
      return { id: projects.keep(project), files: project.files, bytes: project.bytes }
    },
    unset: async ({ connectionId, project, held }, { signal }) => {
      const files = projects.get(held)
      if (files.unset.length === 0) return []
      return [...(await lookThere(await find(connectionId, signal), project, files, signal)).unset]
    },
  }
}
