// Polls a promotion or demotion until the node has joined or left the manager quorum.
import { AppError } from '#shared/errors.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { getNode } from '../state/read/nodes.ts'
import { isNotFound } from '../docker/notFound.ts'
import type { ProgressPoller, PollStatus } from './progressPoller.ts'

type Role = SwarmNode['role']

/**
 * A ready node normally becomes a manager within seconds. This limit is much higher, because the leader can
 * stall for 90 seconds after another manager has joined (seen with Engine 20.10 on a busy host).
 */
const PROMOTION_STUCK_AFTER_MS = 120_000

/**
 * Polls GET /nodes/{id}. If a promotion is stuck for two minutes, reports the likely cause. Docker keeps
 * trying to promote the node.
 * @param isConnectedNode whether Swarmdeck is connected through this node
 */
export function watchRoleChange(nodeId: string, role: Role, isConnectedNode: boolean): ProgressPoller {
  let name = nodeId
  let readySince: number | null = null
  let isLogged = false
  return {
    resume: () => {},
    poll: async (engine, _, signal) => {
      try {
        const node = await getNode(engine, nodeId, signal)
        name = node.hostname
        // Swarmdeck is connected to the node that was just demoted. That node is about to stop accepting
        // manager requests, so finish now and tell the user to connect to another manager.
        if (isConnectedNode && role === 'worker' && node.role === 'worker' && node.manager === null) {
          return finalStatus('converged', describeSelfDemotion(name))
        }
        const status = getRoleStatus(node, role)
        if (node.state === 'ready') readySince ??= Date.now()
        const isLate = readySince !== null && Date.now() - readySince > PROMOTION_STUCK_AFTER_MS
        if (role === 'worker' || status.state !== 'running' || !isLate) return status
        const detail = describeBlockedPromotion(node)
        const log = isLogged ? [] : [detail]
        isLogged = true
        return { ...status, detail, log }
      } catch (error) {
        if (!(error instanceof AppError)) throw error
        if (isNotFound(error))
          return finalStatus('superseded', `Someone removed ${name} during the role change`)
        // Only managers can inspect nodes, so this error confirms that the connected node is now a worker.
        if (isConnectedNode && role === 'worker' && error.code === 'swarm.notManager') {
          return finalStatus('converged', describeSelfDemotion(name))
        }
        throw error
      }
    },
  }
}

/** Resolves to null if the certificate cannot be read. */
export type CertificateCheck = (signal: AbortSignal) => Promise<boolean | null>

/**
 * Extends a demotion until the node has its worker certificate. If the node restarts any earlier, it rejoins
 * the Raft cluster and can break the quorum.
 */
export function withCertificateWait(
  poller: ProgressPoller,
  name: string,
  hasWorkerCertificate: CertificateCheck | undefined,
): ProgressPoller {
  if (hasWorkerCertificate === undefined) return poller
  return {
    resume: () => poller.resume(),
    poll: async (engine, nodes, signal) => {
      const status = await poller.poll(engine, nodes, signal)
      if (status.state !== 'converged') return status
      const isWorker = await hasWorkerCertificate(signal)
      if (isWorker === null)
        return finalStatus(
          'converged',
          `${status.detail}. Wait one minute before you restart ${name} or Docker on it`,
        )
      return isWorker
        ? status
        : runningStatus(`${name} is waiting for its worker certificate; do not restart it`)
    },
  }
}

function getRoleStatus(
  { hostname, role, state, manager }: Pick<SwarmNode, 'hostname' | 'role' | 'state' | 'manager'>,
  desired: Role,
): PollStatus {
  if (role !== desired) {
    return finalStatus('superseded', `Someone else changed ${hostname}’s role to ${role}`)
  }
  if (desired === 'worker') {
    if (manager === null) return finalStatus('converged', `${hostname} is a worker`)
    const detail = manager.leader
      ? `${hostname} is handing over leadership to another manager`
      : `${hostname} is still part of the manager quorum`
    return runningStatus(detail)
  }
  if (manager?.reachability === 'reachable')
    return finalStatus('converged', `${hostname} is a reachable manager`)
  if (state !== 'ready')
    return runningStatus(`${hostname} is ${state}; it will become a manager once it is back online`)
  return runningStatus(
    manager === null
      ? `${hostname} is becoming a manager`
      : `${hostname} is not responding to the other managers yet`,
  )
}

/**
 * A promoted node joins the quorum only after the existing managers have connected to it. Until then, the
 * node cannot be demoted.
 */
function describeBlockedPromotion({ hostname, state, manager }: SwarmNode): string {
  const symptom =
    state === 'ready' ? 'is not responding as a manager. The' : `is ${state}. If it is powered on, the`
  const advice =
    manager === null
      ? `and ${hostname} will become a manager automatically. It cannot be demoted until then`
      : `or demote ${hostname} again`
  return `${hostname} ${symptom} managers probably cannot reach its port 2377/tcp. Open that port, ${advice}`
}

const describeSelfDemotion = (name: string): string =>
  `${name} is now a worker; connect to another manager to manage the swarm`
const runningStatus = (detail: string): PollStatus => ({
  state: 'running',
  progress: null,
  detail,
  log: [],
})
const finalStatus = (state: 'converged' | 'superseded', detail: string): PollStatus => ({
  state,
  progress: null,
  detail,
  log: [detail],
})
