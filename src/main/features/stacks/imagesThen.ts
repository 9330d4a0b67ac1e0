// Going back runs the images of then: by now, a tag may name another one.
import type { PlanFinding } from '../../../shared/model/stack.ts'
import { withAt } from '../../../shared/util/json.ts'
import { imageOf } from '../../core/compose/convert/updateSpec.ts'
import type { StackRequests } from '../../core/compose/stackRequests.ts'
import type { ImageUse } from '../../core/store/imageUses.ts'
import { digestsOf, serviceFields, type FieldDigests } from '../services/index.ts'
import type { LiveSwarm } from './liveStack.ts'
import type { KeptRevision } from './revisionTable.ts'

const path = ['TaskTemplate', 'ContainerSpec', 'Image'] as const
const markOf = (image: string): string | undefined =>
  digestsOf(serviceFields(withAt({}, path, image)))['image']

/**
 * The image that a revision deployed each service with, by the service's name; without those that are not known. Revisions of
 * older releases hold only a mark of it, by which it is found among the images that the service is known to have used.
 * @param uses any service's
 */
export function imagesThen(
  { document }: KeptRevision,
  live: Pick<LiveSwarm, 'services'>,
  uses: readonly Pick<ImageUse, 'service' | 'image'>[],
): ReadonlyMap<string, string> {
  const used = [
    ...Object.entries(document.images).map(([service, image]) => ({ service, image })),
    ...live.services.flatMap(({ name: service, spec, imageBefore = '' }) => [
      { service, image: imageOf(spec) },
      { service, image: imageBefore },
    ]),
    ...uses,
  ]
  return new Map(
    Object.entries(document.digests).flatMap(([service, { image: mark }]) => {
      const found = used.find((each) => each.service === service && markOf(each.image) === mark)
      return found?.image.includes('@') === true ? [[service, found.image]] : []
    }),
  )
}

/** The same services with those images instead of tags. */
export const withImages = (requests: StackRequests, images: ReadonlyMap<string, string>): StackRequests => ({
  ...requests,
  services: requests.services.map((each) => {
    const image = images.get(each.name)
    return image === undefined ? each : { ...each, spec: withAt(each.spec, path, image) }
  }),
})

/** Tags that may name another image than they did then. @param digests what the plan makes of each service */
export function findMovedTags(
  { document, revision }: KeptRevision,
  services: StackRequests['services'],
  digests: FieldDigests,
): PlanFinding[] {
  return services.flatMap(({ name, spec }) => {
    const image = imageOf(spec)
    const then = document.digests[name]?.['image']
    if (image.includes('@') || then === undefined || then === digests[name]?.['image']) return []
    return [
      {
        severity: 'warning',
        code: 'plan.tagMoved',
        message: `${image} may be another image by now than in revision ${revision.number}, and which one ran then is not known.`,
        hint: `To run a certain one, name it by its digest in the file: ${image}@sha256:…`,
        item: name,
        place: null,
      },
    ]
  })
}
