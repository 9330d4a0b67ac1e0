// Compares a server's clock with this computer's, or with the time that most servers agree on.
import type { MachineFinding, MachineFacts, Remedy } from '#shared/model/setup/setup.ts'
import { rootRemedy, blocking, passed, warning, type RemedyTarget } from './finding.ts'

/** Clock skew above this limit puts logs and events out of order. */
const CLOCK_WARNING_MS = 1000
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

type ClockFacts = Pick<MachineFacts, 'clockOffsetMs' | 'isClockSynchronized'>

/**
 * Picks the time that most clocks agree on, counting the servers and this computer. A synchronized clock
 * counts twice. If there is a tie, this computer's clock is used.
 */
export function findReferenceClock(servers: readonly ClockFacts[]): ReferenceClock {
  const synchronized = servers.filter(({ isClockSynchronized }) => isClockSynchronized === true)
  const clocks = [0, ...[...synchronized, ...servers].flatMap(({ clockOffsetMs }) => clockOffsetMs ?? [])]
  const votes = (offset: number): number =>
    clocks.filter((each) => Math.abs(each - offset) <= CLOCK_WARNING_MS).length
  const best = clocks.reduce((one, other) => (votes(other) > votes(one) ? other : one), 0)
  return { offsetMs: best, source: best === 0 ? 'here' : 'others' }
}

export function clockFinding(
  target: RemedyTarget,
  facts: ClockFacts,
  reference = findReferenceClock([facts]),
): MachineFinding {
  const { clockOffsetMs, isClockSynchronized = false } = facts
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
      others
        ? `The clock ${isClockSynchronized ? 'is synchronized' : 'matches the other servers'}, but differs from this computer’s clock`
        : 'The clock is correct',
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
  if (isClockSynchronized)
    return warning(
      'clock',
      text,
      'The server synchronizes its clock, so Swarmdeck will not set it. Check the server’s NTP source.',
    )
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
 * The command shifts the clock by an offset, because it runs an unknown time after the check. A new server
 * may synchronize its clock in between, and the offset is then obsolete.
 */
function setClockRemedy(target: RemedyTarget, skewMs: number): Remedy {
  const sign = skewMs > 0 ? '-' : '+'
  const seconds = Math.abs(skewMs) / 1000
  return rootRemedy(target, {
    id: 'clock.set',
    label: `Set the clock ${formatSkew(skewMs)} ${skewMs > 0 ? 'back' : 'forward'}`,
    commands: [
      [
        'timedatectl show -p NTPSynchronized 2>/dev/null | grep =yes',
        `date -s '${sign}${seconds.toFixed(1)} seconds' 2>/dev/null`,
        // BusyBox supports neither relative times nor fractions.
        `date -s "@$(($(date +%s) ${sign} ${Math.round(seconds)}))"`,
      ].join(' || '),
      'hwclock -w 2>/dev/null || true',
      `timedatectl set-ntp true 2>/dev/null || echo 'The clock is set. Install chrony to keep it synchronized.'`,
    ],
    note: 'Also turns on time synchronization, if it is installed. The time change may shift the next run of scheduled jobs on the server.',
    // Some servers have no hardware clock, and a hypervisor resets it when it powers on a VM.
    restartWarning:
      'Without time synchronization, the clock may be wrong again after a restart. Install chrony, and allow outgoing 123/udp',
    persistenceCheck:
      'for i in 1 2 3 4 5; do timedatectl show -p NTPSynchronized | grep -q =yes && exit; sleep 2; done; false',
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
