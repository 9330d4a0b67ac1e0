// Labels for manager states and quorum on the recovery page.
import type { ManagerDiagnosis, Recovery } from '#shared/model/swarm/swarm.ts'
import type { LabeledStatus } from '#ui/status/status.ts'
import { formatPlural } from '#ui/format.ts'

const labels: Readonly<Record<ManagerDiagnosis['state'], LabeledStatus>> = {
  connected: { status: 'ok', word: 'This connection' },
  running: { status: 'ok', word: 'Up' },
  locked: { status: 'hold', word: 'Locked' },
  engineDown: { status: 'bad', word: 'Docker down' },
  partDown: { status: 'bad', word: 'Dropped out' },
  expired: { status: 'bad', word: 'Certificate expired' },
  damaged: { status: 'bad', word: 'State damaged' },
  otherSwarm: { status: 'warn', word: 'Not in this swarm' },
  unreachable: { status: 'bad', word: 'Unreachable' },
  loginRefused: { status: 'warn', word: 'Login refused' },
  unknown: { status: 'idle', word: 'Unknown' },
}

export const getManagerStatus = (state: ManagerDiagnosis['state']): LabeledStatus => labels[state]

/** True if the manager can count toward quorum. */
export const isUp = ({ state }: ManagerDiagnosis): boolean => state === 'connected' || state === 'running'

/**
 * Summarizes how many managers are up. If the swarm has quorum, the text says "reachable" instead of "up",
 * because managers that Swarmdeck cannot reach may still be running.
 */
export function describeQuorum({ managers, needed, up, quorum }: Recovery): string {
  const count = `${up} of ${formatPlural(managers.length, 'manager')}`
  if (quorum) return `The swarm has a leader. ${count} ${up === 1 ? 'is' : 'are'} reachable from Swarmdeck.`
  return `${count} ${up === 1 || managers.length === 1 ? 'is' : 'are'} up; ${needed} ${needed === 1 ? 'is' : 'are'} needed for quorum.`
}
