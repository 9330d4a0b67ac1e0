// What calls and actions are about, for tokens that are for some stacks. Whatever does not say so is refused to these tokens.
import type { Thing } from './access.ts'
import type { SwarmObject } from '../model/swarmObject.ts'

export const stackLabel = 'com.docker.stack.namespace'

/** Something that belongs to a stack, by id or name. */
export interface Part {
  readonly kind: 'stack' | 'service' | 'task' | 'secret' | 'config' | 'network' | 'volume' | Thing
  readonly id: string
}
/** null: it concerns more than stacks. */
export type Parts = readonly Part[] | null

export const parts = (kind: Part['kind'], ...ids: readonly string[]): Part[] =>
  ids.map((id) => ({ kind, id }))

/** The parts of all; null where one concerns more than stacks. */
export const allParts = (each: readonly Parts[]): Parts =>
  each.includes(null) ? null : each.flatMap((one) => one ?? [])

/** The service of a task's name, as in `shop_api.3`. */
export const serviceOfTask = (name: string): Part[] => parts('service', name.replace(/\..*/, ''))

/** The stacks of a token. */
export interface OwnStacks {
  readonly names: ReadonlySet<string>
  /**
   * Asks the cluster whose these are. What several stacks use may be seen, but not changed.
   * @throws AppError `engine.notFound` for what the token does not show, `access.denied`
   */
  check(connectionId: string | null, wanted: readonly Part[], to: Use, signal: AbortSignal): Promise<void>
  /** Asks nobody, for lists of what was done or has happened: what is gone by now counts by its name. */
  has(connectionId: string | null, wanted: Parts): boolean
}
export type Use = 'see' | 'change'

/** Whether these name the stack of something. */
export const isIn = (
  { names }: Pick<OwnStacks, 'names'>,
  { stack }: { readonly stack: string | null },
): boolean => stack !== null && names.has(stack)

/** Whether something that these stacks made or use is for the token to see, or to change. */
export function mayUse(
  own: Pick<OwnStacks, 'names'>,
  owners: readonly { readonly stack: string | null }[],
  to: Use,
): boolean {
  return owners.some((each) => isIn(own, each)) && (to === 'see' || owners.every((each) => isIn(own, each)))
}

/** The stack that made it, if any did, and the services that use it. */
export const ownersOf = (
  made: { readonly stack: string | null },
  users: readonly { readonly stack: string | null }[],
): readonly { readonly stack: string | null }[] => (made.stack === null ? users : [made, ...users])

/** The same of secrets or configs by `base`: all versions count as one, since a rotation moves the users of all. */
export const ownersByBase = (all: readonly SwarmObject[]) =>
  new Map(
    [...Map.groupBy(all, ({ base }) => base)].map(([base, versions]) => [
      base,
      versions.flatMap((each) => ownersOf(each, each.users)),
    ]),
  )

/** As a disabled control says it, too. */
export const beyondStacks = 'This needs a token for all stacks'
