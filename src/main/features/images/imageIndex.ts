// An index that matches image references (IDs, tags and digests) to the images on a node.
import { parseImage } from '#core/docker/imageReference.ts'
import type { ImageIdentity } from '#core/images/repoDigests.ts'

/** False for `NAME@DIGEST`, which the containerd store lists among an image's tags. */
export const hasTag = (reference: string): boolean => parseImage(reference).tag !== null

const tagKey = (reference: string): string => {
  const { registry, path, tag } = parseImage(reference)
  return `${registry}/${path}:${tag ?? 'latest'}`
}
const digestIn = (reference: string): string | null => parseImage(reference).digest

/**
 * A reference such as `name:tag@sha256:…` matches by digest, even if the tag now points to another image.
 * Images that were built or loaded on the node have no digest, so they are matched by tag instead.
 */
export class ImageIndex<T> {
  readonly #exact = new Map<string, T[]>()
  readonly #byPinnedTag = new Map<string, T[]>()

  add(reference: string, value: T): void {
    if (reference === '') return
    if (/^(?:sha256:)?[0-9a-f]{64}$/.test(reference)) {
      append(this.#exact, `sha256:${reference.slice(-64)}`, value)
      return
    }
    const digest = digestIn(reference)
    if (digest === null) append(this.#exact, tagKey(reference), value)
    else {
      append(this.#exact, digest, value)
      if (hasTag(reference)) append(this.#byPinnedTag, tagKey(reference), value)
    }
  }

  /** Returns the matching values without duplicates. */
  find({ id, tags, digests }: ImageIdentity): T[] {
    const exact = [id, ...digests.flatMap((each) => digestIn(each) ?? []), ...tags.filter(hasTag).map(tagKey)]
    return [
      ...new Set([
        ...exact.flatMap((key) => this.#exact.get(key) ?? []),
        ...(digests.length > 0 ? [] : tags.flatMap((tag) => this.#byPinnedTag.get(tagKey(tag)) ?? [])),
      ]),
    ]
  }
}

function append<T>(map: Map<string, T[]>, key: string, value: T): void {
  const existing = map.get(key)
  if (existing === undefined) map.set(key, [value])
  else existing.push(value)
}
