// Names each image of a translated project after its build's inputs, so that unchanged inputs need no build.
import { buildRepositoryOf } from '#shared/apps/localImages.ts'
import { readProjectRecord, REGISTRY_CHOICE, UNBUILT_IMAGE } from '#shared/compose/projectRecord.ts'
import { AppError } from '#shared/errors.ts'
import type { StackSource } from '#shared/model/swarm/stack.ts'
import { stableStringify } from '#shared/util/json.ts'
import { resolveBuilds, type ResolvedBuild } from '#core/compose/resolveBuilds.ts'
import type { GitDeps } from '#core/git/runGit.ts'
import { imageName } from '../../images/index.ts'
import { withLaterChanges } from '../files/readCheckout.ts'
import { withContexts, type ContextOrigin } from './buildContexts.ts'
import { hashBuilds, type BuildDigest } from './hashBuilds.ts'
import { keepInput } from './plannedInputs.ts'
import { readBuiltImages, withoutBuildNames } from '../files/builtImages.ts'

/** One image, which all services with the same inputs share. */
export interface ImageBuild extends BuildDigest {
  /** `NAME:HASH` */
  readonly image: string
  /** The services' keys. */
  readonly services: readonly string[]
  readonly settings: ResolvedBuild
  readonly origin: ContextOrigin
}

interface NamingOptions {
  readonly stack: string
  readonly git: GitDeps
  /** True only for an admin, because a folder on this computer could hold Swarmdeck's own keys. */
  readonly mayReadFolder?: boolean | undefined
  /** Also returns the builds of images that already have a name. */
  readonly rebuild?: boolean | undefined
  /** The builds, if the files are already loaded. */
  readonly resolved?: ReadonlyMap<string, ResolvedBuild>
}

const MAX_CACHED_COMMITS = 200
/** A commit never changes, so repeated plans need not clone it again. */
const hashesByCommit = new Map<string, readonly BuildDigest[]>()

/** Files whose images already have a name are returned unchanged, so an edit or a rollback builds nothing. */
export async function nameBuilds(
  source: StackSource,
  { stack, git, mayReadFolder = false, rebuild, resolved }: NamingOptions,
  signal: AbortSignal,
): Promise<{ readonly source: StackSource; readonly builds: readonly ImageBuild[] }> {
  const record = readProjectRecord(source)
  const images = readBuiltImages(source)
  const unbuilt = images.list.filter(({ written }) => rebuild || written === UNBUILT_IMAGE)
  if (record === null || unbuilt.length === 0) return { source, builds: [] }
  if (record.origin === 'folder' && !mayReadFolder)
    throw new AppError(
      'access.denied',
      'Only an admin of all clusters can build from a folder on this computer.',
      {
        details: { role: 'admin' },
      },
    )
  const origin = { source, kind: record.origin, git }
  // The loader leaves out the builds of images that have a name.
  const all = (!rebuild && resolved) || resolveBuilds(withoutBuildNames(source))
  const settings = [...all].filter(([service]) => unbuilt.some((each) => each.service === service))
  const hashes = await readDigests(settings, origin, signal)
  const registry = record.choices[REGISTRY_CHOICE]?.text?.trim().replace(/\/$/, '') ?? ''
  const builds = new Map<string, ImageBuild>()
  for (const [index, [service, build]] of settings.entries()) {
    const { hash = '', crlfScripts = [], copies = new Map() } = hashes[index] ?? {}
    const image = `${imageName(buildRepositoryOf(stack), registry)}:${hash}`
    const services = [...(builds.get(hash)?.services ?? []), service]
    builds.set(hash, { image, hash, crlfScripts, copies, services, settings: build, origin })
  }
  for (const { image, services } of builds.values())
    for (const { service, node } of unbuilt) if (services.includes(service)) node.value = image
  const named = images.toSource()
  return {
    source: record.origin === 'folder' ? await withLaterChanges(named, signal) : named,
    builds: [...builds.values()],
  }
}

async function readDigests(
  builds: ReadonlyArray<readonly [service: string, settings: ResolvedBuild]>,
  origin: ContextOrigin,
  signal: AbortSignal,
): Promise<readonly BuildDigest[]> {
  const { url, path, commit } = (origin.kind === 'git' && origin.source.git) || {}
  const key = stableStringify([url, path, commit, builds])
  const hashes =
    hashesByCommit.get(key) ??
    (await withContexts(origin, signal, async (read) => {
      const bySettings = new Map<string, BuildDigest | undefined>()
      const byInput = Map.groupBy(builds, ([, each]) =>
        stableStringify([each.context, each.dockerfile, each.inline]),
      )
      for (const [[service, first] = [], ...others] of byInput.values()) {
        if (first === undefined) continue
        const settings = [first, ...others.map(([, each]) => each)]
        const distinct = [...new Map(settings.map((each) => [stableStringify(each), each])).values()]
        try {
          const input = await read(first)
          const digests = await hashBuilds(distinct, input, signal)
          for (const [index, each] of distinct.entries())
            bySettings.set(stableStringify(each), digests[index])
          if (origin.kind === 'folder') for (const each of distinct) keepInput(each, input)
        } catch (error) {
          throw withPrefix(error, `${service} cannot be built.`)
        }
      }
      return builds.flatMap(([, build]) => bySettings.get(stableStringify(build)) ?? [])
    }))
  if (commit !== undefined) hashesByCommit.set(key, hashes)
  for (const old of [...hashesByCommit.keys()].slice(0, -MAX_CACHED_COMMITS)) hashesByCommit.delete(old)
  return hashes
}

export const withPrefix = (error: unknown, sentence: string): unknown =>
  error instanceof AppError
    ? AppError.fromData({ ...error.toData(), message: `${sentence} ${error.message}` })
    : error
