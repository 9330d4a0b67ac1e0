// Images: built, on the nodes, and newer ones in their registries.
import { join } from 'node:path'
import { withoutDigest } from '../../../shared/text/words.ts'
import type { ActionTools } from '../../core/actions/accepted.ts'
import type { Core } from '../../core/core.ts'
import { decodedLogin } from '../registries/registryLogin.ts'
import type { GitDeps } from '../../core/git/cloneGit.ts'
import { imageRegistry, type ImageRegistry } from '../../core/store/imageRegistry.ts'
import { imageUses, type ImageUses } from '../../core/store/imageUses.ts'
import type { BuildContext } from './buildContext.ts'
import { buildsHandlers } from './buildHandlers.ts'
import { imagesHandlers } from './handlers.ts'
import { Held } from './held.ts'
import { parseImage } from '../../core/docker/imageReference.ts'
import { newerTagBook } from './newerTags.ts'
import { looksLikeVersion, newestWithin } from '../../core/images/newestVersion.ts'
import { registryReader } from './registryReader.ts'
import { watchImageUses } from './watchImageUses.ts'

interface NewestImageOptions {
  /** Images whose tags are skipped, with or without a digest. */
  readonly except?: readonly string[] | undefined
  /** A preview is repeated every few seconds, so it may reuse a recent tag list. */
  readonly isPreview?: boolean
}

const PREVIEW_TAGS_TTL_MS = 60_000

declare module '../../core/actions/accepted.ts' {
  interface ActionTools {
    readonly imageUses: ImageUses
    /** The registry inside this program, by which images reach nodes over their links. */
    imageRegistry(): Promise<ImageRegistry>
    /** What images are built from, by the id of builds.hold. Errors: `input.invalid` where it is gone. */
    context(id: string): BuildContext
    /** An image with its newest tag of that step, as its registry has it now. Errors: `registry.refused`, `registry.unreachable` */
    newestImage(
      image: string,
      step: 'patch' | 'minor',
      signal: AbortSignal,
      options?: NewestImageOptions,
    ): Promise<string>
  }
}

/** @param tools of a connection's actions: looking at images takes the same ways */
export function openImages(
  { deps, store, clusters }: Core,
  { git, logins }: Pick<ActionTools, 'logins'> & { readonly git: GitDeps },
  tools: (connection: ActionTools['connection']) => ActionTools,
) {
  const contexts = new Held<BuildContext>({ what: 'build’s folder' })
  const uses = imageUses(store.database)
  let registry: Promise<ImageRegistry> | null = null
  const reader = registryReader(deps.fetch)
  const previewTags = new Map<string, string[]>()
  return {
    contexts,
    tools: {
      imageUses: uses,
      imageRegistry: () => (registry ??= imageRegistry(join(deps.dataDir, 'images'))),
      context: (id: string) => contexts.get(id),
      newestImage: async (
        image: string,
        step: 'patch' | 'minor',
        signal: AbortSignal,
        { except = [], isPreview = false }: NewestImageOptions = {},
      ) => {
        const { registry: host, path, tag } = parseImage(image)
        if (tag === null || !looksLikeVersion(tag)) return image
        const login = decodedLogin(await logins(image))
        const withTag = (other: string): string => image.replace(/:[^:/]+$/, `:${other}`)
        const key = `${host}/${path}`
        const recent = isPreview ? previewTags.get(key) : undefined
        const tags = recent ?? (await reader.tags({ registry: host, path }, login, signal))
        if (isPreview && recent === undefined) {
          previewTags.set(key, tags)
          setTimeout(() => previewTags.delete(key), PREVIEW_TAGS_TTL_MS).unref()
        }
        const skipped = new Set(except.map(withoutDigest))
        const left = tags.filter((each) => !skipped.has(withTag(each)))
        return withTag(newestWithin(tag, left, step, path))
      },
    },
    handlers: {
      builds: buildsHandlers({ contexts, git }),
      images: imagesHandlers({
        clusters,
        tools,
        newer: {
          book: newerTagBook(store.database),
          registry: reader,
          login: async (image) => decodedLogin(await logins(image)),
        },
      }),
    },
    close: watchImageUses({ clusters, uses, log: deps.log }),
  }
}
