// How many managers, and which: an odd number, of the machines that suit best. Pure.
import type { Setup } from '../../../shared/model/setup.ts'

export interface Candidate {
  readonly id: string
  readonly hostname: string
  readonly memoryBytes: number | null
  readonly diskFreeBytes: number | null
  /** Findings that speak against it. */
  readonly blocking: number
  readonly warnings: number
}

/** @param existing managers of the swarm that is joined; 0 for a new one */
export function recommendManagers(
  candidates: readonly Candidate[],
  existing: number,
): Setup['recommendation'] {
  const wanted = existing === 0 ? forNewSwarm(candidates.length) : forExisting(candidates.length, existing)
  // A machine that cannot be set up is nobody's manager while there are others; one that is named so was meant to be.
  const rank = ({ blocking, hostname }: Candidate): number =>
    (blocking > 0 ? 2 : 0) + (namedManager.test(hostname) ? 0 : 1)
  const chosen = candidates.toSorted((a, b) => rank(a) - rank(b) || better(a, b)).slice(0, wanted.count)
  return {
    managers: candidates.filter((each) => chosen.includes(each)).map(({ id }) => id),
    text: wanted.text,
  }
}

interface Wanted {
  readonly count: number
  readonly text: string
}

function forNewSwarm(machines: number): Wanted {
  if (machines === 0) return { count: 0, text: 'Add machines first.' }
  if (machines === 1) {
    return { count: 1, text: '1 manager: there is one machine. It is the whole swarm; losing it loses all.' }
  }
  if (machines === 2) {
    return {
      count: 1,
      text: '1 manager: with 2, both are needed to decide anything, so a second one could fail the swarm and never save it. With a third machine, make all three managers.',
    }
  }
  if (machines < 7) {
    return { count: 3, text: '3 managers: one of them may fail. A fourth would not let another one fail.' }
  }
  return { count: 5, text: '5 managers: two of them may fail, and 3 still decide.' }
}

function forExisting(machines: number, existing: number): Wanted {
  const short = existing < 3 ? 3 - existing : existing % 2 === 0 ? 1 : 0
  const managers = existing === 1 ? '1 manager' : `${existing} managers`
  if (short === 0) {
    return {
      count: 0,
      text: `No more managers: the swarm has ${managers}, and ${toleranceOf(existing)} may fail.`,
    }
  }
  if (short > machines) {
    return {
      count: 0,
      text: `No more managers: the swarm has ${managers}, and with one more both would be needed to decide anything. Add two machines to make it three.`,
    }
  }
  const total = existing + short
  return {
    count: short,
    text: `${short === 1 ? '1 manager more' : `${short} managers more`}: the swarm has ${managers}, and with ${total} ${toleranceOf(total)} may fail.`,
  }
}

const toleranceOf = (managers: number): string => {
  const lost = Math.floor((managers - 1) / 2)
  return lost === 0 ? 'none' : lost === 1 ? 'one of them' : `${lost} of them`
}

/** As in `manager1` and `swarm-master-2`. */
const namedManager = /(?:^|[^a-z])(?:swarm)?(?:manager|master)(?![a-z])/i

/** Less against it, then clearly more memory, then clearly more disk; else as the user listed them. */
function better(a: Candidate, b: Candidate): number {
  return (
    a.blocking - b.blocking ||
    a.warnings - b.warnings ||
    sizeClass(b.memoryBytes) - sizeClass(a.memoryBytes) ||
    sizeClass(b.diskFreeBytes) - sizeClass(a.diskFreeBytes)
  )
}

/** Two classes each time it doubles: a few percent between like machines are no reason. */
const sizeClass = (bytes: number | null): number =>
  bytes === null || bytes <= 0 ? 0 : Math.round(2 * Math.log2(bytes))
