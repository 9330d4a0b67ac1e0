// Follows a root CA rotation until every node has a certificate from the new CA.
import { isRenewed, readCaRotation, type CaRotation } from '../state/caRotation.ts'
import { listed } from './consequence.ts'
import type { Follower, Sighting } from './sighting.ts'

/**
 * Polls GET /swarm and GET /nodes.
 * @param round CAConfig.ForceRotate of this rotation
 * @param issuerBefore the issuer before the rotation
 */
export function followCaRotation(round: number, issuerBefore: string): Follower {
  let heldUpBy = ''
  return {
    resume: () => {},
    look: async (engine, _, signal) => {
      const sighting = caSighting(await readCaRotation(engine, signal), round, issuerBefore)
      const held = sighting.detail.startsWith(waitsFor) ? sighting.detail : ''
      const log = held !== '' && held !== heldUpBy ? [held] : sighting.log
      heldUpBy = held
      return { ...sighting, log }
    },
  }
}

const waitsFor = 'Waiting for '

export function caSighting(now: CaRotation, round: number, issuerBefore: string): Sighting {
  const total = now.nodes.length
  if (now.round !== round) {
    return ended('superseded', { done: 0, total }, 'Someone started another rotation')
  }
  // The managers have not started the rotation yet.
  if (!now.rotating && now.issuer === issuerBefore) {
    return {
      state: 'running',
      progress: { done: 0, total },
      detail: 'The managers are creating a new root CA',
      log: [],
    }
  }
  const left = now.nodes.filter((node) => !isRenewed(node, now))
  const progress = { done: total - left.length, total }
  const down = left.filter(({ ready }) => !ready).map(({ hostname }) => hostname)
  if (!now.rotating && left.length === down.length) {
    return ended('converged', progress, 'Every node has a certificate from the new root CA')
  }
  const pending = left.length === 0 ? '' : `; waiting for ${listed(left.map(({ hostname }) => hostname))}`
  const detail =
    down.length === 0
      ? `${progress.done} of ${total} nodes have a certificate from the new root CA${pending}`
      : `${waitsFor}${down.join(', ')}: ${down.length === 1 ? 'it is' : 'they are'} down and must come back or be removed`
  return { state: 'running', progress, detail, log: [] }
}

const ended = (
  state: 'converged' | 'superseded',
  progress: Sighting['progress'],
  detail: string,
): Sighting => ({ state, progress, detail, log: [detail] })
