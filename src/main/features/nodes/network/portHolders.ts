// Programs that hold the ports that Swarm needs on a machine that is in no swarm yet.
import type { Host } from '../../../core/hosts/host.ts'

const script = `LC_ALL=C; export LC_ALL
{ ss -Hlntup || netstat -lntup; } 2>/dev/null`

/** By label, as in `7946/udp`. Nothing where it cannot be told. @throws only the signal's reason */
export async function portHolders(
  host: Host,
  asRoot: boolean,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, string>> {
  try {
    const shell = await host.shell(signal)
    return parseHolders((await shell.run(script, { signal, asRoot })).stdout)
  } catch {
    signal.throwIfAborted()
    return new Map()
  }
}

/** Lines of `ss -lntup` or `netstat -lntup`. Without root, only the login's own programs are named. */
export function parseHolders(said: string): ReadonlyMap<string, string> {
  return new Map(
    said.split('\n').flatMap((line): [string, string][] => {
      const proto = /^(tcp|udp)/.exec(line)?.[1]
      const local = line
        .trim()
        .split(/\s+/)
        .find((word, at) => at > 0 && /:\d+$/.test(word))
      const port = local?.split(':').at(-1)
      const name = /users:\(\("([^"]+)"/.exec(line)?.[1] ?? /\s\d+\/([^\s:]+)/.exec(line)?.[1]
      // Docker's engine is no stranger at these ports: it has begun to take part in a swarm.
      if (proto === undefined || port === undefined || name === undefined || name === 'dockerd') return []
      return [[`${port}/${proto}`, name]]
    }),
  )
}
