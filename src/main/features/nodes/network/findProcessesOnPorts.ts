// Finds processes that already use Swarm's ports on a server that has not joined a swarm yet.
import type { Host } from '#core/hosts/host.ts'

const script = `LC_ALL=C; export LC_ALL
{ ss -Hlntup || netstat -lntup; } 2>/dev/null`

/**
 * Maps each port in use, such as `7946/udp`, to the name of the process that listens on it. The map is empty
 * if the command fails. Throws only if `signal` aborts.
 */
export async function readPortOwners(
  host: Host,
  asRoot: boolean,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, string>> {
  try {
    const shell = await host.shell(signal)
    return parsePortOwners((await shell.run(script, { signal, asRoot })).stdout)
  } catch {
    signal.throwIfAborted()
    return new Map()
  }
}

/**
 * Parses the output of `ss -lntup` or `netstat -lntup`. Without root, both omit other users' process names.
 */
export function parsePortOwners(output: string): ReadonlyMap<string, string> {
  return new Map(
    output.split('\n').flatMap((line): [string, string][] => {
      const proto = /^(tcp|udp)/.exec(line)?.[1]
      const local = line
        .trim()
        .split(/\s+/)
        .find((word, index) => index > 0 && /:\d+$/.test(word))
      const port = local?.split(':').at(-1)
      const name = /users:\(\("([^"]+)"/.exec(line)?.[1] ?? /\s\d+\/([^\s:]+)/.exec(line)?.[1]
      // dockerd is not a conflict: it listens on these ports only because the server has already started to
      // join a swarm.
      if (proto === undefined || port === undefined || name === undefined || name === 'dockerd') return []
      return [[`${port}/${proto}`, name]]
    }),
  )
}
