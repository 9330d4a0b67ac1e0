// Reads the type, owner and file system of paths on a node. Changes nothing, and needs no container.
import { MEMORY_FILE_SYSTEM, type HostPathInfo } from '#shared/storage/classifyMount.ts'
import { cleanPath, isInFolder } from '#shared/storage/hostPaths.ts'
import { shellQuote } from '#shared/text/shellQuote.ts'
import { listOf } from '#shared/util/json.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import type { Host } from './host.ts'
import { runAsRootIfPossible } from './runAsRootIfPossible.ts'
import { GREP_SYSTEM_FOLDERS } from '#shared/storage/systemFolders.ts'

/** A file server that does not respond blocks `stat`, so each path has its own limit. */
const PATH_TIMEOUT_SECONDS = 5
const TIMEOUT_MS = 20_000

/** Prints one line for each path. Accessing `PATH/.` triggers an automount. */
const INSPECT_PATH = `[ -d "$2/." ]; found=$(stat -L -c '%f %u:%g %a' -- "$2" 2>&1); echo "path $1 \${found##*: }|$(readlink -f -- "$2" || readlink -m -- "$2")"`
const INSPECT_CONTENT = `${INSPECT_PATH}; [ -d "$2" ] || exit; [ -r "$2" ] || echo "content $1 Permission denied"; ls -A -- "$2/" | grep -qv ${GREP_SYSTEM_FOLDERS} && echo "content $1 found"`

/** Omits the source and the options, which may contain a password. */
const LIST_FSTAB = `awk '$1 !~ /^#/ { print "fstab", $2, $3, ($4 ~ /(^|,)noauto(,|$)/ ? "noauto" : "auto") }' /etc/fstab`
/** Prints the device and the source folder of each mount that is visible in a container. */
const LIST_CONTAINER_MOUNTS = [
  `shims=$(grep -l '^containerd-shim' /proc/[0-9]*/comm | cut -d / -f 3 | tr '\\n' '|')`,
  `grep -lE "^PPid:.(\${shims}none)$" /proc/[0-9]*/status | sed 's/status$/mountinfo/' | xargs grep '' /dev/null |`,
  `awk '{ sub(/:.*/, "", $1); top[$1 $5] = $3 " " $4 } END { for (each in top) print "bound", top[each] }' | sort -u`,
].join('\n')

interface InspectOptions {
  readonly withContent?: boolean
  readonly withContainers?: boolean
}

const toScript = (paths: readonly string[], { withContent, withContainers }: InspectOptions): string =>
  [
    // BusyBox's timeout leaves a blocked `stat` or `readlink` behind, which must not keep the session open.
    'exec 2>/dev/null',
    ...paths.map(
      (path, index) =>
        `timeout -s KILL ${PATH_TIMEOUT_SECONDS} sh -c ${shellQuote(withContent ? INSPECT_CONTENT : INSPECT_PATH)} sh ${index} ${shellQuote(path)} &`,
    ),
    'wait',
    "grep -v -e ' - overlay .*containerd' -e ' - nsfs ' /proc/self/mountinfo | cut -c 1-1000",
    LIST_FSTAB,
    ...(withContainers ? [LIST_CONTAINER_MOUNTS] : []),
  ].join('\n')

/**
 * Returns an entry for every path. If the node has no shell or does not respond, the kind is `unknown` and the
 * file system is null. Uses sudo only if the login may not read a path.
 */
export async function inspectHostPaths(
  host: Host,
  paths: readonly string[],
  signal: AbortSignal,
  options: InspectOptions = {},
): Promise<ReadonlyMap<string, HostPathInfo>> {
  if (paths.length === 0) return new Map()
  if (host.simulated !== undefined)
    return parseHostPaths(paths, listOf(await host.simulated('mounts', signal)).join('\n'))
  const deadline = withTimeout(signal, TIMEOUT_MS)
  const script = toScript(paths, options)
  let output = ''
  // A process that cannot be killed keeps the session open. The other paths are then still known.
  const onOutput = (text: string): void => void (output += text)
  try {
    output = (await (await host.shell(deadline)).run(script, { signal: deadline, onOutput })).stdout
    if (/^(?:path|content) \d+ Permission denied/m.test(output))
      output = (await runAsRootIfPossible(host, script, deadline))?.stdout ?? output
  } catch {
    signal.throwIfAborted()
  }
  return parseHostPaths(paths, output)
}

const KINDS: Readonly<Record<number, HostPathInfo['kind']>> = { 4: 'folder', 8: 'file' }

interface Mount {
  readonly device: string
  /** The folder of the file system that is mounted. */
  readonly root: string
  readonly point: string
  readonly type: string
}

const unescapePath = (path: string): string =>
  path.replaceAll(/\\([0-7]{3})/g, (_, code: string) => String.fromCodePoint(Number.parseInt(code, 8)))

/** Identifies the folder that a mount has at `path`, in the format of `LIST_CONTAINER_MOUNTS`. */
const toFolderId = (path: string, { device, root, point }: Mount): string =>
  `${device} ${cleanPath(`${root}/${path.slice(point.length)}`)}`

export function parseHostPaths(paths: readonly string[], output: string): ReadonlyMap<string, HostPathInfo> {
  const results = new Map(
    [...output.matchAll(/^path (\d+) ([^|\n]*)\|(.*)$/gm)].map((each) => [Number(each[1]), each]),
  )
  // Of several mounts at one path, the last is visible.
  const mounts = [...output.matchAll(/^\d+ \d+ (\S+) (\S+) (\S+) .*? - (\S+) /gm)]
    .map(([, device = '', root = '', point = '', type = '']): Mount => ({
      device,
      root: unescapePath(root),
      point: unescapePath(point),
      type,
    }))
    .sort((a, b) => a.point.length - b.point.length)
  const expected = [...output.matchAll(/^fstab (\/\S*) (\S+) (\w+)$/gm)]
    .map(([, point = '', type = '', mode]) => ({
      point: cleanPath(unescapePath(point)),
      type,
      isAuto: mode === 'auto',
    }))
    .filter(({ type }) => type !== 'swap' && !MEMORY_FILE_SYSTEM.test(type))
  const bound = new Set([...output.matchAll(/^bound (.+)$/gm)].map(([, id = '']) => unescapePath(id)))
  const describeMount = (
    path: string,
    wasAccessed: boolean,
  ): Pick<HostPathInfo, 'fileSystem' | 'unmounted' | 'unmountedInside' | 'isHiddenInUse'> => {
    const above = mounts.filter(({ point }) => isInFolder(path, point))
    const visible = above.at(-1)
    if (visible === undefined) return { fileSystem: null }
    if (visible.type === 'autofs') {
      const { point } = visible
      const type = expected.find((each) => each.point === point)?.type
      // An access waits for the automount. Without a result, the server may only be slow to wake up.
      return {
        fileSystem: type ?? null,
        ...(type !== undefined && wasAccessed && { unmounted: { point, type } }),
      }
    }
    const entry = expected.find(
      ({ point, isAuto }) => isAuto && isInFolder(path, point) && point.length > visible.point.length,
    )
    const isHiddenInUse = above
      .filter(({ point }) => point !== visible.point)
      .map((mount) => toFolderId(path, mount))
      .some((id) => bound.has(id) && id !== toFolderId(path, visible))
    const unmountedInside = expected
      .filter(({ point, isAuto }) => isAuto && point !== path && isInFolder(point, path))
      .flatMap(({ point }) => (mounts.some((mount) => mount.point === point) ? [] : point))
    return {
      fileSystem: visible.type,
      ...(unmountedInside.length > 0 && { unmountedInside }),
      ...(entry && { unmounted: { point: entry.point, type: entry.type } }),
      ...(isHiddenInUse && { isHiddenInUse }),
    }
  }
  return new Map(
    paths.map((path, index): [string, HostPathInfo] => {
      const [, , stat = '', resolved = ''] = results.get(index) ?? []
      const realPath = resolved || path
      const [, hexMode, owner = '', mode = ''] = /^([\da-f]+) (\d+:\d+) (\d+)$/.exec(stat) ?? []
      const common = { realPath, ...describeMount(realPath, stat !== '' && stat !== 'Permission denied') }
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
