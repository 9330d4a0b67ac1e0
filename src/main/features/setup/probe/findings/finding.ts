// Helpers that create findings and remedies. A finding is the result of one check on a server. A remedy is a
// list of commands that fixes a problem.
import type { AppError } from '#shared/errors.ts'
import type { MachineFinding, Remedy } from '#shared/model/setup/setup.ts'
import type { EngineStatus } from '../machine/engineStatus.ts'
import type { MachineReading } from '../machine/inspectionResult.ts'

export interface Inspection {
  readonly machineId: string
  /** For example, `root@10.20.0.12`. */
  readonly address: string
  readonly reading: MachineReading
  readonly engine: EngineStatus
  /** The swarm ports that the firewall leaves open to every address. Undefined if the rules could not be read. */
  readonly openPorts?: readonly string[] | undefined
  readonly refusesForwarding?: boolean
}

export type FindingTopic = MachineFinding['about']

export const passed = (about: FindingTopic, text: string): MachineFinding => ({
  about,
  severity: 'fine',
  text,
  reason: '',
  remedies: [],
  error: null,
})

/** `text` states the problem, without a final period. `reason` explains why the problem matters. */
export const warning = (
  about: FindingTopic,
  text: string,
  reason: string,
  remedies: readonly Remedy[] = [],
): MachineFinding => ({ about, severity: 'warning', text, reason, remedies: [...remedies], error: null })

export const blocking = (
  about: FindingTopic,
  text: string,
  reason: string,
  remedies: readonly Remedy[] = [],
  error: AppError | null = null,
): MachineFinding => ({
  about,
  severity: 'blocking',
  text,
  reason,
  remedies: [...remedies],
  error: error?.toData() ?? null,
})

/** The server on which the commands of a fix run. */
export interface RemedyTarget {
  readonly machineId: string
  readonly root: 'root' | 'sudo' | 'none'
}

/** Creates a fix that runs as root. If Swarmdeck has no root access, it only shows the commands. */
export const rootRemedy = (
  target: RemedyTarget,
  remedy: Pick<
    Remedy,
    'id' | 'label' | 'commands' | 'note' | 'destructive' | 'restartWarning' | 'persistenceCheck'
  >,
): Remedy => ({
  ...remedy,
  machineId: target.machineId,
  runnable: target.root !== 'none',
})

/** Creates a fix that the user must review and apply. Swarmdeck shows the commands but never runs them. */
export const manualRemedy = (
  target: RemedyTarget,
  remedy: Pick<Remedy, 'id' | 'label' | 'commands' | 'note'>,
): Remedy => ({
  ...remedy,
  machineId: target.machineId,
  runnable: false,
})

export const toRemedyTarget = (inspection: Inspection): RemedyTarget => ({
  machineId: inspection.machineId,
  root: inspection.reading.facts.root,
})
