// Names of the images that Swarmdeck builds without a registry, and of the node labels that track them.
import { imageLabelPrefix } from './appStateLabels.ts'

/** Must be the same on every node, because it is part of the image name. */
export const TUNNEL_PORT = 47_271
export const TUNNEL_ADDRESS = `127.0.0.1:${TUNNEL_PORT}`

export const localImageName = (name: string): string => `${TUNNEL_ADDRESS}/${name}`

/**
 * The label that marks a node as having a version's image. The app's tasks are constrained to such nodes.
 * Each commit has its own key. With one shared key, a new version would overwrite the value, and Docker would
 * stop the old version's tasks.
 */
export const versionLabelKey = (app: string, commit: string): string => `${imageLabelPrefix}${app}.${commit}`
