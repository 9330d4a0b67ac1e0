// Separates the build cache from the images in Docker's disk usage. With the containerd store, Docker counts most
// of the cache as images.
import { z } from 'zod'
import type { NodeSpace } from '#shared/model/containers/image.ts'
import type { DockerDiskUsage } from './diskUsage.ts'
import { flag, list, numberOrZero, parseRecord, text, time } from './fieldSchemas.ts'

const cacheRecord = z.object({
  Type: text,
  Description: text,
  InUse: flag,
  Shared: flag,
  Size: numberOrZero,
  CreatedAt: time,
  LastUsedAt: time,
})
/** Only the containerd store reports a descriptor. */
const imageRecord = z.object({
  Size: numberOrZero,
  SharedSize: numberOrZero,
  Descriptor: z.unknown().optional(),
})
const BLOCK_BYTES = 4096

export function separateBuildCache(usage: DockerDiskUsage): Pick<NodeSpace, 'imageBytes' | 'buildCache'> {
  const images = parseRecord(list(imageRecord), usage.images, 'the images')
  const isContainerd = images.some(({ Descriptor }) => Descriptor)
  const buildCache = parseRecord(list(cacheRecord), usage.buildCache, 'the build cache').map((each) => ({
    sizeBytes: Math.max(0, each.Shared ? (isContainerd ? estimateOwnBytes(each) : 0) : each.Size),
    lastUsedAt: each.InUse ? null : (each.LastUsedAt ?? each.CreatedAt),
    needsAll: each.Shared || ['internal', 'frontend'].includes(each.Type),
  }))
  // Images with the same shared size have the same shared layers.
  const sizes = [
    ...images.map(({ Size, SharedSize }) => Size - SharedSize),
    ...new Set(images.map(({ SharedSize }) => SharedSize)),
  ]
  const maxImageBytes = isContainerd ? sizes.reduce((sum, size) => sum + size, 0) : Infinity
  return { buildCache, imageBytes: Math.min(usage.imageBytes, maxImageBytes) }
}

/**
 * The containerd store marks every step on top of a listed base image as shared, although the cache has its own
 * files, in whole blocks. The size of an exported step also includes the image's layer, which is at most half.
 */
function estimateOwnBytes({ Description, Size }: z.infer<typeof cacheRecord>): number {
  if (/^(?:$|pulled from |from local )/.test(Description)) return 0
  return Size % BLOCK_BYTES === 0 ? Size : Math.floor(Size / 2)
}
