// Forces a new cluster from one manager's state, and explains what to do with the other nodes.
import { AppError } from '#shared/errors.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { joinCommand, maskedToken } from '#shared/actions/cluster.ts'
import { abortAfter } from '#shared/util/withTimeout.ts'
import type { Engine } from '#core/docker/engine.ts'
import { retryTransient } from '#core/dockerRestart/retryTransient.ts'
import { hostOf, withPort } from '#core/docker/membership/savedSwarmAddresses.ts'
import { initSwarm, readMembership } from '#core/docker/membership/swarmMembership.ts'
import { listNodes } from '#core/state/read/nodes.ts'
import { lacksOverlays, overlaysHint } from '#core/state/overlayCheck.ts'
import { listServices } from '#core/docker/api/services.ts'
import type { StepProgress } from '#core/actions/steps.ts'
import { isActiveManager, waitForMembership } from '../engine/restartChecks.ts'

export interface NewClusterOptions {
  /** The node name, used in messages. */
  readonly name: string
  readonly engine: (signal: AbortSignal) => Promise<Engine>
  readonly advertise: string
  /** The original listen address. Defaults to 0.0.0.0:2377. */
  readonly listen?: string
  readonly dataPath?: string
  readonly autolock: boolean
  /** True if Docker was started with swarm mode inactive, while the old swarm data is still on disk. */
  readonly outside?: boolean
}

/** Allows time for the node to leave the old Raft cluster and elect itself. */
const INIT_TIMEOUT_MS = 120_000
const LEADER_TIMEOUT_MS = 90_000

/**
 * Calls POST /swarm/init with ForceNewCluster. If the response is lost, checks the node's state instead.
 * Throws Docker's error or `timeout` if no new cluster was started.
 */
export async function* startNewCluster(
  { name, engine, advertise, listen, dataPath, autolock, outside = false }: NewClusterOptions,
  signal: AbortSignal,
): AsyncGenerator<StepProgress> {
  const options = {
    advertiseAddr: advertise,
    listenAddr: listen,
    dataPathAddr: dataPath,
    autolock,
    forceNewCluster: true,
  }
  const sendInit = async (): Promise<void> => {
    // Ignore the user's stop signal, because Docker would continue anyway and the result would be unknown.
    const deadline = abortAfter(INIT_TIMEOUT_MS)
    try {
      const docker = await engine(deadline)
      const { manager, state } = await readMembership(docker, deadline)
      // Check the node's state first, because Docker 20.10 hangs completely if a node that is not a manager
      // is asked to force a new cluster.
      const isReady = manager ? state !== 'locked' : outside && state === 'inactive'
      if (!isReady) {
        throw new AppError(
          'swarm.notManager',
          `${name} is not currently a manager. Its swarm state is “${state}”.`,
          {
            hint: 'Check the Docker log on the node.',
          },
        )
      }
      await initSwarm(docker, options, deadline)
    } catch (error) {
      if (!deadline.aborted) throw error
      throw new AppError(
        'timeout',
        `${name} did not become the only manager within ${INIT_TIMEOUT_MS / 1000} s.`,
        {
          hint: 'Check the Docker log on the node.',
          cause: error,
        },
      )
    }
  }
  yield { detail: `Forcing a new cluster on ${name}` }
  try {
    await sendInit()
  } catch (error) {
    if (!(error instanceof AppError) || (error.code !== 'link.lost' && error.code !== 'timeout')) throw error
    const reason = error.code === 'timeout' ? 'The request timed out' : 'The connection was lost'
    yield {
      detail: `${reason}; checking the result`,
      log: [`${reason} before Docker responded`],
    }
    // Docker may still be processing the init request, so wait for the result. If this step failed now,
    // Swarmdeck would roll back the swarm state while Docker is still using that state.
    const isSoleManager = yield* retryTransient(
      async (attemptSignal) => isOnlyManager(name, await engine(attemptSignal), attemptSignal),
      {
        signal,
        limitMs: INIT_TIMEOUT_MS,
      },
    )
    if (isSoleManager) return
    if (error.code === 'timeout') throw error
    await sendInit()
  }
}

/** Throws `timeout` while the init is still in progress, so that the caller retries. */
async function isOnlyManager(name: string, engine: Engine, signal: AbortSignal): Promise<boolean> {
  const membership = await readMembership(engine, signal)
  const { state, manager } = membership
  // The node temporarily reports that it is not a manager while its swarm component restarts.
  if (!manager && (state === 'pending' || state === 'active'))
    throw new AppError('timeout', `${name} is still starting the new cluster.`)
  if (!isActiveManager(membership)) return false
  return (await listNodes(engine, signal)).filter(({ manager }) => manager !== null).length === 1
}

export interface ClusterSummary {
  readonly others: readonly SwarmNode[]
  readonly services: number
  /** The node's address in the Raft state, such as `10.0.0.11:2377`. Empty if not reported. */
  readonly known: string
}

/** Waits until the node is the leader and can list nodes and services. */
export async function* waitForLeadership(
  { name, engine }: Pick<NewClusterOptions, 'name' | 'engine'>,
  signal: AbortSignal,
): AsyncGenerator<StepProgress, ClusterSummary> {
  const membership = yield* waitForMembership(isActiveManager, {
    engine,
    name,
    key: '',
    signal,
    timeoutMs: LEADER_TIMEOUT_MS,
  })
  const areOverlaysBroken = yield* retryTransient(
    async (attemptSignal) => lacksOverlays(await engine(attemptSignal), attemptSignal),
    {
      signal,
      limitMs: LEADER_TIMEOUT_MS,
    },
  )
  if (areOverlaysBroken) {
    const detail = `${name} is the leader, but cannot create overlay networks`
    yield { detail, log: [`${detail}. ${overlaysHint}`] }
  }
  return yield* retryTransient(
    async (attemptSignal) => {
      const docker = await engine(attemptSignal)
      const [nodes, services] = await Promise.all([
        listNodes(docker, attemptSignal),
        listServices(docker, attemptSignal),
      ])
      const others = nodes.filter(({ id }) => id !== membership.nodeId)
      const known = nodes.find(({ id }) => id === membership.nodeId)?.manager?.address ?? ''
      return { others, services: services.length, known }
    },
    { signal, limitMs: LEADER_TIMEOUT_MS },
  )
}

/**
 * Tells the user how the other nodes get back into the swarm. They reconnect automatically if their
 * certificates are valid and this manager's address has not changed.
 * @param known whether this manager still has the address that the other nodes know
 * @param expired whether this manager's certificate had expired
 * @param join the address at which nodes join this manager, with or without a port
 */
export function describeRejoinSteps(
  others: readonly SwarmNode[],
  { known, expired, join }: { readonly known: boolean; readonly expired: boolean; readonly join: string },
): string[] {
  if (others.length === 0) return []
  if (known && !expired) {
    return [
      'The other nodes will reconnect automatically once they can reach this node. Former managers will regain their role within two minutes.',
    ]
  }
  const reason = known
    ? 'The other nodes’ certificates may also have expired while the swarm had no leader. Any node that does not reconnect must leave and rejoin:'
    : 'The other nodes still use the old address, so each must leave and rejoin:'
  return [
    reason,
    ...others.map(({ hostname, address }) => {
      const nodeLabel = address === '' || address === '0.0.0.0' ? hostname : `${hostname} (${address})`
      return `${nodeLabel}: docker swarm leave --force, then ${joinCommand(maskedToken, withPort(join))}`
    }),
    'The nodes will rejoin with new IDs. Afterward, remove their old entries with docker node rm --force on this node.',
  ]
}

/**
 * Returns the instructions for a test restore. The original swarm is still running, so its nodes must not
 * join the restored copy.
 */
export const describeTestRestore = (name: string, reportedBy: string): string[] => [
  `The original swarm is still running: ${reportedBy} reports that it has a leader. Do not change the nodes of the original swarm.`,
  `${name} now runs a test copy of that swarm. To delete the copy, run this on ${name}: docker swarm leave --force`,
]

/**
 * Returns instructions for updating the address of a manager that was restored on another server, or an empty
 * list if its address is unchanged.
 *
 * After such a restore, the Raft state still contains the old address (`known`). A manager that joins would
 * try to reach the old address, and the swarm would lose quorum. To make Docker store the new address, the
 * restored manager must be demoted and promoted again.
 */
export function describeOldAddressFix(name: string, known: string, advertise: string): string[] {
  const oldHost = hostOf(known)
  const currentHost = hostOf(advertise)
  if (oldHost === '' || oldHost === currentHost) return []
  const oldCidr = `${oldHost}/${oldHost.includes(':') ? 128 : 32}`
  const device = `"$(ip -o addr | awk '/ ${currentHost.replaceAll('.', '\\.')}\\//{print $2; exit}')"`
  return [
    `Docker still directs other managers to ${name}’s old address, ${oldHost}.`,
    `Add another node as a worker. The Cluster page will then offer to update the address of ${name}.`,
    'To update the address manually, follow these steps before any manager joins:',
    `on ${name}: sudo ip addr add ${oldCidr} dev ${device}`,
    `then join another node as a manager, using ${withPort(advertise)}`,
    `on the new manager: docker node demote ${name}, and once ${name} is a worker: docker node promote ${name}`,
    `on ${name}: sudo ip addr del ${oldCidr} dev ${device}`,
  ]
}
