// Compares a service's image with the image that an update to the newest version would deploy.
import type { ServiceRow } from '#shared/state/operation.ts'
import { withoutDigest } from '#shared/text/strings.ts'
import { abortAfter } from '#shared/util/withTimeout.ts'
import type { ActionContext } from '#core/actions/defineAction.ts'
import type { Engine } from '#core/docker/engine.ts'
import { parseImage, toFamiliarImage } from '#core/docker/imageReference.ts'
import { lookUpImage } from '#core/images/resolveImage.ts'

const TIMEOUT_MS = 4000
/** A preview refreshes every few seconds, but must notice a push soon. */
const CACHE_MS = 30_000
/** Docker Hub counts the manager's lookup as a pull. */
const HUB_PULL_CACHE_MS = 10 * 60_000

const digests = new WeakMap<Engine, Map<string, Promise<string | null>>>()

/** Returns null if the registry did not report the digest. */
export function readNewestDigest(image: string, { engine, tools }: ActionContext): Promise<string | null> {
  const known = digests.get(engine) ?? new Map<string, Promise<string | null>>()
  digests.set(engine, known)
  const read = async (): Promise<string | null> => {
    let cacheMs = CACHE_MS
    try {
      const digest = await tools.readHubDigest(image, abortAfter(TIMEOUT_MS))
      if (digest !== null) return digest
      if (parseImage(image).registry === 'docker.io') cacheMs = HUB_PULL_CACHE_MS
      // Ask the manager, because this computer may have no route to a private registry.
      const login = await tools.logins(image)
      const found = await lookUpImage(engine, image, login, TIMEOUT_MS, abortAfter(2 * TIMEOUT_MS))
      return found.failure === undefined ? parseImage(found.image).digest : null
    } finally {
      setTimeout(() => known.delete(image), cacheMs).unref()
    }
  }
  const digest = known.get(image) ?? read().catch(() => null)
  known.set(image, digest)
  return digest
}

/** @param digest the digest of `target`, or null if it is unknown */
export function describeVersions(name: string, current: string, target: string, digest: string | null) {
  const [now, after] = [parseImage(current), parseImage(target)]
  const isSameTag = toFamiliarImage(withoutDigest(current)) === toFamiliarImage(withoutDigest(target))
  const format = (tag: string | null, build: string | null): string =>
    [tag, isSameTag && build?.replace('sha256:', '@').slice(0, 8)].filter(Boolean).join(' ')
  return {
    name,
    now: format(now.tag, now.digest) || 'latest',
    after: digest === null && isSameTag ? 'Could not be looked up' : format(after.tag, digest),
    isCurrent: isSameTag && digest !== null && digest === now.digest,
  } satisfies ServiceRow
}
