// Tells whether what an engine is in is the swarm of this run: nothing is ever taken out of another one.
import { AppError } from '../../../../shared/errors.ts'
import type { Engine } from '../../../core/docker/engine.ts'
import { engineRequest } from '../../../core/docker/engineRequest.ts'
import type { Standing } from '../../../core/docker/membership.ts'
import { listOf } from '../../../core/docker/fields.ts'
import { setupLabel } from '../plan.ts'
import type { RunScene } from '../setupDocument.ts'
import { nodesPatiently } from './nodeObject.ts'

/**
 * By the swarm's id where the engine knows it (managers), by the label this set-up gave it, else by the nodes and managers
 * that it names.
 */
export function isOurs(standing: Standing, scene: RunScene): boolean {
  if (standing.state === 'inactive') return false
  if (standing.swarmId !== null) {
    if (scene.swarmId !== null) return standing.swarmId === scene.swarmId
    return scene.kind === 'new' && standing.swarmLabels[setupLabel] === scene.setupId
  }
  const known = new Set([...scene.managers, ...Object.values(scene.nodeIds)])
  if (standing.nodeId !== null && known.has(standing.nodeId)) return true
  return standing.managers.some(({ nodeId }) => known.has(nodeId))
}

/**
 * Whether a machine may be made to leave: it is in this run's swarm, or half way into it. What is half way into another one says
 * so by the node it is or the managers it knows; one that names none of them has only just begun.
 */
export function isOursToClear(standing: Standing, scene: RunScene): boolean {
  if (isOurs(standing, scene)) return true
  if (standing.state !== 'pending' && standing.state !== 'error') return false
  // Before it has heard from a manager, it knows the address only that it was sent to.
  const wasSentThere = standing.managers.some(
    ({ nodeId, address }) => nodeId === '' && scene.doors.includes(address),
  )
  return wasSentThere || (standing.nodeId === null && standing.managers.length === 0)
}

/**
 * The engine makes a swarm first and gives it its labels and settings a moment later: what lost its power in between is
 * a swarm of one node without labels, and without anything in it. Where this run had begun to make one there, it is that
 * one. GET /nodes, /services, /secrets, /configs.
 */
export async function isHalfMade(
  engine: Engine,
  { manager, swarmLabels }: Standing,
  signal: AbortSignal,
): Promise<boolean> {
  if (!manager || Object.keys(swarmLabels).length > 0) return false
  const isEmpty = async (kind: 'services' | 'secrets' | 'configs'): Promise<boolean> => {
    const about = `the ${kind}`
    return (
      listOf(await engineRequest(engine, { method: 'GET', path: `/${kind}`, about }, signal), about)
        .length === 0
    )
  }
  const [nodes, ...empty] = await Promise.all([
    nodesPatiently(engine, signal),
    isEmpty('services'),
    isEmpty('secrets'),
    isEmpty('configs'),
  ])
  return nodes.length === 1 && empty.every(Boolean)
}

/** For a machine that is in another swarm; how much is known of that one is said. */
export function otherSwarm(name: string, standing: Standing): AppError {
  const managers = standing.managers.map(({ address }) => address).join(', ')
  const which =
    standing.swarmId !== null
      ? ` (${standing.swarmId})`
      : managers === ''
        ? ''
        : `, with the managers ${managers}`
  return new AppError('swarm.already', `${name} is in another swarm already${which}.`, {
    hint: 'Let it leave that swarm first, or take it out of this set-up.',
    details: {
      machine: name,
      swarmId: standing.swarmId,
      managers: standing.managers.map(({ address }) => address),
    },
  })
}

/**
 * A locked engine does not tell its swarm: it is neither joined, nor made to leave. Once it is unlocked it does, and whether it is
 * this run's shows by itself. Errors: `swarm.locked`.
 */
export function refuseLocked(name: string, standing: Standing): void {
  if (standing.state !== 'locked') return
  throw new AppError('swarm.locked', `${name} is in a swarm that is locked since its engine started.`, {
    hint: `Unlock it there with docker swarm unlock and that swarm's unlock key, then try again. If nothing in that swarm is needed, run docker swarm leave --force there instead.`,
  })
}
