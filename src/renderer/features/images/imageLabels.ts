// Status and labels for the image list.
import type { Image, NodeImageUse, NewerTag } from '#shared/model/containers/image.ts'
import { memoize } from '#shared/util/memoize.ts'
import type { LabeledStatus } from '#ui/status/status.ts'

const needsOn = memoize((on: Image['on']): readonly NodeImageUse[] => on.flatMap(({ needs }) => needs))
const needsOf = ({ on }: Image): readonly NodeImageUse[] => needsOn(on)

/** The status is `Kept` if nothing uses the image now, but a service needs it to roll back. */
export function imageStatus(image: Image & { readonly isLoading: boolean }): LabeledStatus {
  const needs = needsOf(image)
  if (needs.some(({ kind }) => kind !== 'previous')) return { status: 'ok', word: 'In use' }
  // A node that has not responded yet may use the image.
  if (image.isLoading) return { status: 'busy', word: 'Checking' }
  if (needs.length > 0) return { status: 'done', word: 'Kept' }
  return { status: 'idle', word: image.tagged ? 'Unused' : 'Untagged' }
}

/** Unique names of the services and containers that use the image. */
export const usersOf = (image: Image): readonly string[] => usersIn(needsOf(image))

const usersIn = memoize((needs: readonly NodeImageUse[]) => [
  ...new Set(needs.filter(({ kind }) => kind !== 'previous').map(({ name }) => name)),
])

/** Returns a label such as `shop_api (for rollback)`, or null if no service can roll back to it. */
export function formatRollbackUse(image: Image): string | null {
  const services = [
    ...new Set(needsOf(image).flatMap(({ kind, name }) => (kind === 'previous' ? [name] : []))),
  ]
  return services.length === 0 ? null : `${services.join(', ')} (for rollback)`
}

/**
 * Returns the names of the images to check for updates, such as `nginx:1.27`. Untagged and locally built
 * images are skipped, because they cannot be looked up in a registry.
 */
export const getImagesToCheck = (images: readonly Image[]): string[] =>
  images.filter(({ tagged, on }) => tagged && on.some(({ pulled }) => pulled)).map(({ name }) => name)

/** Whether the tag now points to a different image in the registry. */
export const isRebuilt = (image: Image, newer: NewerTag | undefined): boolean => {
  const digest = newer?.digest ?? null
  const digests = image.on.flatMap(({ references }) => references.filter((each) => each.includes('@')))
  return digest !== null && digests.length > 0 && !digests.some((each) => each.endsWith(digest))
}

/** Returns the registry host in an image name, or `docker.io` if the name has no host. */
export function registryOf({ name }: Pick<Image, 'name'>): string {
  const first = name.includes('/') ? name.slice(0, name.indexOf('/')) : ''
  return /[.:]/.test(first) || first === 'localhost' ? first : 'docker.io'
}
