// A swarm without quorum as the steps of its recovery see it, and what they say of it in the same words.
import type { Backup, ManagerOutlook, Recovery } from '../../../../shared/model/swarm.ts'

export type RecoveryStep = Recovery['steps'][number]

/** A manager, and whether it sees a leader. */
export interface SeenManager extends ManagerOutlook {
  readonly leads: boolean
}

/** Where the engine stands that the connection leads to; it is the first of the managers where it is or was one. */
export type Connected = 'manager' | 'locked' | 'broken' | 'outside'

export interface RecoveryScene {
  readonly quorum: boolean
  readonly connected: Connected
  /** Its name. */
  readonly name: string
  /** Where it is reached by the others, as in `10.0.0.11:2377`; empty where that is not known. */
  readonly address: string
  readonly managers: readonly SeenManager[]
  /** Nodes that are away while the swarm works: what is left to do after a new cluster was forced. */
  readonly away: ReadonlyArray<{ readonly id: string; readonly hostname: string }>
  /** The newest one of this swarm. */
  readonly backup: Pick<Backup, 'at' | 'node' | 'id'> | null
}

/** Takes part in decisions, or would. */
export const isUp = ({ state }: ManagerOutlook): boolean => state === 'connected' || state === 'running'
/** The managers but for the machine that the connection leads to. */
export const othersOf = ({ connected, managers }: RecoveryScene): readonly SeenManager[] =>
  connected === 'outside' ? managers : managers.slice(1)

/** Of a certificate that has expired. */
export const wrongClock = 'If that clock is wrong, set it and restart the engine instead.'
/** `10.0.0.11` of `10.0.0.11:2377`. */
export const hostOf = (address: string): string => address.replace(/:\d+$/, '').replace(/^\[(.*)\]$/, '$1')
export const dayOf = (at: string): string => `${at.slice(0, 10)} ${at.slice(11, 16)} UTC`
/** One after the other, each with its full stop. */
export const sentences = (...parts: readonly string[]): string =>
  parts
    .filter((part) => part !== '')
    .map((part) => (/[.!?]$/.test(part) ? part : `${part}.`))
    .join(' ')
