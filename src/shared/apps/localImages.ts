// Names of the images that Swarmdeck builds without a registry, and of the node labels that track them.
import { imageLabelPrefix, isImageConstraint } from '../swarm/imageConstraint.ts'

/** Must be the same on every node, because it is part of the image name. */
export const TUNNEL_PORT = 47_271
export const TUNNEL_ADDRESS = `127.0.0.1:${TUNNEL_PORT}`

export const localImageName = (name: string): string => `${TUNNEL_ADDRESS}/${name}`

export const isLocalImage = (image: string): boolean => image.startsWith(localImageName(''))

/**
 * The label that marks a node as having a version's image. The app's tasks are constrained to such nodes.
 * Each commit has its own key. With one shared key, a new version would overwrite the value, and Docker would
 * stop the old version's tasks.
 */
export const versionLabelKey = (app: string, commit: string): string => `${imageLabelPrefix}${app}.${commit}`

/** A stack's built images share one repository. An app's name has no underscore, so it cannot be the same. */
export const buildRepositoryOf = (stack: string): string =>
  `${stack
    .toLowerCase()
    .replaceAll(/[^a-z0-9]+/g, '-')
    .replace(/-$/, '')}_build`

/** Whether a plan gave the image its name, with or without a registry. */
export const isBuildTag = (image: string): boolean => /_build:[0-9a-f]{12}$/.test(image)

/** Like `isBuildTag`, but also for a deployed reference, which has a digest. */
export const isBuiltImage = (image: string): boolean =>
  isBuildTag(image.replace(/@.*/, '')) || parseBuiltImage(image) !== null

const BUILT_IMAGE_PATTERN = /^([a-z0-9-]+_build)(?::(\w+))?(?:@sha256:(\w+))?$/

/** Parses the reference of an image that was built for a stack. Returns null for any other image. */
export function parseBuiltImage(image: string) {
  if (!image.startsWith(localImageName(''))) return null
  const [, name, tag, digest] = BUILT_IMAGE_PATTERN.exec(image.slice(localImageName('').length)) ?? []
  const version = digest?.slice(0, 12) ?? tag
  if (name === undefined || version === undefined) return null
  return {
    repository: localImageName(name),
    hasDigest: digest !== undefined,
    label: versionLabelKey(name, version),
  }
}

export const isBuildConstraint = (constraint: string): boolean =>
  isImageConstraint(constraint) && constraint.includes('_build.')
