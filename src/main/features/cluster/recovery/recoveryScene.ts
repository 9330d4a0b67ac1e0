// The input and text helpers for planning recovery steps.
import type { Backup, ManagerOutlook, Recovery } from '../../../../shared/model/swarm.ts'

export type RecoveryStep = Recovery['steps'][number]

/** `leads` is true if the manager reports that the swarm has a leader. */
export interface SeenManager extends ManagerOutlook {
  readonly leads: boolean
}

/** Unless it is `outside`, the connected node is the first entry in `managers`. */
export type Connected = 'manager' | 'locked' | 'broken' | 'outside'

export interface RecoveryScene {
  readonly quorum: boolean
  readonly connected: Connected
  /** The name of the connected node. */
  readonly name: string
  /** The connected node's advertised address, such as `10.0.0.11:2377`. Empty if unknown. */
  readonly address: string
  readonly managers: readonly SeenManager[]
  /** Nodes that are down although the swarm has quorum, typically after a forced new cluster. */
  readonly away: ReadonlyArray<{ readonly id: string; readonly hostname: string }>
  /** The swarm's most recent backup. */
  readonly backup: Pick<Backup, 'at' | 'node' | 'id'> | null
}

/** True if the manager can count toward quorum. */
export const isUp = ({ state }: ManagerOutlook): boolean => state === 'connected' || state === 'running'
/** Excludes the connected node. */
export const othersOf = ({ connected, managers }: RecoveryScene): readonly SeenManager[] =>
  connected === 'outside' ? managers : managers.slice(1)

/** Shown with an expired certificate. */
export const wrongClock = 'If the node’s clock is wrong, correct it and restart Docker instead.'
/** Strips the port: `10.0.0.11:2377` becomes `10.0.0.11`. */
export const hostOf = (address: string): string => address.replace(/:\d+$/, '').replace(/^\[(.*)\]$/, '$1')
export const dayOf = (at: string): string => `${at.slice(0, 10)} ${at.slice(11, 16)} UTC`
/** Skips empty fragments and adds missing periods. */
export const sentences = (...parts: readonly string[]): string =>
  parts
    .filter((part) => part !== '')
    .map((part) => (/[.!?]$/.test(part) ? part : `${part}.`))
    .join(' ')
