// Whose registry login a service goes on with when it is deployed: the one it has, or the one that is known here.
import { imageOf } from '../../core/compose/convert/updateSpec.ts'
import { parseImage } from '../../core/docker/imageReference.ts'
import { ownLogin, type OwnLogin } from '../registries/index.ts'
import type { ResolvedImage } from '../../core/images/resolveImage.ts'
import type { LiveService } from './liveStack.ts'
import type { LookedUpImage } from './lookUpImages.ts'

/**
 * Whether the login that is known here stays here. What a live service has may be newer, as where CI deployed it, and nobody
 * can read it to compare: it is replaced only by one that the registry has just taken, or where it was for another repository.
 * A new service has none to lose.
 * @param image as it is sent @param found null where it was not looked up
 */
export function keepsLogin(live: LiveService | null, image: string, found: ResolvedImage | null): boolean {
  if (found?.isLoginRefused === true) return true
  if (live === null) return false
  const wasTaken = found !== null && found.warning === null
  const runs = parseImage(imageOf(live.spec))
  const asked = parseImage(image)
  return !wasTaken && runs.registry === asked.registry && runs.path === asked.path
}

/** Which of its logins a live service goes on with where none goes along. */
export const ownLoginOf = ({ spec, imageBefore = '' }: LiveService, image: string): OwnLogin =>
  ownLogin(image, imageOf(spec), imageBefore)

/**
 * Whether a service is sent for the sake of its login alone, as after a password changed: with the old one no node could pull
 * its image any more. Only where the one known here is known to be another than it was last sent with from here.
 */
export function isLoginNewer(
  live: LiveService | null,
  image: string,
  found: LookedUpImage | null,
  hasLogin: (id: string, login: string) => boolean | null,
): boolean {
  const login = found?.login ?? null
  if (live === null || login === null || keepsLogin(live, image, found)) return false
  return hasLogin(live.id, login) === false
}
