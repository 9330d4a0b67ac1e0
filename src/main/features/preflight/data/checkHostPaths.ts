// Refuses an update that mounts a host path that no eligible node has, because the new tasks could not start.
import { isDesktopNode } from '#shared/swarm/capabilities.ts'
import { isStoppedSpec } from '#core/state/read/stoppedSpec.ts'
import { findEligibleNodes, readCleanMounts, planHostFolders, replicaCount } from '../../services/index.ts'
import type { ProposedService } from '#core/actions/proposal.ts'
import type { Check, Facts, PreflightProblem } from '../check.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'

export const checkHostPaths: Check = async (services, facts) =>
  (await Promise.all(services.map((each) => checkService(each, facts)))).flat()

async function checkService(service: ProposedService, facts: Facts): Promise<PreflightProblem[]> {
  const { name, before, after, restarts } = service
  const known = facts.hostPaths?.filter(({ item }) => item === name)
  const isSkipped = facts.isViewer || facts.managesData || isStoppedSpec(after) || replicaCount(after) === 0
  if (before === null || !restarts || isSkipped) return known ?? []
  // The running tasks show that their paths exist.
  const existing = readCleanMounts(before).map(({ Source }) => Source)
  const context = { ...facts, existing, mayCreate: facts.mayCreateFolders }
  const missing = (known ?? (await planHostFolders([service], context)).findings).find(
    ({ code, hostPath }) => code === 'plan.hostPathMissing' && !existing.includes(hostPath),
  )
  if (missing === undefined || (await facts.readRunningTasks(service)).length === 0) return known ?? []
  const nodes = findEligibleNodes(name, after, [...facts.nodes.values()])
  if (!(await Promise.all(nodes.map((node) => seesDockerPaths(node, facts)))).every(Boolean))
    return known ?? []
  const harm = { kind: 'outage', code: 'volume.mountFailed' } as const
  return (known ?? [missing]).map((each) => (each === missing ? { ...each, harm } : each))
}

/** With a local socket, Docker may run in a VM, or Swarmdeck in a pipeline's container. Their paths then differ. */
const seesDockerPaths = (node: SwarmNode, { nodeHost, signal }: Facts): Promise<boolean> =>
  nodeHost(node.id, signal).then(
    ({ overSsh }) => overSsh === true && !isDesktopNode(node),
    () => false,
  )
