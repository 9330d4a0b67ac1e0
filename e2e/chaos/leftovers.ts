// Finds the temporary keys, files and containers that transfers and restic have left on the nodes.
import type { Violation } from './invariants.ts'
import { type Lab, NODES } from './lab.ts'

/** How long each kind of leftover may outlive a failure. Without a failure, Swarmdeck must remove it at once. */
const LIFETIMES_MS = {
  key: 2 * 60_000,
  login: 10 * 60_000,
  /** restic retries for up to 15 minutes, and then the container waits for as long. */
  container: 30 * 60_000,
  folder: 60 * 60_000,
} as const

export interface Leftover {
  readonly kind: keyof typeof LIFETIMES_MS
  /** Identifies the leftover and its node. */
  readonly name: string
}

/** sshd rejects a key after its `expiry-time`, so an expired key is not listed. */
const LIST_SCRIPT = String.raw`
grep swarmdeck-transfer ~/.ssh/authorized_keys | while read -r line; do
  expiry=$(echo "$line" | sed -n 's/.*expiry-time="\([0-9]*\)".*/\1/p')
  [ -n "$expiry" ] && [ "$expiry" -lt "$(date +%Y%m%d%H%M%S)" ] || echo "key $(echo "$line" | sed 's/.* //')"
done
find /tmp -maxdepth 1 -name 'swarmdeck-transfer-*' \( -type s -printf 'login %p\n' -o -printf 'folder %p\n' \)
docker ps --all --format '{{.Image}} {{.Names}}' | sed -n 's,^restic/[^ ]* ,container ,p'`

export async function findLeftovers(lab: Lab): Promise<Leftover[]> {
  const lists = await Promise.all(
    NODES.map(async (node) => {
      const lines = (await lab.shell(node, LIST_SCRIPT)).split('\n')
      return (['key', 'login', 'container', 'folder'] as const).flatMap((kind) =>
        lines
          .filter((line) => line.startsWith(`${kind} `))
          .map((line) => ({ kind, name: `${line} on ${node}` })),
      )
    }),
  )
  return lists.flat()
}

export class LeftoverTracker {
  /** The time by which each known leftover must be gone. */
  readonly #deadlines = new Map<string, number>()

  /** Gives new leftovers their lifetime, because a failure may have prevented the cleanup. */
  allow(leftovers: readonly Leftover[], now: number): void {
    for (const { kind, name } of leftovers)
      if (!this.#deadlines.has(name)) this.#deadlines.set(name, now + LIFETIMES_MS[kind])
  }

  findOverdue(leftovers: readonly Leftover[], now: number): Leftover[] {
    return leftovers.filter(({ name }) => now > (this.#deadlines.get(name) ?? -Infinity))
  }

  /** Reports each overdue leftover only once. */
  report(leftovers: readonly Leftover[], now: number): Violation[] {
    return this.findOverdue(leftovers, now).map(({ name }) => {
      this.#deadlines.set(name, Infinity)
      return { invariant: 'nothing-left-behind', detail: name }
    })
  }
}
