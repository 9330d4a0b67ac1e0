// Finds out why a node is down by connecting to it and reading its own `docker info`.
import { z } from 'zod'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { readMembership, type SwarmMembership } from '#core/docker/membership/swarmMembership.ts'
import { hostOf } from '#core/docker/membership/savedSwarmAddresses.ts'
import { toAppError } from '#core/docker/toAppError.ts'
import type { Host } from '#core/hosts/host.ts'
import { isRaftStateDamaged } from '#core/state/damagedRaftState.ts'
import { findNewAddress, isSameNetwork } from '#core/hosts/lostAddress.ts'
import { readServerAddresses } from '#core/hosts/serverAddresses.ts'
import { describeExpiredCertificate } from '#core/state/expiredCertificate.ts'
import type { LostNodeResult } from '#core/state/health/resourcePressure.ts'

export type LostNodeDiagnosis = Omit<LostNodeResult, 'kind' | 'id'>
type LostNode = Pick<SwarmNode, 'id' | 'hostname'>

const NO_RESPONSE_CODES = new Set([
  'ssh.unreachable',
  'ssh.jumpFailed',
  'docker.unreachable',
  'timeout',
  'link.lost',
])
const rejoinIfMoved = { remedy: 'If the server has a new IP address, rejoin it.', rejoin: { address: null } }
const otherMachineDetails = z.object({
  name: z.string(),
  nodeId: z.string(),
  state: z.string(),
  error: z.string().default(''),
})

/** Pass errors to `describeProbeError`. */
export async function probeLostNode(
  node: LostNode,
  host: Host,
  signal: AbortSignal,
): Promise<LostNodeDiagnosis> {
  const membership = await readMembership(await host.engine(signal), signal)
  const { nodeId, name, nodeAddress: old } = membership
  // A manager that cannot join Raft from its new address reports no node ID.
  const isSameNode = nodeId === null ? name === node.hostname : nodeId === node.id
  const now = isSameNode && old !== '' ? findNewAddress(old, await readServerAddresses(host, signal)) : null
  if (now === null || !isSameNetwork(old, now)) return describeMembership(node, membership)
  return {
    probeResult: `it is now at ${now}, but still advertises ${old}`,
    fix: { remedy: `Give ${node.hostname} its old address back, or rejoin it.`, rejoin: { address: now } },
  }
}

export function describeProbeError(node: LostNode, thrown: unknown): LostNodeDiagnosis {
  const { code, message, details } = toAppError(thrown, 'Reaching the node')
  const { id, hostname: name } = node
  const found = code === 'nodeLink.otherMachine' ? otherMachineDetails.safeParse(details).data : undefined
  if (found !== undefined) return describeMembership(node, { ...found, managers: [] })
  if (code === 'docker.notRunning')
    return {
      probeResult: 'SSH is responding, but Docker is not running',
      fix: {
        remedy: `Start Docker on ${name}.`,
        action: { label: 'Start Docker…', action: { kind: 'swarm.startEngine', node: id, name: name || id } },
      },
    }
  if (NO_RESPONSE_CODES.has(code))
    return {
      probeResult: 'the server responds neither to the managers nor to Swarmdeck',
      fix: {
        remedy: 'Check the server’s power and network. If it has a new IP address, rejoin it.',
        rejoin: { address: null },
      },
    }
  const probeResult = 'Swarmdeck cannot connect to it to find the cause'
  // DHCP may have given the address to another machine.
  if (code === 'ssh.hostKeyChanged')
    return { probeResult, fix: { ...rejoinIfMoved, remedy: `${message} ${rejoinIfMoved.remedy}` } }
  return { probeResult, fix: { remedy: message } }
}

function describeMembership(
  { id, hostname }: LostNode,
  {
    name,
    nodeId,
    state,
    error,
    managers,
  }: Pick<SwarmMembership, 'name' | 'nodeId' | 'error' | 'managers'> & { readonly state: string },
): LostNodeDiagnosis {
  // Docker reports no node ID unless its swarm component is running.
  if (nodeId ? nodeId !== id : name !== hostname)
    return { probeResult: 'its address now belongs to a different node', fix: rejoinIfMoved }
  if (state === 'inactive')
    return { probeResult: 'its host is running, but has left the swarm', hasLeft: true }
  if (state === 'locked')
    return {
      probeResult: 'it is locked because Docker restarted',
      fix: {
        remedy: `Unlock ${hostname} in Swarmdeck, or run “docker swarm unlock” on it.`,
        action: { label: 'Unlock…', action: { kind: 'swarm.unlock', allManagers: true } },
      },
    }
  if (isRaftStateDamaged(error))
    return {
      probeResult: 'its Raft state is damaged',
      fix: {
        remedy: `Its volumes are not affected. Run “docker swarm leave --force” on ${hostname}, remove it from the node list, and add it again.`,
        evidence: error,
      },
    }
  const expired = describeExpiredCertificate(error)
  if (expired !== null)
    return {
      probeResult: 'its swarm certificate has expired',
      fix: {
        remedy: `${expired}. If that time is wrong, correct the clock and restart Docker. Otherwise, run “docker swarm leave --force” on ${hostname}, and add it to the swarm again.`,
      },
    }
  if (state === 'error')
    return { probeResult: `Docker is running, but swarm mode has failed${error === '' ? '' : `: ${error}`}` }
  const addresses = managers.flatMap((manager) => (manager.nodeId === id ? [] : manager.address)).sort()
  return {
    probeResult: 'Docker is running, but is not connected to the managers',
    managers: addresses.map(hostOf),
    fix: {
      remedy: `Check that ${hostname} can reach ${addresses.join(', ') || 'the managers on 2377/tcp'}.`,
      ...(error !== '' && { evidence: error }),
    },
  }
}
