// An engine's part in the swarm's overlay networks. Docker Engine (seen with 20.10, 26.1 and 28.5) may lose it when its part in
// the swarm begins a second time in one process: after the unlock key, or a cluster begun anew. Its network side then ends after
// the new beginning instead of before it, and for good: the node is ready, but makes no overlay network and its containers reach
// no other node. Another swarm does not end that, only another start of the engine.
import { z } from 'zod'
import { AppError } from '../../../shared/errors.ts'
import type { Engine } from '../docker/engine.ts'
import { askJson } from '../docker/ask.ts'
import { readStanding } from '../docker/membership.ts'
import { listNetworks } from './read/networks.ts'
import { list, parseRecord } from '../docker/fields.ts'
import { waitUntil } from '../jobs/waitUntil.ts'

/** It has its part a tenth of a second after its unlock key; on a busy machine later. Milliseconds. */
const usuallyMs = 6000
const lookEveryMs = 200

/** How often an engine is started again for it: each unlocking may take it away anew, as two in five did. */
export const mostStarts = 6

const peersRecord = z.object({ Peers: list(z.unknown()) })

/**
 * Whether an engine in a swarm lacks its part in overlay networks, by the ingress network, where every node is a peer.
 * GET /networks/{id}. False also where the swarm has no ingress network to tell by. Errors: `link.lost`, `docker.*`, `cancelled`.
 * @param withinMs how long it may take to get its part, in milliseconds
 */
export async function lacksOverlays(
  engine: Engine,
  signal: AbortSignal,
  withinMs = usuallyMs,
): Promise<boolean> {
  const isPeer = await waitUntil({
    read: () => isIngressPeer(engine, signal),
    isDone: Boolean,
    intervalMs: lookEveryMs,
    timeoutMs: withinMs,
    signal,
  })
  return isPeer === false
}

/** Null where there is no ingress network, or none yet: a manager that comes back has to be told all that the swarm has. */
async function isIngressPeer(engine: Engine, signal: AbortSignal): Promise<boolean | null> {
  const mesh = (await listNetworks(engine, signal)).find(({ ingress }) => ingress)
  if (mesh === undefined) return null
  const about = 'the ingress network'
  try {
    const raw = await askJson(engine, { path: `/networks/${encodeURIComponent(mesh.id)}`, about }, signal)
    return parseRecord(peersRecord, raw, about).Peers.length > 0
  } catch (error) {
    if (error instanceof AppError && error.code === 'engine.notFound') return null
    throw error
  }
}

/** What to do with an engine that lacks its part. */
export const overlaysHint =
  'Docker Engine has this fault after some unlockings and new clusters. Start Docker again there; where it then is locked, unlock it and look again.'

/**
 * Why POST /networks/create was refused: such an engine gives reasons that are none, as that it is in no swarm (20.10), or `no
 * VNI provided` (28.5). GET /info, and as `lacksOverlays`.
 */
export async function overlayRefusal(engine: Engine, error: unknown, signal: AbortSignal): Promise<unknown> {
  if (!(error instanceof AppError)) return error
  try {
    const { name, state, manager } = await readStanding(engine, signal)
    if (state !== 'active' || !manager || !(await lacksOverlays(engine, signal, 0))) return error
    const message = `${name} manages the swarm, but its engine makes no overlay networks.`
    return new AppError('engine.failed', message, { hint: overlaysHint, cause: error })
  } catch {
    return error
  }
}
