// Picks an image with a shell for share tests and copies, preferably one that needs no pull.
import { z } from 'zod'
import type { Engine } from '../../core/docker/engine.ts'
import { requestJson } from '../../core/docker/readRequests.ts'
import type { ClusterState } from '../../core/state/clusterState.ts'
import { list, parseList, parseRecord } from '../../core/docker/fieldSchemas.ts'

const imageRecord = z.object({ RepoTags: list(z.string()) })
const smallImagePattern = /(?:^|\/)(?:busybox|alpine)(?::|@|$)/
const fallbackImage = 'busybox:stable'

/** Prefers an image that a service uses, then one on the connected node, then BusyBox from Docker Hub. */
export async function findHelperImage(
  engine: Engine,
  state: ClusterState,
  signal: AbortSignal,
): Promise<string> {
  const used = [...state.services.values()].map(({ image }) => image.replace(/@sha256:.*$/, ''))
  const inUse = used.find((image) => smallImagePattern.test(image))
  if (inUse !== undefined) return inUse
  const images = parseList(
    await requestJson(engine, { path: '/images/json', about: 'the images' }, signal),
    'the images',
  )
  const tags = images.flatMap((raw) => parseRecord(imageRecord, raw, 'an image').RepoTags)
  return tags.find((tag) => smallImagePattern.test(tag)) ?? fallbackImage
}
