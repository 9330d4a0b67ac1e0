// Polls a root CA rotation until every node has a certificate from the new CA.
import { isRenewed, readCaRotation, type CaRotation } from '../state/caRotation.ts'
import { formatList } from './previewText.ts'
import type { ProgressPoller, PollStatus } from './progressPoller.ts'

/**
 * Polls GET /swarm and GET /nodes.
 * @param round the value of the CAConfig.ForceRotate counter, which identifies this rotation
 * @param issuerBefore the certificate issuer before the rotation
 */
export function watchCaRotation(round: number, issuerBefore: string): ProgressPoller {
  let lastBlocker = ''
  return {
    resume: () => {},
    poll: async (engine, _, signal) => {
      const rotation = await readCaRotation(engine, signal)
      const { blocker = '', ...status } = getCaRotationStatus(rotation, round, issuerBefore)
      const log = blocker !== '' && blocker !== lastBlocker ? [blocker] : status.log
      lastBlocker = blocker
      return { ...status, log }
    },
  }
}

type RotationStatus = PollStatus & { readonly blocker?: string }

export function getCaRotationStatus(
  rotation: CaRotation,
  round: number,
  issuerBefore: string,
): RotationStatus {
  const total = rotation.nodes.length
  if (rotation.round !== round) {
    return finalStatus('superseded', { done: 0, total }, 'Someone started another CA rotation')
  }
  // The managers have not started the rotation yet.
  if (!rotation.rotating && rotation.issuer === issuerBefore) {
    return {
      state: 'running',
      progress: { done: 0, total },
      detail: 'The managers are creating a new root CA',
      log: [],
    }
  }
  const remaining = rotation.nodes.filter((node) => !isRenewed(node, rotation))
  const progress = { done: total - remaining.length, total }
  const down = remaining.filter(({ ready }) => !ready).map(({ hostname }) => hostname)
  if (!rotation.rotating && remaining.length === down.length) {
    return finalStatus('converged', progress, 'Every node has a certificate from the new root CA')
  }
  const pending =
    remaining.length === 0 ? '' : `; waiting for ${formatList(remaining.map(({ hostname }) => hostname))}`
  const detail =
    down.length === 0
      ? `${progress.done} of ${total} nodes have a certificate from the new root CA${pending}`
      : `Waiting for ${down.join(', ')}, which ${down.length === 1 ? 'is' : 'are'} down and must be brought back online or removed`
  return { state: 'running', progress, detail, log: [], ...(down.length > 0 && { blocker: detail }) }
}

const finalStatus = (
  state: 'converged' | 'superseded',
  progress: PollStatus['progress'],
  detail: string,
): PollStatus => ({ state, progress, detail, log: [detail] })
