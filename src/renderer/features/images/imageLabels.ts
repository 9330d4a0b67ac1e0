// Status and labels for the image list.
import type { Image, ImageNeed, NewerTag } from '../../../shared/model/image.ts'
import { memoize } from '../../../shared/util/memoize.ts'
import type { LabeledStatus } from '../../ui/status.ts'

const needsOn = memoize((on: Image['on']): readonly ImageNeed[] => on.flatMap(({ needs }) => needs))
const needsOf = ({ on }: Image): readonly ImageNeed[] => needsOn(on)

/** `Kept` means that only a rollback needs the image. */
export function imageStatus(image: Image): LabeledStatus {
  const needs = needsOf(image)
  if (needs.some(({ kind }) => kind !== 'previous')) return { status: 'ok', word: 'In use' }
  if (needs.length > 0) return { status: 'done', word: 'Kept' }
  return { status: 'idle', word: image.tagged ? 'Unused' : 'Untagged' }
}

/** Unique names of the services and containers that use the image. */
export const usersOf = (image: Image): readonly string[] => usersIn(needsOf(image))

const usersIn = memoize((needs: readonly ImageNeed[]) => [
  ...new Set(needs.filter(({ kind }) => kind !== 'previous').map(({ name }) => name)),
])

/** For example, `Rollback of shop_api`. Null if no rollback needs the image. */
export function formatRollbackUse(image: Image): string | null {
  const services = [
    ...new Set(needsOf(image).flatMap(({ kind, name }) => (kind === 'previous' ? [name] : []))),
  ]
  return services.length === 0 ? null : `Rollback of ${services.join(', ')}`
}

/** Returns tagged names such as `nginx:1.27`. Skips locally built images, which are in no registry. */
export const getImagesToCheck = (images: readonly Image[]): string[] =>
  images.filter(({ tagged, on }) => tagged && on.some(({ pulled }) => pulled)).map(({ name }) => name)

/** Whether the tag now points to a different image in the registry. */
export const isRebuilt = (image: Image, newer: NewerTag | undefined): boolean => {
  const digest = newer?.digest ?? null
  const digests = image.on.flatMap(({ references }) => references.filter((each) => each.includes('@')))
  return digest !== null && digests.length > 0 && !digests.some((each) => each.endsWith(digest))
}

/** For example, `docker.io`. */
export function registryOf({ name }: Pick<Image, 'name'>): string {
  const first = name.includes('/') ? name.slice(0, name.indexOf('/')) : ''
  return /[.:]/.test(first) || first === 'localhost' ? first : 'docker.io'
}
