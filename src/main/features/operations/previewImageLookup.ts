// Looks up images for previews. A preview refreshes every few seconds, and Docker Hub counts each successful
// lookup as a pull, so the results are cached.
import type { ActionContext } from '#core/actions/defineAction.ts'
import { lookUpImage, type ResolvedImage } from '#core/images/resolveImage.ts'

const TIMEOUT_MS = 5000
const FOUND_TTL_MS = 10 * 60_000
/** Short, so that the preview notices a push or a login. */
const FAILED_TTL_MS = 15_000
const MAX_FAILED_TTL_MS = 2 * 60_000

export function createPreviewLookup() {
  const cache = new Map<
    string,
    { readonly result: ResolvedImage; readonly retryMs: number; expiresAt: number }
  >()
  const lookUp = async (
    image: string,
    { engine, tools, signal }: ActionContext,
  ): Promise<ResolvedImage | null> => {
    // A viewer must not make the manager contact a host of the viewer's choice.
    if (tools.caller.access?.role === 'viewer') return null
    for (const [key, { expiresAt }] of cache) if (expiresAt + FAILED_TTL_MS <= Date.now()) cache.delete(key)
    const key = `${tools.connection.id} ${image}`
    const cached = cache.get(key)
    if (cached !== undefined && cached.expiresAt > Date.now()) return cached.result
    const result = await lookUpImage(engine, image, await tools.logins(image), TIMEOUT_MS, signal)
    // Back off while the preview stays open, unless it waits for a push or a login.
    const backsOff =
      cached !== undefined && (result.failure === undefined || result.failure.kind === 'unreachable')
    const retryMs = backsOff ? Math.min(cached.retryMs * 2, MAX_FAILED_TTL_MS) : FAILED_TTL_MS
    cache.set(key, { result, retryMs, expiresAt: Date.now() + (result.failure ? retryMs : FOUND_TTL_MS) })
    return result
  }
  /** Call this if the image was refused, because the user may push another build under the same tag. */
  const expireSoon = (result: ResolvedImage | null | undefined): void => {
    for (const entry of cache.values())
      if (entry.result === result) entry.expiresAt = Math.min(entry.expiresAt, Date.now() + entry.retryMs)
  }
  return { lookUp, expireSoon }
}
