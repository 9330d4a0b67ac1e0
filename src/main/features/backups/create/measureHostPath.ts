// Measures a host path and its subfolders, so that the user can decide what a backup leaves out.
import { AppError } from '#shared/errors.ts'
import type { HostPathSize } from '#shared/storage/backupOverview.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import { classifyMount, isSystemPath } from '#shared/storage/classifyMount.ts'
import { cleanPath, isInFolder } from '#shared/storage/hostPaths.ts'
import { shellQuote } from '#shared/text/shellQuote.ts'
import type { Host } from '#core/hosts/host.ts'
import { inspectHostPaths } from '#core/hosts/inspectHostPaths.ts'
import { runAsRootIfPossible } from '#core/hosts/runAsRootIfPossible.ts'
import { Semaphore } from '#core/jobs/semaphore.ts'
import { listBoundVolumes, listNodeContainers } from '../../storage/index.ts'
import { listWrittenPaths } from '../inventory/containerData.ts'
import { runWithTimeout } from '#shared/util/withTimeout.ts'

const DU_TIMEOUT_SECONDS = 20
const TIMEOUT_MS = 30_000
const MAX_LINES = 1000
const MAX_SUBFOLDERS = 20
/** A host runs only a few scripts at a time, and the backup's preview needs some of them. */
const MAX_CONCURRENT_PER_HOST = 2
const UNKNOWN: HostPathSize = { bytes: null, subfolders: [] }

const slotsByHost = new WeakMap<Host, Semaphore>()

/**
 * The size is unknown if the node has no shell, the path cannot be read, or `du` takes too long.
 * @throws AppError `input.invalid` if no service or container keeps data at the path. Errors of the connection are passed on.
 */
export async function measureHostPath(
  host: Host,
  requestedPath: string,
  services: readonly Pick<Service, 'data'>[],
  signal: AbortSignal,
): Promise<HostPathSize> {
  const path = cleanPath(requestedPath)
  const slots = slotsByHost.get(host) ?? new Semaphore(MAX_CONCURRENT_PER_HOST)
  slotsByHost.set(host, slots)
  const release = await slots.acquire(signal)
  try {
    const mount = await findMount(host, path, services, signal)
    const found = await inspectHostPaths(host, [...new Set([mount, path])], signal)
    const [root, info] = [found.get(mount), found.get(path)]
    if (root === undefined || info === undefined || info.kind === 'unknown' || root.kind === 'missing')
      return UNKNOWN
    // Docker resolves links in a mount's own path. A link inside the mount could lead anywhere.
    const isData =
      info.realPath === root.realPath + path.slice(mount.length) &&
      classifyMount({ type: 'bind', source: mount, target: '/' }, {}, root) !== 'system'
    if (!isData) throw notMountedError()
    if (info.kind !== 'folder' && info.kind !== 'file') return UNKNOWN
    const script = info.kind === 'file' ? fileScript(info.realPath) : folderScript(info.realPath)
    const measure = async (deadline: AbortSignal) => {
      const { stdout, stderr } =
        (await runAsRootIfPossible(host, script, deadline)) ??
        (await (await host.shell(deadline)).run(script, { signal: deadline }))
      return parseSizes(stdout, !stderr.includes('Permission denied'))
    }
    return await runWithTimeout(signal, TIMEOUT_MS, measure, () => UNKNOWN)
  } finally {
    release()
  }
}

/** Returns the innermost mount that contains the path. */
async function findMount(
  host: Host,
  path: string,
  services: readonly Pick<Service, 'data'>[],
  signal: AbortSignal,
): Promise<string> {
  const findIn = (mounts: readonly string[]): string | undefined =>
    mounts
      .filter((each) => isInFolder(path, each) && !isSystemPath(each))
      .sort((a, b) => b.length - a.length)[0]
  const inSpec = findIn(
    services.flatMap(({ data }) => [
      ...data.written,
      ...(data.readOnlyPaths ?? []),
      ...Object.values(data.boundFolders ?? {}),
    ]),
  )
  if (inSpec !== undefined) return inSpec
  // A spec does not show the folder of an external volume.
  const bound = await listBoundVolumes(await host.engine(signal), signal)
  const external = findIn(
    services.flatMap(({ data }) =>
      [...data.written, ...data.localVolumes].flatMap((name) => bound.get(name) ?? []),
    ),
  )
  const mount =
    external ??
    findIn((await listNodeContainers(await host.engine(signal), signal)).flatMap(listWrittenPaths))
  if (mount === undefined) throw notMountedError()
  return mount
}

const notMountedError = (): AppError =>
  new AppError('input.invalid', 'No service keeps data at this path.', {
    field: 'path',
    hint: 'Choose a path that a service mounts, or a folder inside it. Links are not followed.',
  })

/** No `-x`: it omits mounts inside the folder, which a backup copies, and it can omit all files on overlayfs. */
const du = `timeout -s KILL ${DU_TIMEOUT_SECONDS} du -k`

const fileScript = (path: string): string =>
  `${du} -- ${shellQuote(path)} | awk 'NR == 1 { print $1 "\\t." }'`

/**
 * `find` names the subfolders that `du` did not reach in time, which include the largest. The first line fails if a
 * service has replaced part of the path with a link since it was inspected.
 */
const folderScript = (path: string): string => `
cd -P ${shellQuote(path)} && [ "$PWD" = ${shellQuote(path)} ] || exit 1
${du} -d 1 . | sort -rn | head -n ${MAX_LINES}
find . -mindepth 1 -maxdepth 1 -type d | head -n ${MAX_LINES}`

/** @param isComplete false if `du` could not read everything, so that its sizes are too small */
export function parseSizes(output: string, isComplete: boolean): HostPathSize {
  const measured = [...output.matchAll(/^(\d+)\t\.(?:\/([^/\n]+))?$/gm)]
  const sizes = new Map(measured.map(([, kib, name = '']) => [name, isComplete ? Number(kib) * 1024 : null]))
  // If the output of `du` was truncated, the other subfolders are small, not unmeasured.
  const listed = measured.length < MAX_LINES ? [...output.matchAll(/^\.\/([^/\n]+)$/gm)] : []
  const unmeasured = listed.flatMap(([, name = '']) => (sizes.has(name) ? [] : name)).sort()
  return {
    bytes: sizes.get('') ?? null,
    subfolders: [...unmeasured, ...sizes.keys()]
      .filter((name) => !['', '.', '..'].includes(name))
      .slice(0, MAX_SUBFOLDERS)
      .map((name) => ({ name, bytes: sizes.get(name) ?? null })),
  }
}
