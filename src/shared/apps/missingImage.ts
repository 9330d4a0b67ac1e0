// An image that Swarmdeck built without a registry exists only on the nodes. If a node lacks it, Docker reports a
// failed pull or an unmet constraint, but neither a registry nor a label is at fault.
import type { SwarmNode } from '../model/swarm/node.ts'
import { meetsConstraints } from '../swarm/constraintMatch.ts'
import { isImageConstraint } from '../swarm/imageConstraint.ts'
import { joinNames } from '../text/strings.ts'

export const MISSING_IMAGE_REMEDY =
  'Deploy the project or app again, which copies or rebuilds the image. If another node has it, a running Swarmdeck also copies it within three minutes.'

export const describeMissingImage = (hostnames: readonly string[]): string =>
  `The built image is missing${hostnames.length === 0 ? '' : ` on ${joinNames(hostnames, 4)}`}`

/** Returns null unless the built image is all that an available node lacks to meet the constraints. */
export function findMissingImage(constraints: readonly string[], nodes: Iterable<SwarmNode>): string | null {
  const image = constraints.filter(isImageConstraint)
  if (image.length === 0) return null
  const others = constraints.filter((each) => !image.includes(each))
  const all = [...nodes]
  const holder = all.find((node) => meetsConstraints(node, image))
  const lacking = all.filter(
    (node) =>
      node.state === 'ready' &&
      node.availability === 'active' &&
      // A node with another architecture never gets the image.
      node.architecture === (holder ?? node).architecture &&
      meetsConstraints(node, others) &&
      !meetsConstraints(node, image),
  )
  return lacking.length === 0 ? null : describeMissingImage(lacking.map(({ hostname }) => hostname))
}
