// Picks an image with a shell for share tests and copies, preferably one that needs no pull.
import { z } from 'zod'
import type { Engine } from '../../core/docker/engine.ts'
import { askJson } from '../../core/docker/ask.ts'
import type { ClusterState } from '../../core/state/clusterState.ts'
import { list, listOf, parseRecord } from '../../core/docker/fields.ts'

const imageRecord = z.object({ RepoTags: list(z.string()) })
const small = /(?:^|\/)(?:busybox|alpine)(?::|@|$)/
const otherwise = 'busybox:stable'

/** Prefers an image that a service uses, then one on the connected node, then BusyBox from Docker Hub. */
export async function smallImage(engine: Engine, state: ClusterState, signal: AbortSignal): Promise<string> {
  const used = [...state.services.values()].map(({ image }) => image.replace(/@sha256:.*$/, ''))
  const inUse = used.find((image) => small.test(image))
  if (inUse !== undefined) return inUse
  const images = listOf(
    await askJson(engine, { path: '/images/json', about: 'the images' }, signal),
    'the images',
  )
  const tags = images.flatMap((raw) => parseRecord(imageRecord, raw, 'an image').RepoTags)
  return tags.find((tag) => small.test(tag)) ?? otherwise
}
