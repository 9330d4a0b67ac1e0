// Image builds, images on nodes, and update checks.
import { join } from 'node:path'
import { withoutDigest } from '#shared/text/strings.ts'
import type { ActionTools, GetTools, NewestImageOptions } from '#core/actions/actionTools.ts'
import type { Core } from '#core/core.ts'
import { decodeRegistryAuth } from '../registries/index.ts'
import type { GitDeps } from '#core/git/runGit.ts'
import { createImageRegistry, type ImageRegistry } from '#core/store/imageRegistry.ts'
import { imageUses } from '#core/store/imageUsageStore.ts'
import type { BuildContext } from './buildContext.ts'
import { buildsHandlers } from './buildHandlers.ts'
import { imagesHandlers } from './handlers.ts'
import { ExpiringStore } from './expiringStore.ts'
import { parseImage } from '#core/docker/imageReference.ts'
import { createNewerTagStore } from './newerTags.ts'
import { looksLikeVersion, findNewestTagWithin } from '#core/images/newestVersion.ts'
import { bindTools } from '#core/actions/defineAction.ts'
import { createRegistryReader } from './registryReader.ts'
import { recordImageUsage } from './recordImageUsage.ts'
import { demoTags } from '../../../demo/registryTags.ts'
import type { ImageTools } from './imageTools.ts'
import { imageActions } from './actions.ts'

export {
  applyIgnoreFile,
  contextFromFiles,
  contextFromFolder,
  loadIntoMemory,
  getSubcontext,
  readContextFile,
  readLocalFile,
  withFile,
  type BuildContext,
} from './buildContext.ts'
export { buildDockerfile } from './buildImage.ts'
export { buildOnNode, toUniqueTag, type BuildFunction } from './buildOnNode.ts'
export { buildNodeError, chooseBuildNode, hasSamePlatform, type Builder } from './chooseBuildNode.ts'
export {
  copyImage,
  describeDistribution,
  ensureDigest,
  imageName,
  type DistributionResult,
} from './distribution/distributeImage.ts'
export { summarizeError } from './distribution/imageDelivery.ts'
export { checkSwarmRegistry } from './distribution/loopbackTrust.ts'
export { pruneLocalImages, type RetainedImages } from './distribution/pruneLocalImages.ts'
export { readDockerfile, findBaseImages } from './dockerfile.ts'
export { ExpiringStore } from './expiringStore.ts'
export { measurePrune } from './pruneNodes.ts'
export type { ImageTools } from './imageTools.ts'

const PREVIEW_TAGS_TTL_MS = 60_000

interface ImagesFeatureDeps {
  readonly git: GitDeps
  readonly logins: ActionTools['logins']
  readonly tools: GetTools
}

export function createImagesFeature(
  { deps, store, clusters, isIsolatedDemo }: Core,
  { git, logins: getRegistryAuth, tools }: ImagesFeatureDeps,
) {
  const contexts = new ExpiringStore<BuildContext>({ label: 'build context' })
  const uses = imageUses(store.database)
  let registry: Promise<ImageRegistry> | null = null
  const reader = createRegistryReader(deps.fetch)
  const previewTags = new Map<string, string[]>()
  return {
    contexts,
    actions: bindTools(imageActions, (tools): ImageTools => ({
      ...tools,
      context: (id) => contexts.get(id),
    })),
    tools: (connection: ActionTools['connection']) => ({
      imageUses: uses,
      imageRegistry: () => (registry ??= createImageRegistry(join(deps.dataDir, 'images'))),
      readHubDigest: async (image: string, signal: AbortSignal) => {
        const { tag, digest, ...repository } = parseImage(image)
        if (repository.registry !== 'docker.io' || digest !== null || clusters.connection(connection.id).demo)
          return null
        const credentials = decodeRegistryAuth(await getRegistryAuth(image))
        return reader.digest(repository, tag ?? 'latest', credentials, signal).catch(() => null)
      },
      newestImage: async (
        image: string,
        step: 'patch' | 'minor',
        signal: AbortSignal,
        { except = [], isPreview = false }: NewestImageOptions = {},
      ) => {
        const { registry: host, path, tag } = parseImage(image)
        if (tag === null || !looksLikeVersion(tag)) return image
        const withTag = (other: string): string => image.replace(/:[^:/]+$/, `:${other}`)
        if (isIsolatedDemo(connection.id))
          return withTag(findNewestTagWithin(tag, demoTags(path) ?? [], step, path))
        const credentials = decodeRegistryAuth(await getRegistryAuth(image))
        const key = `${host}/${path}`
        const cachedTags = isPreview ? previewTags.get(key) : undefined
        const tags = cachedTags ?? (await reader.tags({ registry: host, path }, credentials, signal))
        if (isPreview && cachedTags === undefined) {
          previewTags.set(key, tags)
          setTimeout(() => previewTags.delete(key), PREVIEW_TAGS_TTL_MS).unref()
        }
        const skipped = new Set(except.map(withoutDigest))
        const candidateTags = tags.filter((each) => !skipped.has(withTag(each)))
        return withTag(findNewestTagWithin(tag, candidateTags, step, path))
      },
    }),
    handlers: {
      builds: buildsHandlers({ contexts, git }),
      images: imagesHandlers({
        clusters,
        tools,
        newer: {
          store: createNewerTagStore(store.database),
          registry: reader,
          login: async (image) => decodeRegistryAuth(await getRegistryAuth(image)),
        },
      }),
    },
    close: recordImageUsage({ clusters, uses, log: deps.log }),
  }
}
export { filesChangedError, isInGitFolder, readChecked } from './contextChecksums.ts'
export {
  buildHealthCheck,
  buildStartupCheck,
  getHealthTiming,
  isPath,
  isStartupCheck,
  type HealthCheck,
} from './healthCheck.ts'
export {
  detectImageCapabilities,
  detectShell,
  readImageConfig,
  type ImageCapabilities,
  type ImageConfig,
} from './healthCheckSupport.ts'
