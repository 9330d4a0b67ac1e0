// A rollback deploys the revision's images by digest, because their tags may now point to other images.
import { isPinnedImage } from '#shared/apps/localImages.ts'
import type { PlanFinding } from '#shared/model/swarm/stack.ts'
import { withPath } from '#shared/util/json.ts'
import { imageOf } from '#shared/services/dockerSpec.ts'
import type { StackRequests } from '#core/compose/buildDeployRequests.ts'
import type { ImageUse } from '#core/store/imageUsageStore.ts'
import { digestsOf, serviceFields, type FieldDigests } from '../../services/index.ts'
import type { LiveSwarm } from '../model/readLiveSwarm.ts'
import type { StoredRevision } from './revisionTable.ts'

const imagePath = ['TaskTemplate', 'ContainerSpec', 'Image'] as const
export const fingerprintOf = (image: string): string | undefined =>
  digestsOf(serviceFields(withPath({}, imagePath, image)))['image']

/**
 * Returns the images that a revision deployed, by service name. Unknown images are omitted. Older
 * Swarmdeck releases stored only a hash of each image reference. For those revisions, the image is found
 * by matching the hash against the service's image history.
 * @param imageHistory the image history of all services
 */
export function findRevisionImages(
  { document }: StoredRevision,
  live: Pick<LiveSwarm, 'services'>,
  imageHistory: readonly Pick<ImageUse, 'service' | 'image'>[],
): ReadonlyMap<string, string> {
  const knownImages = [
    ...Object.entries(document.images).map(([service, image]) => ({ service, image })),
    ...live.services.flatMap(({ name: service, spec, imageBefore = '' }) => [
      { service, image: imageOf(spec) },
      { service, image: imageBefore },
    ]),
    ...imageHistory,
  ]
  return new Map(
    Object.entries(document.digests).flatMap(([service, { image: fingerprint }]) => {
      const match = knownImages.find(
        (each) => each.service === service && fingerprintOf(each.image) === fingerprint,
      )
      return match !== undefined && isPinnedImage(match.image) ? [[service, match.image]] : []
    }),
  )
}

export const withImages = (requests: StackRequests, images: ReadonlyMap<string, string>): StackRequests => ({
  ...requests,
  services: requests.services.map((each) => {
    const image = images.get(each.name)
    return image === undefined ? each : { ...each, spec: withPath(each.spec, imagePath, image) }
  }),
})

/** An image without a digest cannot be started again once a later deploy has found a new build under its tag. */
export function findReplacedBuilds(
  target: StoredRevision,
  history: readonly StoredRevision[],
): PlanFinding[] {
  const { number } = target.revision
  const rebuilt = new Set(
    history
      .filter(({ revision }) => revision.number > number)
      .flatMap(({ document: { plan, images } }) =>
        (plan?.items ?? []).flatMap(({ name, isRebuilt }) => (isRebuilt ? images[name] : [])),
      ),
  )
  return Object.entries(target.document.images)
    .filter(([, image]) => rebuilt.has(image))
    .map(([name, image]) => ({
      severity: 'error',
      code: 'plan.buildReplaced',
      message: `${name} cannot return to the build of revision ${number}, because ${image} was rebuilt since.`,
      hint: 'Build the earlier version again, and deploy the files of that revision. For future rollbacks, give each build its own tag.',
      item: name,
      place: null,
    }))
}

/**
 * Finds image tags that may have been moved to another image since the revision was deployed.
 * @param digests hashes of the field values in the new plan
 */
export function findMovedTags(
  { document, revision }: StoredRevision,
  services: StackRequests['services'],
  digests: FieldDigests,
): PlanFinding[] {
  return services.flatMap(({ name, spec }) => {
    const image = imageOf(spec)
    const deployed = document.digests[name]?.['image']
    if (isPinnedImage(image) || deployed === undefined || deployed === digests[name]?.['image']) return []
    return [
      {
        severity: 'warning',
        code: 'plan.tagMoved',
        message: `${image} may now point to a different image than it did in revision ${revision.number}, and the original digest is unknown.`,
        hint: `To run a specific image, pin its digest in the file: ${image}@sha256:…`,
        item: name,
        place: null,
      },
    ]
  })
}
