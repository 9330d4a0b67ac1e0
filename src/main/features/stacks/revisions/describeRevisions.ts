// Adds the facts to a stack's revisions that depend on the other revisions, or on the swarm.
import { isBuiltImage, parseBuiltImage } from '#shared/apps/localImages.ts'
import type { StackRevision } from '#shared/model/swarm/stack.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import type { Clusters } from '#core/state/clusters.ts'
import { readLiveSwarm, type LiveSwarm } from '../model/readLiveSwarm.ts'
import { selectKeptRevisions } from './keptRevisions.ts'
import { findLiveMarks } from './liveMarks.ts'
import { findPreviousRelease } from './previousRelease.ts'
import type { StoredRevision } from './revisionTable.ts'

/** Omits the services' specs if the newest revision succeeded, because its marks do not depend on them. */
export async function readRevisions(
  clusters: Clusters,
  connectionId: string,
  history: readonly StoredRevision[],
  signal: AbortSignal,
): Promise<StackRevision[]> {
  const { outcome = 'converged', stack } = history[0]?.revision ?? {}
  const specs =
    outcome === 'converged'
      ? undefined
      : await readLiveSwarm(await clusters.engine(connectionId, signal), signal, { stack, configs: [] })
  return describeRevisions(history, clusters.get(connectionId).feed.state, specs)
}

/** The parameters are those of `findLiveMarks`. */
export function describeRevisions(
  history: readonly StoredRevision[],
  state: Pick<ClusterState, 'services' | 'tasks' | 'nodes'>,
  specs?: LiveSwarm,
): StackRevision[] {
  const marks = findLiveMarks(history, state, specs)
  const previous = findPreviousRelease(history)
  const kept = new Set(selectKeptRevisions(history).flatMap(({ document }) => Object.values(document.images)))
  const labels = new Set([...state.nodes.values()].flatMap((node) => Object.keys(node.labels)))
  const isPruned = (image: string): boolean => {
    const built = parseBuiltImage(image)
    return built !== null && !kept.has(image) && !labels.has(built.label)
  }
  return history.map((each) => {
    const { images, restores, plan } = each.document
    const builds = [...new Set(Object.values(images))].filter(isBuiltImage)
    // An edit copies the document of a rollback, but has no plan.
    const restored = plan && history.find(({ revision }) => revision.id === restores)
    return {
      ...each.revision,
      ...(marks.has(each) && { live: marks.get(each) }),
      ...(each === previous && { isPrevious: true }),
      ...(restored && { rollbackTo: restored.revision.number }),
      ...(builds.length > 0 && { builds }),
      ...(builds.some(isPruned) && { isBuildRemoved: true }),
    }
  })
}
