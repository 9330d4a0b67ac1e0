// Images in words: how one stands, what needs it, which newer version there is. Pure.
import type { Image, ImageNeed, NewerTag } from '../../../shared/model/image.ts'
import { remembered } from '../../../shared/util/remembered.ts'
import type { StatusAndWord } from '../../ui/status.ts'

const needsOn = remembered((on: Image['on']): readonly ImageNeed[] => on.flatMap(({ needs }) => needs))
const needsOf = ({ on }: Image): readonly ImageNeed[] => needsOn(on)

/** `Kept` for what only a rollback needs. */
export function imageStatus(image: Image): StatusAndWord {
  const needs = needsOf(image)
  if (needs.some(({ kind }) => kind !== 'previous')) return { status: 'ok', word: 'In use' }
  if (needs.length > 0) return { status: 'done', word: 'Kept' }
  return { status: 'idle', word: image.tagged ? 'Unused' : 'Untagged' }
}

/** Services and containers that use it, each once. */
export const usersOf = (image: Image): readonly string[] => usersIn(needsOf(image))

const usersIn = remembered((needs: readonly ImageNeed[]) => [
  ...new Set(needs.filter(({ kind }) => kind !== 'previous').map(({ name }) => name)),
])

/** `Rollback of shop_api`; null where none needs it. */
export function rollbackWords(image: Image): string | null {
  const services = [
    ...new Set(needsOf(image).flatMap(({ kind, name }) => (kind === 'previous' ? [name] : []))),
  ]
  return services.length === 0 ? null : `Rollback of ${services.join(', ')}`
}

/** As in `nginx:1.27`, without a digest: what registries are asked for. One that was built on a node is in none. */
export const lookedUp = (images: readonly Image[]): string[] =>
  images.filter(({ tagged, on }) => tagged && on.some(({ pulled }) => pulled)).map(({ name }) => name)

/** Whether the registry gives another image for the same tag by now. */
export const isRebuilt = (image: Image, newer: NewerTag | undefined): boolean => {
  const digest = newer?.digest ?? null
  const digests = image.on.flatMap(({ references }) => references.filter((each) => each.includes('@')))
  return digest !== null && digests.length > 0 && !digests.some((each) => each.endsWith(digest))
}

/** As in `docker.io`. */
export function registryOf({ name }: Pick<Image, 'name'>): string {
  const first = name.includes('/') ? name.slice(0, name.indexOf('/')) : ''
  return /[.:]/.test(first) || first === 'localhost' ? first : 'docker.io'
}
