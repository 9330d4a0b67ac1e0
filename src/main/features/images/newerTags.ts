// Checks registries for newer versions and builds of images, and caches each result for a day.
import type { DatabaseSync } from 'node:sqlite'
import { z } from 'zod'
import { newerTag, type NewerTag } from '../../../shared/model/image.ts'
import type { Login } from '../../core/images/credentials.ts'
import { Slots } from '../../core/jobs/slots.ts'
import { toAppError } from '../../core/docker/toAppError.ts'
import { jsonOf } from '../../core/platform/jsonOf.ts'
import { inStore } from '../../core/store/database.ts'
import { parseImage } from '../../core/docker/imageReference.ts'
import { looksLikeVersion, newestVersions } from '../../core/images/newestVersion.ts'
import type { RegistryReader } from './registryReader.ts'

/** `hadLogin` lets a failed lookup be retried as soon as credentials are added. */
const kept = newerTag.extend({
  hadLogin: z.boolean(),
  /** Missing in entries of earlier releases, whose `tag` was offered without a check of its build date. */
  isChecked: z.boolean().optional(),
})
type Kept = z.infer<typeof kept>

export interface NewerTagBook {
  of(image: string): Kept | null
  keep(found: Kept): void
}

/** Both methods can throw `store.failed`. */
export const newerTagBook = (database: DatabaseSync): NewerTagBook => ({
  of: (image) =>
    inStore('read the newer versions of images', () => {
      const row = database.prepare('SELECT document FROM newer_tags WHERE image = ?').get(image)
      return kept.safeParse(jsonOf(String(row?.['document'] ?? ''))).data ?? null
    }),
  keep: (found) =>
    inStore('save the newer versions of images', () => {
      database
        .prepare('INSERT OR REPLACE INTO newer_tags (image, looked_up_at, document) VALUES (?, ?, ?)')
        .run(found.image, found.lookedUpAt, JSON.stringify(found))
    }),
})

export interface NewerTagParts {
  readonly book: NewerTagBook
  readonly registry: RegistryReader
  readonly login: (image: string) => Promise<Login | null>
  readonly now?: () => number
}

const dayMs = 24 * 3_600_000
/** An outage or a rate limit may end soon, so these failures are retried sooner. */
const restMs = 10 * 60_000
const together = 4
/** An older version that is still maintained is often rebuilt after the newest one. */
const MAX_BUILD_AGE_GAP_MS = 365 * dayMs
const MAX_MAJOR_CHECKS = 3

/** Yields cached results first, then again after each lookup. Skips images without a tag. */
export async function* newerTags(
  { book, registry, login, now = Date.now }: NewerTagParts,
  images: readonly string[],
  signal: AbortSignal,
): AsyncGenerator<NewerTag[]> {
  const found = new Map<string, NewerTag>()
  const waiting: Array<{ readonly image: string; readonly login: Login | null }> = []
  for (const image of new Set(images)) {
    const { tag, digest } = parseImage(image)
    if (tag === null || digest !== null) continue
    const known = book.of(image)
    const own = await login(image)
    const failed = known !== null && known.error !== null && known.error.code !== 'registry.refused'
    const isOld = known === null || now() - Date.parse(known.lookedUpAt) >= (failed ? restMs : dayMs)
    if (known !== null) found.set(image, newerTag.parse(known))
    if (isOld || (known.error !== null && !known.hadLogin && own !== null))
      waiting.push({ image, login: own })
  }
  yield [...found.values()]

  // Read each repository's tag list once, even if several of its versions are in use.
  const lists = new Map<string, Promise<string[]>>()
  const slots = new Slots(together)
  const lookUp = async ({ image, login: own }: (typeof waiting)[number]): Promise<void> => {
    const { registry: host, path, tag } = parseImage(image)
    const of = { registry: host, path }
    const release = await slots.take(signal)
    let answer: Kept = {
      image,
      tag: null,
      step: null,
      digest: null,
      lookedUpAt: new Date(now()).toISOString(),
      error: null,
      hadLogin: own !== null,
      isChecked: true,
    }
    try {
      const digest = await registry.digest(of, tag ?? '', own, signal)
      answer = { ...answer, digest }
      // A tag such as `latest` can have a newer build, but not a newer version.
      if (looksLikeVersion(tag ?? '')) {
        const key = `${host}/${path}`
        const list = lists.get(key) ?? registry.tags(of, own, signal)
        lists.set(key, list)
        const offers = newestVersions(tag ?? '', await list, path)
        // Build dates only refine the offer, so a failed request does not hide it.
        const builtAt = (each: string) => registry.builtAt(of, each, own, signal).catch(() => null)
        const before = book.of(image)
        const offeredBefore = before?.isChecked === true ? before.tag : null
        answer = { ...answer, ...(await pickOffer(tag ?? '', offers, offeredBefore, builtAt)) }
        signal.throwIfAborted()
      }
    } catch (error) {
      if (signal.aborted) return
      answer = { ...answer, error: toAppError(error, image).toData() }
    } finally {
      release()
    }
    book.keep(answer)
    found.set(image, newerTag.parse(answer))
  }
  const all = waiting.map(lookUp)
  for (const each of all) {
    await each
    if (signal.aborted) return
    yield [...found.values()]
  }
}

/**
 * Some repositories keep old images under high numbers, so a new major version must not be much older than the current one.
 * @param offeredBefore is not checked again, because reading a build date counts as a pull on Docker Hub
 */
async function pickOffer<Offer extends { readonly tag: string; readonly step: NewerTag['step'] }>(
  current: string,
  offers: readonly Offer[],
  offeredBefore: string | null,
  builtAt: (tag: string) => Promise<number | null>,
): Promise<Offer | undefined> {
  let currentBuild: Promise<number | null> | undefined
  for (const offer of offers.slice(0, MAX_MAJOR_CHECKS)) {
    if (offer.step !== 'major' || offer.tag === offeredBefore) return offer
    const [was, is] = await Promise.all([(currentBuild ??= builtAt(current)), builtAt(offer.tag)])
    if (was === null || is === null || is > was - MAX_BUILD_AGE_GAP_MS) return offer
  }
  return undefined
}
