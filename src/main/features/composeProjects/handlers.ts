// Request handlers for Compose projects.
import type { ExpiringStore } from '../images/index.ts'
import { listNodeProjects } from './listNodeProjects.ts'
import type { Handlers } from '#shared/contract/index.ts'
import type { Host } from '#core/hosts/host.ts'
import { expandPath } from '#core/platform/paths.ts'
import { findCompose, type ComposeCli } from './findCompose.ts'
import { inspectRemoteProject } from './inspectRemoteProject.ts'
import { createProjectBundle, type ProjectBundle } from './projectBundle.ts'
import { listProjects } from './listProjects.ts'
import type { ClusterReader } from '#core/state/clusterReader.ts'
import { constraintFor } from '#shared/swarm/nodeIdentity.ts'
import { describeServices, inspectProject } from './convert/inspectProject.ts'
import { readProjectFiles } from './convert/readProjectFiles.ts'
import { recoverVariables } from './convert/recoverVariables.ts'
import { getProjectNode } from './projectNode.ts'

export interface StandaloneDeps {
  readonly clusters: ClusterReader
  readonly projects: ExpiringStore<ProjectBundle>
  readonly connectedHost: (connectionId: string, signal: AbortSignal) => Promise<Host>
  readonly nodeHost: (connectionId: string, nodeId: string, signal: AbortSignal) => Promise<Host>
  readonly socketOf: (connectionId: string) => string | null
}

export function standaloneHandlers(deps: StandaloneDeps): Handlers['standalone'] {
  const { clusters, projects, connectedHost, nodeHost, socketOf } = deps
  const find = async (connectionId: string, signal: AbortSignal): Promise<ComposeCli> => {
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
    nodeProjects: ({ connectionId }, { signal }) => listNodeProjects(deps, connectionId, signal),
    readProject: async ({ connectionId, nodeId, name }, { signal }) => {
      const state = await clusters.get(connectionId).feed.synced(signal)
      const node = getProjectNode(state, nodeId)
      const host = await nodeHost(connectionId, nodeId, signal)
      const found = await inspectProject(await host.engine(signal), name, signal)
      const location = {
        hostname: node.hostname,
        constraint: constraintFor(node, state.nodes),
        folder: found.folder,
      }
      const { source, unread } = await readProjectFiles(host, found, signal)
      return {
        source: { ...source, env: recoverVariables(source, found) },
        unread,
        project: { nodeId, name, ...location, services: describeServices(found) },
      }
    },
    ps: async ({ connectionId, project }, { signal }) => {
      const all = await listProjects(await clusters.engine(connectionId, signal), signal, project)
      return all[0]?.containers ?? []
    },
    hold: async ({ source, folder }, { signal }) => {
      const project = await createProjectBundle(source, folder && expandPath(folder), signal)
      return { id: projects.add(project), files: project.files, bytes: project.bytes }
    },
    unset: async ({ connectionId, project, held }, { signal }) => {
      const files = projects.get(held)
      if (files.unset.length === 0) return []
      return [...(await inspectRemoteProject(await find(connectionId, signal), project, files, signal)).unset]
    },
  }
}
