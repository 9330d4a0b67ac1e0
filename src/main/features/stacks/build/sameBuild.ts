// A build is named after its whole context, so two builds with different names can produce the same image.
import { isBuildTag } from '#shared/apps/localImages.ts'
import { imageOf, type ServiceSpec } from '#shared/services/dockerSpec.ts'
import { STACK_IMAGE_LABEL } from '#shared/util/dockerLabels.ts'
import { withPath } from '#shared/util/json.ts'
import { repositoryOf } from '#core/images/repoDigests.ts'

export const isSameImage = (a: string, b: string): boolean =>
  repositoryOf(a) === repositoryOf(b) && a.split('@').at(-1) === b.split('@').at(-1)

/** Keeps the name of the deployed build if the image is the same, so that the service does not change. */
export function withSameBuild(current: ServiceSpec, spec: ServiceSpec): ServiceSpec {
  const [deployed = '', requested = ''] = [current, spec].map(({ Labels }) => Labels?.[STACK_IMAGE_LABEL])
  if (![deployed, requested].every(isBuildTag) || !isSameImage(imageOf(current), imageOf(spec))) return spec
  const labeled = withPath(spec, ['Labels', STACK_IMAGE_LABEL], deployed)
  return withPath(labeled, ['TaskTemplate', 'ContainerSpec', 'Image'], imageOf(current))
}
