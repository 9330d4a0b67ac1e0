// Refuses an update that mounts a host path that no eligible node has, because the new tasks could not start.
import { isDesktopNode } from '../../../shared/swarm/capabilities.ts'
import { isStoppedSpec } from '../../core/state/read/stoppedSpec.ts'
import { findEligibleNodes, mountsOf, planHostFolders, replicaCount } from '../services/index.ts'
import { forEachService, type Facts } from './check.ts'
import type { SwarmNode } from '../../../shared/model/swarm/node.ts'

export const checkHostPaths = forEachService(async (service, facts) => {
  const { name, before, after, restarts } = service
  const isSkipped = facts.isViewer || facts.managesData || isStoppedSpec(after) || replicaCount(after) === 0
  if (before === null || !restarts || isSkipped) return null
  // The running tasks show that their paths exist.
  const existing = mountsOf(before).map(({ Source }) => Source)
  const { findings } = await planHostFolders([service], {
    ...facts,
    existing,
    mayCreate: facts.mayCreateFolders,
  })
  const missing = findings.find(({ code }) => code === 'plan.hostPathMissing')
  if (missing === undefined || (await facts.readRunningTasks(service)).length === 0) return null
  const nodes = findEligibleNodes(name, after, [...facts.nodes.values()])
  const isCertain = (await Promise.all(nodes.map((node) => seesDockerPaths(node, facts)))).every(Boolean)
  return isCertain ? { ...missing, harm: { kind: 'outage', code: 'volume.mountFailed' } } : null
})

/** With a local socket, Docker may run in a VM, or Swarmdeck in a pipeline's container. Their paths then differ. */
const seesDockerPaths = (node: SwarmNode, { nodeHost, signal }: Facts): Promise<boolean> =>
  nodeHost(node.id, signal).then(
    ({ overSsh }) => overSsh === true && !isDesktopNode(node),
    () => false,
  )
