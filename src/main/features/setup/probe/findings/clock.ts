// Compares a server's clock with this computer's, or with the time that most servers agree on.
import type { Finding, MachineFacts, Remedy } from '../../../../../shared/model/setup.ts'
import { asRoot, blocking, fine, warning, type Patient } from './finding.ts'

/** A larger skew puts logs and events out of order. */
export const clockWarningMs = 1000
/**
 * A larger skew suggests that the clock is not synchronized. Swarm backdates certificates by one hour, so a
 * server that is an hour behind cannot join.
 */
export const clockBlockingMs = 30_000

export interface Reference {
  /** The reference time minus this computer's time. */
  readonly offsetMs: number
  readonly of: 'here' | 'others'
}

const ours: Reference = { offsetMs: 0, of: 'here' }

export function clockFinding(
  patient: Patient,
  facts: Pick<MachineFacts, 'clockOffsetMs'>,
  reference: Reference = ours,
): Finding {
  const { clockOffsetMs } = facts
  if (clockOffsetMs === null)
    return warning(
      'clock',
      'The clock could not be read',
      'Certificates, logs and events depend on the correct time.',
    )
  const off = clockOffsetMs - reference.offsetMs
  const others = reference.of === 'others'
  if (Math.abs(off) <= clockWarningMs)
    return fine(
      'clock',
      reference.of === 'here'
        ? `The clock is accurate to ${span(off)}`
        : `The clock is within ${span(off)} of the other servers, but this computer’s clock differs`,
    )
  const way = off > 0 ? (others ? 'ahead of the others' : 'ahead') : others ? 'behind the others' : 'behind'
  const text = `The clock is ${span(off)} ${way}`
  const remedies = [setClock(patient, off)]
  if (Math.abs(off) <= clockBlockingMs)
    return warning('clock', text, 'Logs and events from different nodes will appear out of order.', remedies)
  return blocking(
    'clock',
    text,
    'The clock does not seem to be synchronized and will keep drifting. Logs and events will be out of order, and certificates are rejected once it is an hour behind.',
    remedies,
  )
}

/** Adjusts by a relative amount, so the command stays correct if it runs later. Accurate to half a second. */
function setClock(patient: Patient, offMs: number): Remedy {
  const seconds = Math.round(Math.abs(offMs) / 1000)
  return asRoot(patient, {
    id: 'clock.set',
    label: `Set the clock ${span(seconds * 1000)} ${offMs > 0 ? 'back' : 'forward'}`,
    commands: [
      `date -s "@$(($(date +%s) ${offMs > 0 ? '-' : '+'} ${seconds}))"`,
      'timedatectl set-ntp true || true',
    ],
    note: 'Also turns on systemd time synchronization. Without systemd, install chrony. Timers on the server may fire early or late once.',
  })
}

/** Formats the absolute value: `380 ms`, `1.4 s`, `95 s`, `12 min`, `3 h`. */
export function span(ms: number): string {
  const size = Math.abs(Math.round(ms))
  if (size < 1000) return `${size} ms`
  const seconds = size / 1000
  if (seconds < 10) return `${Number(seconds.toFixed(1))} s`
  if (seconds < 120) return `${Math.round(seconds)} s`
  if (seconds < 7200) return `${Math.round(seconds / 60)} min`
  const hours = seconds / 3600
  return hours < 48 ? `${Math.round(hours)} h` : `${Math.round(hours / 24)} d`
}
