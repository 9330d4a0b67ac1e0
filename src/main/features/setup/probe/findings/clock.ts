// Compares a server's clock with this computer's, or with the time that most servers agree on.
import type { Finding, MachineFacts, Remedy } from '../../../../../shared/model/setup.ts'
import { rootRemedy, blocking, passed, warning, type RemedyTarget } from './finding.ts'

/** Clock skew above this limit puts logs and events out of order. */
export const CLOCK_WARNING_MS = 1000
/**
 * Clock skew above this limit blocks the setup, because the clock is probably not synchronized and will keep
 * drifting. Once a clock is an hour behind, the server rejects new Swarm certificates as not yet valid.
 */
export const CLOCK_BLOCKING_MS = 30_000

export interface ReferenceClock {
  /** The reference time minus this computer's time. */
  readonly offsetMs: number
  readonly source: 'here' | 'others'
}

const localClock: ReferenceClock = { offsetMs: 0, source: 'here' }

export function clockFinding(
  target: RemedyTarget,
  facts: Pick<MachineFacts, 'clockOffsetMs'>,
  reference: ReferenceClock = localClock,
): Finding {
  const { clockOffsetMs } = facts
  if (clockOffsetMs === null)
    return warning(
      'clock',
      'The clock could not be read',
      'Certificates, logs and events depend on the correct time.',
    )
  const skewMs = clockOffsetMs - reference.offsetMs
  const others = reference.source === 'others'
  if (Math.abs(skewMs) <= CLOCK_WARNING_MS)
    return passed(
      'clock',
      reference.source === 'here'
        ? `The clock is accurate to within ${formatSkew(skewMs)}`
        : `The clock is within ${formatSkew(skewMs)} of the other servers, but differs from this computer’s clock`,
    )
  const direction =
    skewMs > 0
      ? others
        ? 'ahead of the other servers'
        : 'ahead'
      : others
        ? 'behind the other servers'
        : 'behind'
  const text = `The clock is ${formatSkew(skewMs)} ${direction}`
  const remedies = [setClockRemedy(target, skewMs)]
  if (Math.abs(skewMs) <= CLOCK_BLOCKING_MS)
    return warning('clock', text, 'Logs and events from different nodes will appear out of order.', remedies)
  return blocking(
    'clock',
    text,
    'The clock does not seem to be synchronized and will keep drifting. Logs and events will be out of order, and certificates will be rejected once the clock is an hour behind.',
    remedies,
  )
}

/**
 * The command shifts the clock by an offset instead of setting a fixed time, so the result is correct
 * whenever the command runs. The offset is rounded to whole seconds.
 */
function setClockRemedy(target: RemedyTarget, skewMs: number): Remedy {
  const seconds = Math.round(Math.abs(skewMs) / 1000)
  return rootRemedy(target, {
    id: 'clock.set',
    label: `Set the clock ${formatSkew(seconds * 1000)} ${skewMs > 0 ? 'back' : 'forward'}`,
    commands: [
      `date -s "@$(($(date +%s) ${skewMs > 0 ? '-' : '+'} ${seconds}))"`,
      'timedatectl set-ntp true || true',
    ],
    note: 'Also turns on systemd time synchronization. If the server does not use systemd, install chrony. The time change may shift the next run of scheduled jobs on the server.',
  })
}

/** Formats the absolute value: `380 ms`, `1.4 s`, `95 s`, `12 min`, `3 h`. */
export function formatSkew(ms: number): string {
  const size = Math.abs(Math.round(ms))
  if (size < 1000) return `${size} ms`
  const seconds = size / 1000
  if (seconds < 10) return `${Number(seconds.toFixed(1))} s`
  if (seconds < 120) return `${Math.round(seconds)} s`
  if (seconds < 7200) return `${Math.round(seconds / 60)} min`
  const hours = seconds / 3600
  return hours < 48 ? `${Math.round(hours)} h` : `${Math.round(hours / 24)} d`
}
