// A node rejects a task if it has a local network with the same name as one of the task's overlay networks.
// A manager lists only its own local networks.
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { PlanFinding } from '#shared/model/swarm/stack.ts'
import { COMPOSE_PROJECT_LABEL } from '#shared/util/dockerLabels.ts'
import { formatList } from '#core/actions/previewText.ts'
import type { StackRequests } from '#core/compose/buildDeployRequests.ts'
import { findEligibleNodes } from '../../services/index.ts'
import { isReplaced, type ProjectOnNode } from '#shared/model/swarm/runningProject.ts'
import { CONVERT_HINT } from '../../preflight/index.ts'
import type { NodeInspection } from '../model/inspectNodes.ts'
import type { LiveNetwork } from '../model/readLiveSwarm.ts'

/** Every Docker engine has these networks, so they need no check. */
const BUILT_IN_NETWORKS = new Set(['host', 'bridge', 'none', 'default', ''])

type Requests = Pick<StackRequests, 'networks' | 'externalNetworks' | 'services'>

export interface NetworkContext extends Pick<NodeInspection, 'localNetworks'> {
  readonly stack: string
  /** The networks that the connected manager lists. */
  readonly live: readonly LiveNetwork[]
  readonly managerId: string | null | undefined
  readonly nodes: readonly SwarmNode[]
  readonly replacedProject?: ProjectOnNode | undefined
}

export const listNetworkNames = ({ networks, externalNetworks }: Requests): string[] => [
  ...new Set([
    ...networks.map(({ name }) => name),
    ...externalNetworks.filter((name) => !BUILT_IN_NETWORKS.has(name)),
  ]),
]

/** Also reports missing external networks, because their remedy depends on the local networks. */
export const findNetworkConflicts = (requests: Requests, context: NetworkContext): PlanFinding[] =>
  listNetworkNames(requests).flatMap((name) => checkNetwork(name, requests, context) ?? [])

function checkNetwork(
  name: string,
  { networks, services }: Requests,
  { stack, live, localNetworks, managerId, nodes, replacedProject }: NetworkContext,
): PlanFinding | null {
  const request = networks.find((each) => each.name === name)
  // Older Docker versions let a swarm network and a local network share a name if CheckDuplicate is false.
  if (request?.body['CheckDuplicate'] === false) return null
  const isNamed = (network: LiveNetwork): boolean => network.name === name || network.id === name
  const existing = live.find((each) => isNamed(each) && each.scope === 'swarm')
  const local = nodes.flatMap(({ id, hostname }) =>
    (id === managerId ? live : (localNetworks?.get(id) ?? []))
      .filter((each) => isNamed(each) && each.scope !== 'swarm' && each.stack !== stack)
      .filter((each) => each.id !== existing?.id)
      .map(({ driver, labels }) => ({ id, hostname, driver, project: labels[COMPOSE_PROJECT_LABEL] }))
      .filter(({ project }) => !isReplaced(replacedProject, id, project)),
  )
  const base = { severity: 'error', item: name, place: null } as const
  const externalHint = `Use an overlay network with another name. To keep the name, first take down the containers that use ${name}, and run “docker network rm ${name}” on their node.`
  if (request === undefined && existing === undefined)
    return local[0] === undefined
      ? {
          ...base,
          code: 'plan.networkMissing',
          message: `The external network ${name} does not exist.`,
          hint: `Create it first: docker network create -d overlay ${name}`,
        }
      : {
          ...base,
          code: 'plan.networkScope',
          message: `The external network ${name} is a local ${local[0].driver} network on ${listHostnames(local)}, but services need an overlay network.`,
          hint: `${externalHint} Then run “docker network create -d overlay --attachable ${name}” on a manager.`,
        }
  if (local.length === 0) return null

  const placements = services
    .filter(({ spec }) => spec.TaskTemplate?.Networks?.some((each) => each.Target === name))
    .map((service) => findEligibleNodes(service.name, service.spec, nodes).map(({ id }) => id))
  // The manager refuses to create the network, wherever the tasks run.
  const preventsCreation = (id: string): boolean => existing === undefined && id === managerId
  const conflicts = local.filter(
    ({ id }) => preventsCreation(id) || placements.some((ids) => ids.includes(id)),
  )
  if (conflicts[0] === undefined) return null
  const ids = conflicts.map(({ id }) => id)
  // Swarm retries a rejected task on another node. Tasks may already run on an existing network.
  const isBlocked =
    ids.some(preventsCreation) ||
    (existing === undefined &&
      placements.some((each) => each.length > 0 && each.every((id) => ids.includes(id))))
  const { project } = conflicts[0]
  return {
    ...base,
    severity: isBlocked ? 'error' : 'warning',
    code: 'plan.nameTaken',
    kind: 'network',
    message: `A local network named ${name} already exists on ${listHostnames(conflicts)}${isBlocked ? '' : ', so tasks cannot start there'}.${project === undefined ? '' : ` It belongs to the Compose project ${project}.`}`,
    hint:
      request === undefined
        ? externalHint
        : project === undefined
          ? `If no container needs the network, run “docker network rm ${name}” on that node.`
          : CONVERT_HINT,
  }
}

const listHostnames = (nodes: ReadonlyArray<{ readonly hostname: string }>): string =>
  formatList([...new Set(nodes.map(({ hostname }) => hostname))])
