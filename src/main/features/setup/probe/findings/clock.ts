// Findings about the clock, against this machine's or, where many agree, against theirs. Pure over the facts.
import type { Finding, MachineFacts, Remedy } from '../../../../../shared/model/setup.ts'
import { asRoot, blocking, fine, warning, type Patient } from './finding.ts'

/** From here on the order of logs and events suffers. */
export const clockWarningMs = 1000
/** So far off, nothing keeps the clock. Swarm dates its certificates back one hour, so an hour behind refuses to join. */
export const clockBlockingMs = 30_000

/** What the offset is measured against. */
export interface Reference {
  /** That clock minus ours, milliseconds; 0 is ours. */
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
    return warning('clock', 'The clock could not be read', 'Certificates, logs and events rest on it.')
  const off = clockOffsetMs - reference.offsetMs
  const others = reference.of === 'others'
  if (Math.abs(off) <= clockWarningMs)
    return fine(
      'clock',
      reference.of === 'here'
        ? `The clock is right, to ${span(off)}`
        : `The clock agrees with the others’, to ${span(off)}; it is the one here that differs`,
    )
  const way = off > 0 ? (others ? 'ahead of the others' : 'ahead') : others ? 'behind the others' : 'behind'
  const text = `The clock is ${span(off)} ${way}`
  const remedies = [setClock(patient, off)]
  if (Math.abs(off) <= clockBlockingMs)
    return warning('clock', text, 'Logs and events of several nodes appear in the wrong order.', remedies)
  return blocking(
    'clock',
    text,
    'Nothing seems to keep it, so it drifts on: logs and events lose their order, and an hour behind, certificates count as not yet valid.',
    remedies,
  )
}

/** Relative, so that it is right whenever it runs; half a second is what whole seconds leave. */
function setClock(patient: Patient, offMs: number): Remedy {
  const seconds = Math.round(Math.abs(offMs) / 1000)
  return asRoot(patient, {
    id: 'clock.set',
    label: `Set the clock ${span(seconds * 1000)} ${offMs > 0 ? 'back' : 'forward'}`,
    commands: [
      `date -s "@$(($(date +%s) ${offMs > 0 ? '-' : '+'} ${seconds}))"`,
      'timedatectl set-ntp true || true',
    ],
    note: 'systemd’s time service keeps it right from then on; on other systems install chrony. Timers there may fire early or late once.',
  })
}

/** `380 ms`, `1.4 s`, `95 s`, `12 min`, `3 h`; without a sign. */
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
