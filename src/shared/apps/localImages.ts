// Names of the images that Swarmdeck builds without a registry, and of the node labels that track them.
import { imageLabelPrefix, isImageConstraint } from '../swarm/imageConstraint.ts'

/** Must be the same on every node, because it is part of the image name. */
export const TUNNEL_PORT = 47_271
export const TUNNEL_ADDRESS = `127.0.0.1:${TUNNEL_PORT}`

export const localImageName = (name: string): string => `${TUNNEL_ADDRESS}/${name}`

/**
 * An image that cannot get a digest is tagged with its ID under this address. Docker tries to pull a tag before each
 * task starts. Any user of a node could serve another image on the tunnel's port, but nobody can listen on port 0.
 */
const ID_TAG_ADDRESS = '127.0.0.1:0'

export const toIdRepository = (repository: string): string =>
  repository.replace(TUNNEL_ADDRESS, ID_TAG_ADDRESS)

export const isIdTag = (image: string): boolean => image.startsWith(`${ID_TAG_ADDRESS}/`)

/** Whether the reference always means the same image. */
export const isPinnedImage = (image: string): boolean => image.includes('@') || isIdTag(image)

export const isLocalImage = (image: string, name = ''): boolean =>
  [TUNNEL_ADDRESS, ID_TAG_ADDRESS].some((address) => image.startsWith(`${address}/${name}`))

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
  if (!isLocalImage(image)) return null
  const [, name, tag, digest] = BUILT_IMAGE_PATTERN.exec(image.slice(image.indexOf('/') + 1)) ?? []
  const version = digest?.slice(0, 12) ?? tag
  if (name === undefined || version === undefined) return null
  return {
    repository: localImageName(name),
    isPinned: isPinnedImage(image),
    label: versionLabelKey(name, version),
  }
}

export const isBuildConstraint = (constraint: string): boolean =>
  isImageConstraint(constraint) && constraint.includes('_build.')
