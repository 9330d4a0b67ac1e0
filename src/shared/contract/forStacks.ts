// Common access rules for stack-scoped tokens (`Rules.stacks`).
import type { SwarmObject } from '../model/swarmObject.ts'
import { isIn, mayUse, ownersByBase, parts, type OwnStacks, type Part } from '../access/stackParts.ts'

interface OnConnection {
  readonly connectionId: string
}

/** The method neither reveals nor changes any stack. */
export const ofNoStack = { about: () => [] }

/** The handler itself responds from a cluster state that contains only the caller's stacks. */
export const fromOwnPicture = { about: () => [] }

/** The method targets the object in the input field that is named after its kind, such as `service`. */
export const named = <Kind extends Part['kind']>(kind: Kind) => ({
  about: (input: Readonly<Record<Kind, string>>) => parts(kind, input[kind]),
})

/** The method targets the object in the `id` field. */
export const byIdOf = (kind: Part['kind']) => ({
  about: ({ id }: { readonly id: string }) => parts(kind, id),
})

/** The response is a list of items with a `stack` field. */
export const ownOnly = {
  show: <T extends { readonly stack: string | null }>(all: T[], own: OwnStacks): T[] =>
    all.filter((each) => isIn(own, each)),
}

/** Hides other stacks' services in a secret or config. */
export const ownUsers = (
  object: SwarmObject,
  own: OwnStacks,
  { connectionId }: OnConnection,
): SwarmObject => ({
  ...object,
  users: object.users.filter((user) => isIn(own, user)),
  rollbacks: object.rollbacks.filter((name) => own.has(connectionId, parts('service', name))),
})

/** Keeps only the secrets or configs that the token's stacks created or use. */
export const ownObjects = {
  show: (all: SwarmObject[], own: OwnStacks, input: OnConnection): SwarmObject[] => {
    const owners = ownersByBase(all)
    return all
      .filter(({ base }) => mayUse(own, owners.get(base) ?? [], 'see'))
      .map((each) => ownUsers(each, own, input))
  },
}
