// Reads the type, owner and file system of paths on a node. Changes nothing, and needs no container.
import type { HostPathInfo } from '../../../shared/storage/classifyMount.ts'
import { isWithin } from '../../../shared/storage/hostPaths.ts'
import { shellQuote } from '../../../shared/text/shellQuote.ts'
import { listOf } from '../../../shared/util/json.ts'
import { withTimeout } from '../../../shared/util/withTimeout.ts'
import type { Host } from './host.ts'
import { runAsRootIfPossible } from './runAsRootIfPossible.ts'

/** A file server that does not respond blocks `stat`, so each path has its own limit. */
const PATH_TIMEOUT_SECONDS = 5
const TIMEOUT_MS = 20_000
const PATHS_AT_ONCE = 20

/** Prints one line for each path. Accessing `PATH/.` triggers an automount. */
const INSPECT_PATH = `[ -d "$2/." ]; found=$(stat -L -c '%f %u:%g %a' -- "$2" 2>&1); echo "path $1 \${found##*: }|$(readlink -f -- "$2")"`
/** A new file system is empty, although it has a lost+found folder. */
const INSPECT_CONTENT = `${INSPECT_PATH}; [ -d "$2" ] || exit; [ -r "$2" ] || echo "content $1 Permission denied"; ls -A -- "$2/" | grep -qvx lost+found && echo "content $1 found"`

const toScript = (paths: readonly string[], command: string): string =>
  [
    ...paths.map(
      (path, index) =>
        `timeout -s KILL ${PATH_TIMEOUT_SECONDS} sh -c ${shellQuote(command)} sh ${index} ${shellQuote(path)} &${(index + 1) % PATHS_AT_ONCE === 0 ? ' wait' : ''}`,
    ),
    'wait',
    "grep -v -e ' - overlay .*containerd' -e ' - nsfs ' /proc/self/mountinfo | cut -c 1-1000",
  ].join('\n')

/**
 * Returns an entry for every path. If the node has no shell or does not respond, the kind is `unknown` and the
 * file system is null. Uses sudo only if the login may not read a path.
 */
export async function inspectHostPaths(
  host: Host,
  paths: readonly string[],
  signal: AbortSignal,
  withContent = false,
): Promise<ReadonlyMap<string, HostPathInfo>> {
  if (paths.length === 0) return new Map()
  if (host.simulated !== undefined)
    return parseHostPaths(paths, listOf(await host.simulated('mounts', signal)).join('\n'))
  const deadline = withTimeout(signal, TIMEOUT_MS)
  const script = toScript(paths, withContent ? INSPECT_CONTENT : INSPECT_PATH)
  let output = ''
  try {
    output = (await (await host.shell(deadline)).run(script, { signal: deadline })).stdout
    if (/^(?:path|content) \d+ Permission denied/m.test(output))
      output = (await runAsRootIfPossible(host, script, deadline))?.stdout ?? output
  } catch {
    signal.throwIfAborted()
  }
  return parseHostPaths(paths, output)
}

const KINDS: Readonly<Record<number, HostPathInfo['kind']>> = { 4: 'folder', 8: 'file' }

export function parseHostPaths(paths: readonly string[], output: string): ReadonlyMap<string, HostPathInfo> {
  const results = new Map(
    [...output.matchAll(/^path (\d+) ([^|\n]*)\|(.*)$/gm)].map((each) => [Number(each[1]), each]),
  )
  // Of several mounts at one path, the last is visible.
  const mounts = [...output.matchAll(/^\d+ \d+ \S+ \S+ (\S+) .*? - (\S+) /gm)]
    .map(([, point = '', type = '']) => ({
      point: point.replaceAll(/\\([0-7]{3})/g, (_, code: string) =>
        String.fromCodePoint(Number.parseInt(code, 8)),
      ),
      type,
    }))
    .sort((a, b) => a.point.length - b.point.length)
  return new Map(
    paths.map((path, index): [string, HostPathInfo] => {
      const [, , stat = '', resolved = ''] = results.get(index) ?? []
      const realPath = resolved || path
      const [, hexMode, owner = '', mode = ''] = /^([\da-f]+) (\d+:\d+) (\d+)$/.exec(stat) ?? []
      const type = mounts.findLast(({ point }) => isWithin(realPath, point))?.type ?? null
      const common = { realPath, fileSystem: type === 'autofs' ? null : type }
      if (hexMode === undefined)
        return [
          path,
          { ...common, kind: /^(?:No such file|Not a directory)/.test(stat) ? 'missing' : 'unknown' },
        ]
      const kind = KINDS[Number.parseInt(hexMode, 16) >> 12] ?? 'special'
      const hasContent = output.includes(`\ncontent ${index} found\n`)
      return [path, { ...common, kind, attributes: { owner, mode }, ...(hasContent && { hasContent }) }]
    }),
  )
}
