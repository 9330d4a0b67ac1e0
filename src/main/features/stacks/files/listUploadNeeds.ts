// Decides which untracked files an uploaded project needs, so that it deploys as it would from a path.
import { posix } from 'node:path'
import { OVERRIDE_CHOICE, readProjectRecord } from '#shared/compose/projectRecord.ts'
import type { MountListing, StackSource } from '#shared/model/swarm/stack.ts'
import { adaptStack } from '#core/compose/adaptToSwarm/adaptStack.ts'
import { isCopiedBy, readDockerfileStages } from '#core/compose/dockerfileStages.ts'
import { isAtOrBelow } from '#core/compose/mountedFiles.ts'
import { readReferencedFiles } from './readReferencedFiles.ts'
import { MAX_LISTED_FILES, SMALL_MOUNT } from './stackFileReader.ts'

/** @param untracked the shallowest files first. Those that Git does not ignore are already in `source`. */
export async function listUploadNeeds(
  source: StackSource,
  untracked: ReadonlyArray<{ readonly path: string; readonly size: number }>,
) {
  const sent = new Map(source.files.map((file) => [file.path, file]))
  const sizes = new Map(untracked.map(({ path, size }) => [path, size]))
  const tracked = [...sent.keys()].filter((path) => !sizes.has(path))
  const needed = new Set<string>()
  const need = (isNeeded: (path: string) => boolean) => {
    for (const path of sizes.keys()) if (!sent.has(path) && isNeeded(path)) needed.add(path)
  }
  const listings: Record<string, MountListing> = {}
  await readReferencedFiles(source.compose, {
    get: (path) => sent.get(path),
    readOptional: async (path, role) => {
      if (role !== 'mount') return need((each) => each === path)
      const isInside = (each: string) => isAtOrBelow(each, path)
      const [own, local] = [tracked.filter(isInside), [...sizes.keys()].filter(isInside)]
      const bytes = local.reduce((sum, each) => sum + (sizes.get(each) ?? 0), 0)
      if (own.length + local.length <= SMALL_MOUNT.files && bytes <= SMALL_MOUNT.bytes) need(isInside)
      const read = local.every((each) => sent.has(each)) ? 'all' : 'tracked'
      listings[path] = { tracked: own, untracked: local.slice(0, MAX_LISTED_FILES), skippedLinks: [], read }
    },
  })
  // Without all of its Compose files and Dockerfiles, a trial translation could request too much.
  for (const way of needed.size > 0 ? [] : ['out', 'in']) {
    const options = { stack: 'stack', choices: { [OVERRIDE_CHOICE]: { way } } }
    const trial = adaptStack({ ...source, listings, profiles: ['*'] }, options)
    for (const [folder, which] of trial.unread ?? [])
      if (which === 'all') need((path) => isAtOrBelow(path, folder))
    // A Dockerfile can copy a build's output, such as `dist`, that Git ignores.
    for (const { context, dockerfile } of Object.values(readProjectRecord(trial.source)?.builds ?? {}))
      for (const { sources } of readDockerfileStages(sent.get(posix.join(context, dockerfile))?.text ?? '')
        ?.copies ?? [])
        for (const each of sources) {
          const isCopied = (path: string) => isCopiedBy(posix.join(context, each), path)
          if (!each.includes('$') && !tracked.some(isCopied)) need(isCopied)
        }
  }
  return { needed: [...needed], listings }
}
