// Follows the exchange of the swarm's root CA until every node has a certificate of the new one.
import { isRenewed, readCaRotation, type CaRotation } from '../state/caRotation.ts'
import { listed } from './consequence.ts'
import type { Follower, Sighting } from './sighting.ts'

/** GET /swarm and GET /nodes. @param round CAConfig.ForceRotate of this rotation @param issuerBefore who signed before it */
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

const waitsFor = 'Waits for '

export function caSighting(now: CaRotation, round: number, issuerBefore: string): Sighting {
  const total = now.nodes.length
  if (now.round !== round) {
    return ended('superseded', { done: 0, total }, 'Someone began another rotation meanwhile')
  }
  // The managers have not begun yet.
  if (!now.rotating && now.issuer === issuerBefore) {
    return { state: 'running', progress: { done: 0, total }, detail: 'The managers make a new root', log: [] }
  }
  const left = now.nodes.filter((node) => !isRenewed(node, now))
  const progress = { done: total - left.length, total }
  const down = left.filter(({ ready }) => !ready).map(({ hostname }) => hostname)
  if (!now.rotating && left.length === down.length) {
    return ended('converged', progress, 'Every node has a certificate of the new root')
  }
  const pending = left.length === 0 ? '' : `; waiting for ${listed(left.map(({ hostname }) => hostname))}`
  const detail =
    down.length === 0
      ? `${progress.done} of ${total} nodes have a certificate of the new root${pending}`
      : `${waitsFor}${down.join(', ')}: ${down.length === 1 ? 'it is' : 'they are'} down and must come back or be removed`
  return { state: 'running', progress, detail, log: [] }
}

const ended = (
  state: 'converged' | 'superseded',
  progress: Sighting['progress'],
  detail: string,
): Sighting => ({ state, progress, detail, log: [detail] })
