// Builders for findings and their remedies.
import type { AppError } from '../../../../../shared/errors.ts'
import type { Finding, Remedy } from '../../../../../shared/model/setup.ts'
import type { EngineStatus } from '../machine/engineStatus.ts'
import type { MachineReading } from '../machine/machineReading.ts'

export interface Inspection {
  readonly machineId: string
  /** For example, `root@10.20.0.12`. */
  readonly address: string
  readonly reading: MachineReading
  readonly engine: EngineStatus
  /** The swarm ports that the firewall leaves open to every address. Undefined if the rules could not be read. */
  readonly openPorts?: readonly string[] | undefined
}

export type FindingTopic = Finding['about']

export const passed = (about: FindingTopic, text: string): Finding => ({
  about,
  severity: 'fine',
  text,
  reason: '',
  remedies: [],
  error: null,
})

/** `text` is a clause without a final period. `reason` is a sentence that explains why it matters. */
export const warning = (
  about: FindingTopic,
  text: string,
  reason: string,
  remedies: readonly Remedy[] = [],
): Finding => ({ about, severity: 'warning', text, reason, remedies: [...remedies], error: null })

export const blocking = (
  about: FindingTopic,
  text: string,
  reason: string,
  remedies: readonly Remedy[] = [],
  error: AppError | null = null,
): Finding => ({
  about,
  severity: 'blocking',
  text,
  reason,
  remedies: [...remedies],
  error: error?.toData() ?? null,
})

/** The server on which a remedy's commands run. */
export interface RemedyTarget {
  readonly machineId: string
  readonly root: 'root' | 'sudo' | 'none'
}

/** Without root access, the commands are only shown as a suggestion. */
export const rootRemedy = (
  target: RemedyTarget,
  remedy: Pick<Remedy, 'id' | 'label' | 'commands' | 'note' | 'destructive'>,
): Remedy => ({
  ...remedy,
  machineId: target.machineId,
  runnable: target.root !== 'none',
})

/** A remedy that needs human judgment. Swarmdeck shows its commands but never runs them. */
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
