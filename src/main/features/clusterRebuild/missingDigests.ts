// Finds the services whose image digest is no longer in its registry, although the tag is. This happens if the
// images were built again and pushed to a new registry.
import { isApp } from '#shared/apps/appStateLabels.ts'
import type { ClusterDefinition } from '#shared/state/clusterDefinition.ts'
import { imageOf } from '#shared/services/dockerSpec.ts'
import { consequence, formatList } from '#core/actions/previewText.ts'
import { parseImage } from '#core/docker/imageReference.ts'
import { lookUpImage, type ResolvedImage } from '#core/images/resolveImage.ts'
import type { RawSpec } from '#core/state/read/rawService.ts'
import { labelsOf, withContainer } from '../apps/index.ts'
import { encodeRegistryAuth } from '../registries/index.ts'
import type { RebuildOptions } from './rebuildPlan.ts'
import type { RebuildContext } from './rebuildTools.ts'

const LOOKUP_TIMEOUT_MS = 10_000
/** Previews refresh every few seconds, and each lookup counts toward a registry's pull limit. */
const PREVIEW_CACHE_MS = 10 * 60_000
const previewCache = new Map<string, { readonly at: number; readonly current: ResolvedImage | null }>()

type DigestInput = Partial<Pick<ClusterDefinition, 'images' | 'registries'>> & RebuildOptions

export async function checkDigests(
  specs: readonly RawSpec[],
  { images = [], registries = [], useCurrentImages = false }: DigestInput,
  context: RebuildContext,
) {
  // Apps and saved images are restored without the registry.
  const archived = new Set(images.filter(({ archive }) => archive !== null).map(({ image }) => image))
  const pulled = specs.filter((spec) => !isApp(labelsOf(spec)) && !archived.has(imageOf(spec)))
  const lookups = await Promise.all(
    [...Map.groupBy(pulled, imageOf)].map(async ([image, users]) => {
      const current = await findCurrentImage(image, registries, context)
      return current === null ? [] : [{ image, current, names: users.map(({ Name }) => Name) }]
    }),
  )
  const missing = lookups.flat()
  return {
    services: missing.flatMap(({ names }) => names),
    apply: (spec: RawSpec): RawSpec => {
      const current = missing.find(({ names }) => names.includes(spec.Name))?.current
      if (!useCurrentImages || current === undefined) return spec
      const Placement = { ...spec.TaskTemplate.Placement, Platforms: current.platforms ?? [] }
      return withContainer(
        { ...spec, TaskTemplate: { ...spec.TaskTemplate, Placement } },
        { Image: current.image },
      )
    },
    notes: missing.map(({ image, current, names }) => {
      const [tag, digest] = image.split('@')
      const detail = `The registry no longer has ${digest}. The tag now points to ${parseImage(current.image).digest}.`
      return useCurrentImages
        ? consequence('warn', `${formatList(names)} will run the current image of ${tag}.`, detail)
        : consequence(
            'bad',
            `${formatList(names)} can start only on a node that already has the previous image of ${tag}.`,
            detail,
          )
    }),
  }
}

/** Returns the tag's current image if the registry reports that the digest is missing, and null otherwise. */
async function findCurrentImage(
  image: string,
  registries: ClusterDefinition['registries'],
  { engine, tools, signal, isPreview }: RebuildContext,
): Promise<ResolvedImage | null> {
  const { registry, path, tag, digest } = parseImage(image)
  // Official images keep their old digests, so save Docker Hub's pull limit for the restore.
  if (tag === null || digest === null || (registry === 'docker.io' && path.startsWith('library/')))
    return null
  for (const [key, { at }] of previewCache) if (Date.now() - at > PREVIEW_CACHE_MS) previewCache.delete(key)
  const key = `${tools.connection.id} ${image}`
  const cached = isPreview === true ? previewCache.get(key) : undefined
  if (cached !== undefined) return cached.current
  const saved = registries.find(({ server }) => server === registry)
  const auth =
    (await tools.logins(image)) ??
    (saved
      ? encodeRegistryAuth({ serveraddress: registry, username: saved.username, ...saved.secret })
      : null)
  const lookUp = (reference: string) => lookUpImage(engine, reference, auth, LOOKUP_TIMEOUT_MS, signal)
  const isMissing = (await lookUp(image)).failure?.kind === 'missing'
  const found = isMissing ? await lookUp(image.replace(/@.*/, '')) : null
  const current = found?.failure === undefined ? found : null
  previewCache.set(key, { at: Date.now(), current })
  return current
}
