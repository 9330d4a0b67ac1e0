// Determines whether a server is in this run's swarm, so that it is never removed from a different one.
import { AppError } from '../../../../shared/errors.ts'
import type { Engine } from '../../../core/docker/engine.ts'
import { engineRequest } from '../../../core/docker/engineRequest.ts'
import type { Standing } from '../../../core/docker/membership.ts'
import { listOf } from '../../../core/docker/fields.ts'
import { setupLabel } from '../plan.ts'
import type { RunScene } from '../setupDocument.ts'
import { nodesPatiently } from './nodeObject.ts'

/** Matches managers by swarm ID or setup label, and other nodes by their node ID or known managers. */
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
 * True if the server has fully or partially joined this run's swarm. A partial join to another swarm shows in
 * its node ID or known managers. If it has neither, the join has only just started.
 */
export function isOursToClear(standing: Standing, scene: RunScene): boolean {
  if (isOurs(standing, scene)) return true
  if (standing.state !== 'pending' && standing.state !== 'error') return false
  // Until a manager responds, the daemon knows only the address that it was told to join.
  const wasSentThere = standing.managers.some(
    ({ nodeId, address }) => nodeId === '' && scene.doors.includes(address),
  )
  return wasSentThere || (standing.nodeId === null && standing.managers.length === 0)
}

/**
 * Docker creates a swarm first and applies its labels and settings shortly after. A power loss in between leaves
 * an empty, unlabeled, single-node swarm. Callers treat it as this run's if the run had started an init there.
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

export function otherSwarm(name: string, standing: Standing): AppError {
  const managers = standing.managers.map(({ address }) => address).join(', ')
  const which =
    standing.swarmId !== null
      ? ` (${standing.swarmId})`
      : managers === ''
        ? ''
        : `, with the managers ${managers}`
  return new AppError('swarm.already', `${name} is already in another swarm${which}.`, {
    hint: 'Remove the server from that swarm first, or remove it from this setup.',
    details: {
      machine: name,
      swarmId: standing.swarmId,
      managers: standing.managers.map(({ address }) => address),
    },
  })
}

/** Throws `swarm.locked`. A locked daemon does not report its swarm, so it is unsafe to join or remove it. */
export function refuseLocked(name: string, standing: Standing): void {
  if (standing.state !== 'locked') return
  throw new AppError('swarm.locked', `${name} is in a swarm and has been locked since Docker started.`, {
    hint: `Run docker swarm unlock on the server with that swarm's unlock key, then try again. If you no longer need that swarm, run docker swarm leave --force instead.`,
  })
}
