// Builders for findings and their remedies.
import type { AppError } from '../../../../../shared/errors.ts'
import type { Finding, Remedy } from '../../../../../shared/model/setup.ts'
import type { EngineAnswer } from '../machine/engineAnswer.ts'
import type { Reading } from '../machine/reading.ts'

export interface Seen {
  readonly machineId: string
  /** For example, `root@10.20.0.12`. */
  readonly address: string
  readonly reading: Reading
  readonly engine: EngineAnswer
}

export type About = Finding['about']

export const fine = (about: About, text: string): Finding => ({
  about,
  severity: 'fine',
  text,
  reason: '',
  remedies: [],
  error: null,
})

/** `text` is a clause without a final period. `reason` is a sentence that explains why it matters. */
export const warning = (
  about: About,
  text: string,
  reason: string,
  remedies: readonly Remedy[] = [],
): Finding => ({ about, severity: 'warning', text, reason, remedies: [...remedies], error: null })

export const blocking = (
  about: About,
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
export interface Patient {
  readonly machineId: string
  readonly root: 'root' | 'sudo' | 'none'
}

/** Without root access, the commands are only shown as a suggestion. */
export const asRoot = (
  patient: Patient,
  remedy: Pick<Remedy, 'id' | 'label' | 'commands' | 'note' | 'destructive'>,
): Remedy => ({
  ...remedy,
  machineId: patient.machineId,
  runnable: patient.root !== 'none',
})

/** A remedy that needs human judgment. Swarmdeck shows its commands but never runs them. */
export const byHand = (
  patient: Patient,
  remedy: Pick<Remedy, 'id' | 'label' | 'commands' | 'note'>,
): Remedy => ({
  ...remedy,
  machineId: patient.machineId,
  runnable: false,
})

export const patientOf = (seen: Seen): Patient => ({
  machineId: seen.machineId,
  root: seen.reading.facts.root,
})
