// Detects a Docker bug that breaks overlay networking on a node (seen with 20.10, 26.1 and 28.5).
// Cause: an unlock or `--force-new-cluster` restarts swarm mode inside the running daemon, and the old
// network agent sometimes shuts down only after that restart.
// Symptoms: the node reports ready, but cannot create overlay networks, and its containers cannot reach other
// nodes.
// Fix: restart Docker. Joining another swarm does not help.
import { z } from 'zod'
import { AppError } from '#shared/errors.ts'
import type { Engine } from '../docker/engine.ts'
import { readMembership } from '../docker/membership/swarmMembership.ts'
import { listNetworks } from './read/networks.ts'
import { list, parseRecord } from '../docker/fieldSchemas.ts'
import { inspectNetworkById } from '../docker/api/networks.ts'
import { orNull } from '../docker/notFound.ts'
import { waitUntil } from '../jobs/waitUntil.ts'

/** A node normally joins the overlay networks 100 ms after an unlock, but later on a busy host. */
const OVERLAY_JOIN_TIMEOUT_MS = 6000
const POLL_INTERVAL_MS = 200

/**
 * Several restarts may be needed. The node must be unlocked after each Docker restart, and unlocking can
 * trigger the bug again (seen in 7 of 10 unlocks on a host with one CPU).
 */
export const MAX_DOCKER_RESTARTS = 15

const peersRecord = z.object({ Peers: list(z.unknown()) })

/**
 * Whether overlay networking is broken on a node. A working node is always a peer of the ingress network.
 * Returns false if the swarm has no ingress network.
 * @param timeoutMs how long to wait for the node to become a peer
 * @throws AppError `link.lost`, `docker.*` or `cancelled`
 */
export async function lacksOverlays(
  engine: Engine,
  signal: AbortSignal,
  timeoutMs = OVERLAY_JOIN_TIMEOUT_MS,
): Promise<boolean> {
  const isPeer = await waitUntil({
    read: () => isIngressPeer(engine, signal),
    isDone: Boolean,
    intervalMs: POLL_INTERVAL_MS,
    timeoutMs,
    signal,
  })
  return isPeer === false
}

/**
 * Whether this node has joined the ingress network as a peer. Returns null if Docker lists no ingress
 * network. The network can also be missing from the list briefly after a manager restarts.
 */
async function isIngressPeer(engine: Engine, signal: AbortSignal): Promise<boolean | null> {
  const ingressNetwork = (await listNetworks(engine, signal)).find(({ ingress }) => ingress)
  if (ingressNetwork === undefined) return null
  const subject = 'the ingress network'
  const raw = await orNull(inspectNetworkById(engine, ingressNetwork.id, signal, { about: subject }))
  return raw === null ? null : parseRecord(peersRecord, raw, subject).Peers.length > 0
}

export const overlaysHint =
  'This Docker bug can occur after unlocking a swarm or forcing a new cluster. Restart Docker on the node, unlock the swarm if needed, and check again.'

/**
 * Replaces the error from POST /networks/create if overlay networking is broken on the node. Docker misleadingly
 * reports that the node is not in a swarm (20.10), or `no VNI provided` (28.5).
 */
export async function explainOverlayError(
  engine: Engine,
  error: unknown,
  signal: AbortSignal,
): Promise<unknown> {
  if (!(error instanceof AppError)) return error
  try {
    const { name, state, manager } = await readMembership(engine, signal)
    if (state !== 'active' || !manager || !(await lacksOverlays(engine, signal, 0))) return error
    const message = `${name} is a swarm manager, but Docker cannot create overlay networks there.`
    return new AppError('engine.failed', message, { hint: overlaysHint, cause: error })
  } catch {
    return error
  }
}
