// Types and text helpers for planning the recovery from a lost quorum.
import type { Backup, ManagerDiagnosis, Recovery } from '#shared/model/swarm/swarm.ts'

export type RecoveryStep = Recovery['steps'][number]

/** `seesLeader` is true if the manager reports that the swarm has a leader. */
export interface ProbedManager extends ManagerDiagnosis {
  readonly seesLeader: boolean
}

/**
 * The state of the node that Swarmdeck is connected to.
 * - `broken`: the node is a manager that has dropped out of its swarm.
 * - `outside`: the node is not a manager.
 * In every state except `outside`, the node is the first entry in `RecoveryContext.managers`.
 */
export type ConnectedNodeState = 'manager' | 'locked' | 'broken' | 'outside'

export interface RecoveryContext {
  readonly quorum: boolean
  readonly connected: ConnectedNodeState
  /** The name of the connected node. */
  readonly name: string
  /** The connected node's advertised address, such as `10.0.0.11:2377`. Empty if unknown. */
  readonly address: string
  readonly managers: readonly ProbedManager[]
  /** Workers that are down although the swarm has quorum, typically after a forced new cluster. */
  readonly downNodes: ReadonlyArray<{ readonly id: string; readonly hostname: string }>
  /** The swarm's most recent backup. */
  readonly backup: Pick<Backup, 'at' | 'node' | 'id'> | null
}

/** True if the manager can count toward quorum. */
export const isUp = ({ state }: ManagerDiagnosis): boolean => state === 'connected' || state === 'running'
/** Excludes the connected node. */
export const otherManagers = ({ connected, managers }: RecoveryContext): readonly ProbedManager[] =>
  connected === 'outside' ? managers : managers.slice(1)

/** Shown when a certificate has expired, because a wrong clock makes a valid certificate look expired. */
export const wrongClockHint = 'If the node’s clock is wrong, correct it and restart Docker instead.'
/** Skips empty fragments and adds missing periods. */
export const joinSentences = (...fragments: readonly string[]): string =>
  fragments
    .filter((part) => part !== '')
    .map((part) => (/[.!?]$/.test(part) ? part : `${part}.`))
    .join(' ')
