// How findings and remedies are written down.
import type { AppError } from '../../../../../shared/errors.ts'
import type { Finding, Remedy } from '../../../../../shared/model/setup.ts'
import type { EngineAnswer } from '../machine/engineAnswer.ts'
import type { Reading } from '../machine/reading.ts'

/** Everything a machine's findings are made from. */
export interface Seen {
  readonly machineId: string
  /** `root@10.20.0.12` */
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

/** @param text one clause · @param reason why it matters, one sentence */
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

/** What a remedy needs of the machine it is for. Its commands run there as root. */
export interface Patient {
  readonly machineId: string
  readonly root: 'root' | 'sudo' | 'none'
}

/** A remedy that needs root: without it, its commands are a suggestion to whoever has it. */
export const asRoot = (
  patient: Patient,
  remedy: Pick<Remedy, 'id' | 'label' | 'commands' | 'note' | 'destructive'>,
): Remedy => ({
  ...remedy,
  machineId: patient.machineId,
  runnable: patient.root !== 'none',
})

/** A remedy that only a person can judge: its commands are never run from here. */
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
