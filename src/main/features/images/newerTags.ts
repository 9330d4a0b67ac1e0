// Checks registries for newer versions and builds of images, and caches each result for a day.
import type { DatabaseSync } from 'node:sqlite'
import { z } from 'zod'
import { newerTag, type NewerTag } from '#shared/model/containers/image.ts'
import { DAY_MS } from '#shared/util/unitSizes.ts'
import type { RegistryAuthConfig } from '#core/images/credentials.ts'
import { Semaphore } from '#core/jobs/semaphore.ts'
import { toAppError } from '#core/docker/toAppError.ts'
import { tryParseJson } from '#core/platform/tryParseJson.ts'
import { withStoreErrors } from '#core/store/database.ts'
import { parseImage } from '#core/docker/imageReference.ts'
import { looksLikeVersion, findUpgradeTags } from '#core/images/newestVersion.ts'
import type { RegistryReader } from './registryReader.ts'

/**
 * `hadLogin` records whether the lookup used registry credentials. A lookup that failed without them is
 * retried as soon as credentials are added.
 */
const storedTag = newerTag.extend({
  hadLogin: z.boolean(),
  /**
   * Whether the suggested `tag` has passed the build date check in `pickSuggestedVersion`. Missing in entries
   * saved by earlier Swarmdeck releases.
   */
  isChecked: z.boolean().optional(),
})
type StoredTag = z.infer<typeof storedTag>

export interface NewerTagStore {
  get(image: string): StoredTag | null
  save(found: StoredTag): void
}

/** Both methods can throw AppError `store.failed`. */
export const createNewerTagStore = (database: DatabaseSync): NewerTagStore => ({
  get: (image) =>
    withStoreErrors('read the newer versions of images', () => {
      const row = database.prepare('SELECT document FROM newer_tags WHERE image = ?').get(image)
      return storedTag.safeParse(tryParseJson(String(row?.['document'] ?? ''))).data ?? null
    }),
  save: (found) =>
    withStoreErrors('save the newer versions of images', () => {
      database
        .prepare('INSERT OR REPLACE INTO newer_tags (image, looked_up_at, document) VALUES (?, ?, ?)')
        .run(found.image, found.lookedUpAt, JSON.stringify(found))
    }),
})

export interface NewerTagDeps {
  readonly store: NewerTagStore
  readonly registry: RegistryReader
  readonly login: (image: string) => Promise<RegistryAuthConfig | null>
  readonly now?: () => number
}

/** Retry delay for temporary failures, such as an outage or a rate limit. */
const RETRY_AFTER_MS = 10 * 60_000
const CONCURRENCY = 4
/**
 * A tag with a higher version number is obsolete if its build is at least this much older than the current
 * image. A smaller gap is normal, because publishers keep rebuilding lower versions that they still maintain.
 */
const MAX_BUILD_AGE_GAP_MS = 365 * DAY_MS
const MAX_MAJOR_CHECKS = 3

/** Yields the cached results first, then updated results after each lookup. Skips images without a tag. */
export async function* findNewerTags(
  { store, registry, login, now = Date.now }: NewerTagDeps,
  images: readonly string[],
  signal: AbortSignal,
): AsyncGenerator<NewerTag[]> {
  const found = new Map<string, NewerTag>()
  const pendingLookups: Array<{ readonly image: string; readonly login: RegistryAuthConfig | null }> = []
  for (const image of new Set(images)) {
    const { tag, digest } = parseImage(image)
    if (tag === null || digest !== null) continue
    const cached = store.get(image)
    const credentials = await login(image)
    const failed = cached !== null && cached.error !== null && cached.error.code !== 'registry.refused'
    const isStale =
      cached === null || now() - Date.parse(cached.lookedUpAt) >= (failed ? RETRY_AFTER_MS : DAY_MS)
    if (cached !== null) found.set(image, newerTag.parse(cached))
    if (isStale || (cached.error !== null && !cached.hadLogin && credentials !== null))
      pendingLookups.push({ image, login: credentials })
  }
  yield [...found.values()]

  // Read each repository's tag list once, even if several of its versions are in use.
  const lists = new Map<string, Promise<string[]>>()
  const slots = new Semaphore(CONCURRENCY)
  const lookUp = async ({ image, login: credentials }: (typeof pendingLookups)[number]): Promise<void> => {
    const { registry: host, path, tag } = parseImage(image)
    const repository = { registry: host, path }
    const release = await slots.acquire(signal)
    let result: StoredTag = {
      image,
      tag: null,
      step: null,
      digest: null,
      lookedUpAt: new Date(now()).toISOString(),
      error: null,
      hadLogin: credentials !== null,
      isChecked: true,
    }
    try {
      const digest = await registry.digest(repository, tag ?? '', credentials, signal)
      result = { ...result, digest }
      // A tag such as `latest` can have a newer build, but not a newer version.
      if (looksLikeVersion(tag ?? '')) {
        const key = `${host}/${path}`
        const list = lists.get(key) ?? registry.tags(repository, credentials, signal)
        lists.set(key, list)
        const candidates = findUpgradeTags(tag ?? '', await list, path)
        // If a build date cannot be read, suggest the version anyway.
        const builtAt = (each: string) =>
          registry.builtAt(repository, each, credentials, signal).catch(() => null)
        const previousResult = store.get(image)
        const previousSuggestion = previousResult?.isChecked === true ? previousResult.tag : null
        result = {
          ...result,
          ...(await pickSuggestedVersion(tag ?? '', candidates, previousSuggestion, builtAt)),
        }
        signal.throwIfAborted()
      }
    } catch (error) {
      if (signal.aborted) return
      result = { ...result, error: toAppError(error, image).toData() }
    } finally {
      release()
    }
    store.save(result)
    found.set(image, newerTag.parse(result))
  }
  const all = pendingLookups.map(lookUp)
  for (const each of all) {
    await each
    if (signal.aborted) return
    yield [...found.values()]
  }
}

/**
 * Picks the version to suggest. Skips major versions that were built long before the current version, because
 * some repositories have obsolete images with high version numbers.
 * @param previousSuggestion The tag suggested by the last lookup. Its build date is not checked again, because
 * reading a build date counts against Docker Hub's pull limit.
 */
async function pickSuggestedVersion<
  Candidate extends { readonly tag: string; readonly step: NewerTag['step'] },
>(
  current: string,
  candidates: readonly Candidate[],
  previousSuggestion: string | null,
  builtAt: (tag: string) => Promise<number | null>,
): Promise<Candidate | undefined> {
  let currentBuild: Promise<number | null> | undefined
  for (const candidate of candidates.slice(0, MAX_MAJOR_CHECKS)) {
    if (candidate.step !== 'major' || candidate.tag === previousSuggestion) return candidate
    const [currentBuiltAt, candidateBuiltAt] = await Promise.all([
      (currentBuild ??= builtAt(current)),
      builtAt(candidate.tag),
    ])
    if (
      currentBuiltAt === null ||
      candidateBuiltAt === null ||
      candidateBuiltAt > currentBuiltAt - MAX_BUILD_AGE_GAP_MS
    )
      return candidate
  }
  return undefined
}
