// Recommends an odd number of managers and picks the most suitable servers.
import type { Setup } from '#shared/model/setup/setup.ts'

export interface Candidate {
  readonly id: string
  readonly hostname: string
  readonly memoryBytes: number | null
  readonly diskFreeBytes: number | null
  /** The number of problems on this server that block the setup. */
  readonly blocking: number
  readonly warnings: number
}

/** @param existing the number of managers already in the swarm, or 0 for a new swarm */
export function recommendManagers(
  candidates: readonly Candidate[],
  existing: number,
): Setup['recommendation'] {
  const recommended =
    existing === 0 ? forNewSwarm(candidates.length) : forExisting(candidates.length, existing)
  // Rank servers with a blocking problem last. Prefer servers with a hostname such as `manager1`, because the
  // user probably intends them to be managers.
  const rank = ({ blocking, hostname }: Candidate): number =>
    (blocking > 0 ? 2 : 0) + (managerNamePattern.test(hostname) ? 0 : 1)
  const chosen = candidates
    .toSorted((a, b) => rank(a) - rank(b) || compareCandidates(a, b))
    .slice(0, recommended.count)
  return {
    managers: candidates.filter((each) => chosen.includes(each)).map(({ id }) => id),
    text: recommended.text,
  }
}

interface ManagerCount {
  readonly count: number
  readonly text: string
}

function forNewSwarm(machines: number): ManagerCount {
  if (machines === 0) return { count: 0, text: 'Add servers first.' }
  if (machines === 1) {
    return {
      count: 1,
      text: 'Your only server will be the manager. If you lose that server, you lose the whole swarm.',
    }
  }
  if (machines === 2) {
    return {
      count: 1,
      text: 'Use 1 manager. With 2 managers, losing either one would block all changes to the swarm. If you add a third server, use all three as managers.',
    }
  }
  if (machines < 7) {
    return {
      count: 3,
      text: 'With 3 managers, the swarm keeps working if one fails. A fourth manager would not add fault tolerance.',
    }
  }
  return { count: 5, text: 'With 5 managers, two can fail and the other three still form a majority.' }
}

function forExisting(machines: number, existing: number): ManagerCount {
  const shortfall = existing < 3 ? 3 - existing : existing % 2 === 0 ? 1 : 0
  const managers = existing === 1 ? '1 manager' : `${existing} managers`
  if (shortfall === 0) {
    return {
      count: 0,
      text: `No more managers are needed. The swarm has ${managers} and tolerates ${formatTolerance(existing)}.`,
    }
  }
  if (shortfall > machines) {
    return {
      count: 0,
      text: `Add this server as a worker. The swarm has ${managers}. A second manager would not help: losing either manager would block all changes. To get 3 managers, add two servers.`,
    }
  }
  const total = existing + shortfall
  return {
    count: shortfall,
    text: `Add ${shortfall === 1 ? '1 manager' : `${shortfall} managers`}. The swarm has ${managers}. With ${total} managers, it will tolerate ${formatTolerance(total)}.`,
  }
}

const formatTolerance = (managers: number): string => {
  const lost = Math.floor((managers - 1) / 2)
  return lost === 0 ? 'no manager failures' : lost === 1 ? '1 manager failure' : `${lost} manager failures`
}

/** Matches names such as `manager1` and `swarm-master-2`. */
const managerNamePattern = /(?:^|[^a-z])(?:swarm)?(?:manager|master)(?![a-z])/i

/** Prefers fewer problems, then more memory, then more disk space. Ties keep the user's order. */
function compareCandidates(a: Candidate, b: Candidate): number {
  return (
    a.blocking - b.blocking ||
    a.warnings - b.warnings ||
    sizeClass(b.memoryBytes) - sizeClass(a.memoryBytes) ||
    sizeClass(b.diskFreeBytes) - sizeClass(a.diskFreeBytes)
  )
}

/** Buckets sizes on a log scale, so that small differences between similar servers are ignored. */
const sizeClass = (bytes: number | null): number =>
  bytes === null || bytes <= 0 ? 0 : Math.round(2 * Math.log2(bytes))
