// Picks a small image with a shell for a helper container. To avoid a pull, it prefers a BusyBox or Alpine
// image that the swarm already has.
import { z } from 'zod'
import { pinnedImage } from '#shared/imageTags.ts'
import type { Engine } from '../docker/engine.ts'
import { list, numberOrZero, parseRecord, text } from '../docker/fieldSchemas.ts'
import { listImages } from '../docker/api/images.ts'

const imageRecord = z.object({ Id: text, Size: numberOrZero, RepoTags: list(z.string()) })
const SMALL_IMAGE = /(?:^|\/)(?:busybox|alpine)(?::|@|$)/
const OFFICIAL_SMALL_IMAGE = /^(?:busybox|alpine):/

/** The image that a node pulls if it has no other image for a helper container. */
export const HELPER_IMAGE = pinnedImage('busybox')
/** Earlier releases told users to load `busybox:stable` on nodes that have no internet access. */
export const HELPER_IMAGES = [HELPER_IMAGE, 'busybox:stable'] as const

async function findOnNode(engine: Engine, pattern: RegExp, signal: AbortSignal): Promise<string> {
  const images = await listImages(engine, signal)
  const tags = images.flatMap((raw) => parseRecord(imageRecord, raw, 'an image').RepoTags)
  return tags.find((tag) => pattern.test(tag)) ?? HELPER_IMAGE
}

/** Looks first among the images of the services, and then on the node. */
export async function findHelperImage(
  engine: Engine,
  services: Iterable<{ readonly image: string }>,
  signal: AbortSignal,
): Promise<string> {
  const serviceImages = [...services].map(({ image }) => image.replace(/@sha256:.*$/, ''))
  return serviceImages.find((image) => SMALL_IMAGE.test(image)) ?? findOnNode(engine, SMALL_IMAGE, signal)
}

/**
 * For a helper that runs without the user seeing its image. Anyone who can deploy a service can put an image
 * such as `example/busybox` on a node, so only Docker's official images count.
 */
export const findOfficialHelperImage = (engine: Engine, signal: AbortSignal): Promise<string> =>
  findOnNode(engine, OFFICIAL_SMALL_IMAGE, signal)

/** Returns the IDs of the node's images, smallest first. */
export async function listImagesBySize(engine: Engine, signal: AbortSignal): Promise<string[]> {
  return (await listImages(engine, signal))
    .map((raw) => parseRecord(imageRecord, raw, 'an image'))
    .sort((a, b) => a.Size - b.Size)
    .map(({ Id }) => Id)
}
