// Image builds, images on nodes, and update checks.
import { join } from 'node:path'
import { withoutDigest } from '../../../shared/text/words.ts'
import type { ActionTools, GetTools, NewestImageOptions } from '../../core/actions/tools.ts'
import type { Core } from '../../core/core.ts'
import { decodedLogin } from '../registries/index.ts'
import type { GitDeps } from '../../core/git/cloneGit.ts'
import { imageRegistry, type ImageRegistry } from '../../core/store/imageRegistry.ts'
import { imageUses } from '../../core/store/imageUses.ts'
import type { BuildContext } from './buildContext.ts'
import { buildsHandlers } from './buildHandlers.ts'
import { imagesHandlers } from './handlers.ts'
import { Held } from './held.ts'
import { parseImage } from '../../core/docker/imageReference.ts'
import { newerTagBook } from './newerTags.ts'
import { looksLikeVersion, newestWithin } from '../../core/images/newestVersion.ts'
import { bindTools } from '../../core/actions/define.ts'
import { registryReader } from './registryReader.ts'
import { watchImageUses } from './watchImageUses.ts'
import type { ImageTools } from './tools.ts'
import { imageActions } from './actions.ts'

export {
  contextFor,
  contextOfFiles,
  contextOfFolder,
  inMemory,
  partOf,
  readDockerignore,
  textIn,
  withFile,
  type BuildContext,
} from './buildContext.ts'
export { buildFrom } from './buildImage.ts'
export { pushFrom } from './buildStream.ts'
export { dockerfileIn, imagesUsed } from './dockerfile.ts'
export { Held } from './held.ts'
export type { ImageTools } from './tools.ts'

const PREVIEW_TAGS_TTL_MS = 60_000

interface ImagesFeatureDeps {
  readonly git: GitDeps
  readonly logins: ActionTools['logins']
  readonly tools: GetTools
}

export function createImagesFeature(
  { deps, store, clusters }: Core,
  { git, logins, tools }: ImagesFeatureDeps,
) {
  const contexts = new Held<BuildContext>({ what: 'build context' })
  const uses = imageUses(store.database)
  let registry: Promise<ImageRegistry> | null = null
  const reader = registryReader(deps.fetch)
  const previewTags = new Map<string, string[]>()
  return {
    contexts,
    actions: bindTools(imageActions, (tools): ImageTools => ({
      ...tools,
      context: (id) => contexts.get(id),
    })),
    tools: () => ({
      imageUses: uses,
      imageRegistry: () => (registry ??= imageRegistry(join(deps.dataDir, 'images'))),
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
    }),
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
