// As with Compose, a project's database or broker keeps its image while its `image` line is unchanged. A tag such as
// `postgres:latest` can move to a version that cannot read the data.
import { readProjectRecord } from '#shared/compose/projectRecord.ts'
import { optionFix } from '#shared/fix.ts'
import { isDataStoreImage } from '#shared/databases/databasePorts.ts'
import type { PlanFinding } from '#shared/model/swarm/stack.ts'
import { withoutDigest } from '#shared/text/strings.ts'
import { imageOf } from '#shared/services/dockerSpec.ts'
import type { StackRequests } from '#core/compose/buildDeployRequests.ts'
import { shouldResolveImage } from '#core/compose/convert/updateSpec.ts'
import { parseImage } from '#core/docker/imageReference.ts'
import type { PlanDeps, PlanOptions } from './createDeployPlan.ts'
import type { LookedUpImage } from '../model/lookUpImages.ts'
import { toDockerService } from './planServices.ts'

export interface HeldImage {
  readonly name: string
  /** The image in the file. */
  readonly tag: string
  readonly image: string
  /** True if the service was removed, as by `down`, which keeps its data. */
  readonly isRemoved: boolean
}

export function listHeldImages(
  { services }: StackRequests,
  { live, history }: PlanDeps,
  options: PlanOptions,
) {
  const record = readProjectRecord(options.source)
  if (record === null || options.pull || options.rollbackTarget || options.resolveImage === 'never') return []
  const lastImages = history.find(({ revision }) => revision.outcome === 'converged')?.document.images
  return services.flatMap(({ key, name, spec }): HeldImage | [] => {
    const tag = imageOf(spec)
    const hasData = isDataStoreImage({ image: tag, labels: spec.Labels ?? {} })
    if (!hasData || tag.includes('@') || key in record.builds || record.alwaysPulled.includes(key)) return []
    const current = live.services.find((each) => each.name === name)
    const image = current ? imageOf(current.spec) : (lastImages?.[name] ?? '')
    const isUnchanged = current
      ? !shouldResolveImage(toDockerService(current), spec, 'changed')
      : image.includes('@') && [tag, `${tag}:latest`].includes(withoutDigest(image))
    return isUnchanged ? { name, tag, image, isRemoved: current === undefined } : []
  })
}

export const findHeldUpdates = (held: readonly HeldImage[], lookups: ReadonlyMap<string, LookedUpImage>) =>
  held.flatMap(({ name, tag, image }): PlanFinding | [] => {
    const newest = parseImage(lookups.get(tag)?.image ?? tag).digest
    if ([null, parseImage(image).digest].includes(newest)) return []
    const message = `${name} keeps its image, although ${tag} may have a newer one.`
    const fixes = [optionFix('pull')]
    return { severity: 'note', code: 'plan.imagesKept', message, hint: '', fixes, item: name, place: null }
  })
