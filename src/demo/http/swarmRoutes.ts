// Routes under /swarm: settings, keys and this node's membership.
import { z } from 'zod'
import { DockerApiError, rpcError } from '../dockerApiError.ts'
import { joinTokens, swarmSpec, unlockKeyOf } from '../swarm/swarmState.ts'
import { markNodeDown } from '../swarm/nodes.ts'
import { updateSwarm } from '../swarm/updateSwarm.ts'
import { initSwarm } from '../swarm/initSwarm.ts'
import { parseVersion } from '../swarm/services.ts'
import { swarmView } from './systemResponses.ts'
import { isTrue } from './readRoutes.ts'
import type { RouteResponse, RouteContext, Route } from './router.ts'
import { getDefaultNode } from './dockerResponses.ts'

const joinBodySchema = z.looseObject({
  RemoteAddrs: z.array(z.string()).nullish(),
  JoinToken: z.string().default(''),
})
const initBodySchema = z.looseObject({
  Availability: z.string().default(''),
  AutoLockManagers: z.boolean().optional(),
})

export const swarmRoutes: readonly Route[] = [
  { method: 'POST', path: '/swarm/init', handle: init },
  { method: 'POST', path: '/swarm/join', handle: join },
  { method: 'POST', path: '/swarm/leave', handle: leave },
  {
    method: 'POST',
    path: '/swarm/unlock',
    handle: ({ simulation: { cluster } }) => {
      if (cluster.swarm.left) throw notManager()
      throw new DockerApiError(409, 'swarm is not locked')
    },
  },
  {
    method: 'GET',
    path: '/swarm',
    handle: ({ simulation: { cluster } }) => ({
      json: { ...swarmView(cluster), JoinTokens: joinTokens(cluster.swarm) },
    }),
  },
  {
    method: 'GET',
    path: '/swarm/unlockkey',
    handle: ({ simulation: { cluster } }) => ({ json: { UnlockKey: unlockKeyOf(cluster.swarm) } }),
  },
  { method: 'POST', path: '/swarm/update', handle: update },
]

export function needsManager(path: string): boolean {
  return (
    /^\/(?:nodes|services|tasks|secrets|configs)(?:\/|$)/.test(path) ||
    ['/swarm', '/swarm/unlockkey', '/swarm/update'].includes(path)
  )
}

export const notManager = (): DockerApiError =>
  new DockerApiError(
    503,
    'This node is not a swarm manager. Use "docker swarm init" or "docker swarm join" to connect this node to swarm and try again.',
  )

export const alreadyInSwarm = (): DockerApiError =>
  new DockerApiError(
    503,
    'This node is already part of a swarm. Use "docker swarm leave" to leave this swarm and join another one.',
  )

async function init({ simulation: { cluster, orchestrator }, body }: RouteContext): Promise<RouteResponse> {
  const { Availability, AutoLockManagers } = await body(initBodySchema)
  if (!cluster.swarm.left) throw alreadyInSwarm()
  if (!['', 'active', 'pause', 'drain'].includes(Availability))
    throw new DockerApiError(400, `invalid Availability: "${Availability}"`)
  initSwarm(cluster, orchestrator, {
    availability: Availability || 'active',
    autolock: AutoLockManagers ?? false,
  })
  return { json: getDefaultNode(cluster)?.ID ?? '' }
}

/** Always fails, because there is no other swarm to join. */
async function join({ simulation: { cluster }, body }: RouteContext): Promise<RouteResponse> {
  const { RemoteAddrs, JoinToken } = await body(joinBodySchema)
  if (!cluster.swarm.left) throw alreadyInSwarm()
  const [address = ''] = RemoteAddrs ?? []
  if (address === '') throw new DockerApiError(400, 'at least 1 RemoteAddr is required to join')
  if (!/^SWMTKN-1-[a-z0-9]{50}-[a-z0-9]{25}$/.test(JoinToken))
    throw new DockerApiError(500, 'invalid join token')
  const hostAndPort = /:\d+$/.test(address) ? address : `${address}:2377`
  throw rpcError(
    503,
    'Unavailable',
    `connection error: desc = "transport: Error while dialing dial tcp ${hostAndPort}: connect: connection refused"`,
  )
}

function leave({ simulation: { cluster }, localNode, query }: RouteContext): RouteResponse {
  if (localNode !== undefined && localNode !== getDefaultNode(cluster)) {
    if (localNode.ManagerStatus && !isTrue(query.get('force')))
      throw new DockerApiError(503, formatLeaveWarning(cluster.nodes.values()))
    markNodeDown(cluster, localNode)
    return {}
  }
  if (cluster.swarm.left) throw new DockerApiError(503, 'This node is not part of a swarm')
  if (!isTrue(query.get('force'))) throw new DockerApiError(503, formatLeaveWarning(cluster.nodes.values()))
  cluster.swarm.left = true
  return {}
}

function formatLeaveWarning(
  nodes: Iterable<{ readonly ManagerStatus?: { readonly Reachability: string } }>,
): string {
  const managers = [...nodes].flatMap(({ ManagerStatus }) => ManagerStatus ?? [])
  const reachable = managers.filter(({ Reachability }) => Reachability === 'reachable').length
  const prefix = 'You are attempting to leave the swarm on a node that is participating as a manager. '
  if (managers.length <= 1)
    return `${prefix}Removing the last manager erases all current state of the swarm. Use \`--force\` to ignore this message. `
  const losesQuorum = reachable - 1 < Math.floor(managers.length / 2) + 1
  const quorum = losesQuorum
    ? `Removing this node leaves ${reachable - 1} managers out of ${managers.length}. Without a Raft quorum your swarm will be inaccessible. `
    : ''
  return `${prefix}${quorum}The only way to restore a swarm that has lost consensus is to reinitialize it with \`--force-new-cluster\`. Use \`--force\` to suppress this message.`
}

async function update({ simulation: { cluster }, query, body }: RouteContext): Promise<RouteResponse> {
  const version = parseVersion(query.get('version'), 'swarm')
  const rotates = (name: string): boolean => isTrue(query.get(name))
  updateSwarm(cluster, version, await body(swarmSpec), {
    worker: rotates('rotateWorkerToken'),
    manager: rotates('rotateManagerToken'),
    unlockKey: rotates('rotateManagerUnlockKey'),
  })
  return {}
}
