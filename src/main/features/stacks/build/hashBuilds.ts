// Hashes the inputs of builds. Each context is read once, however many images are built from it.
import { createHash, type Hash } from 'node:crypto'
import { posix } from 'node:path'
import { isInFolder } from '#shared/storage/hostPaths.ts'
import { stableStringify } from '#shared/util/json.ts'
import { isCopiedBy, readDockerfileStages } from '#core/compose/dockerfileStages.ts'
import { isPlaceholder } from '#core/compose/mountedFiles.ts'
import type { ResolvedBuild } from '#core/compose/resolveBuilds.ts'
import { isInGitFolder, readChecked, readDockerfile } from '../../images/index.ts'
import { isCrlfScript } from '../files/crlfScripts.ts'
import type { BuildInput } from './buildContexts.ts'

export interface BuildDigest {
  readonly hash: string
  /** Found while hashing, so that the context is read only once. */
  readonly crlfScripts: readonly string[]
  /** By destination of `COPY`, and by volume below one, a hash of the copied files. Null if they do not all come from the context. */
  readonly copies: ReadonlyMap<string, string | null>
}

/**
 * Leaves out what differs between checkouts of the same files: times, the group's write permission, and `.git`.
 * @param builds builds that share the input, and differ only in settings such as the target
 */
export async function hashBuilds(
  builds: readonly ResolvedBuild[],
  { context, dockerfile }: BuildInput,
  signal: AbortSignal,
): Promise<BuildDigest[]> {
  const text = await readDockerfile(context, dockerfile)
  const all = builds.map((build) => startHashes(build, dockerfile, text))
  const crlfScripts: string[] = []
  for (const entry of context.entries.toSorted((a, b) => (a.path < b.path ? -1 : 1))) {
    const { path, mode, content } = entry
    signal.throwIfAborted()
    if (isInGitFolder(path)) continue
    const hashes = all.flatMap(({ hash, copies }) => [
      hash,
      ...copies.flatMap((copy) => (copy.sources.some((source) => isCopiedBy(source, path)) ? copy.hash : [])),
    ])
    const header = JSON.stringify([path, mode & 0o755, content])
    for (const each of hashes) each.update(header)
    let isFirstChunk = true
    for await (const chunk of readChecked(entry)) {
      if (isFirstChunk && isCrlfScript(path, chunk))
        crlfScripts.push(posix.join(builds[0]?.context ?? '', path))
      isFirstChunk = false
      for (const each of hashes) each.update(chunk)
    }
  }
  const finish = (each: Hash): string => each.digest('hex').slice(0, 12)
  const hasFiles = (sources: readonly string[]) =>
    context.entries.some(
      ({ path, content }) =>
        content.kind === 'file' && !isPlaceholder(path) && sources.some((each) => isCopiedBy(each, path)),
    )
  return all.map(({ hash, copies }) => ({
    hash: finish(hash),
    crlfScripts,
    copies: new Map(
      copies
        .filter(({ isExact, sources }) => isExact || hasFiles(sources))
        .map((each) => [each.destination, each.isKnown ? finish(each.hash) : null]),
    ),
  }))
}

function startHashes({ target, args, volumes = [] }: ResolvedBuild, dockerfile: string, text: string) {
  const written = readDockerfileStages(text, target, args)?.copies ?? []
  const isDestination = (path: string) => written.some(({ destination }) => destination === path)
  const inVolumes = volumes.flatMap((volume) =>
    written.flatMap(({ destination, sources }) =>
      destination !== null && !isDestination(volume) && isInFolder(volume, destination) && sources.length > 0
        ? {
            destination: volume,
            sources: sources.map((each) => posix.join(each, posix.relative(destination, volume))),
          }
        : [],
    ),
  )
  const byDestination = Map.groupBy([...written, ...inVolumes], (each) => each.destination)
  const copies = [...byDestination].flatMap(([destination, all]) => {
    const isKnown = all.every(({ sources }) => sources.length > 0 && !sources.join().includes('$'))
    const sources = isKnown ? all.flatMap((each) => each.sources) : []
    return destination === null
      ? []
      : {
          destination,
          sources,
          isKnown,
          isExact: isDestination(destination),
          hash: createHash('sha256').update(destination),
        }
  })
  return { hash: createHash('sha256').update(stableStringify([dockerfile, target ?? '', args])), copies }
}
