// The usual ways in which a method is open to tokens for some stacks (`Rules.stacks`).
import type { SwarmObject } from '../model/swarmObject.ts'
import { isIn, mayUse, ownersByBase, parts, type OwnStacks, type Part } from '../access/stackParts.ts'

interface OnConnection {
  readonly connectionId: string
}

/** It tells nothing of any stack, and changes none. */
export const ofNoStack = { about: () => [] }

/** Its handler answers from the picture of the caller's stacks alone (`main/live/ownPicture.ts`). */
export const fromOwnPicture = { about: () => [] }

/** It is about the one thing that the field of this name holds. */
export const named = <Kind extends Part['kind']>(kind: Kind) => ({
  about: (input: Readonly<Record<Kind, string>>) => parts(kind, input[kind]),
})

/** It is about the one thing that `id` holds. */
export const byIdOf = (kind: Part['kind']) => ({
  about: ({ id }: { readonly id: string }) => parts(kind, id),
})

/** A list of things that know their stack. */
export const ownOnly = {
  show: <T extends { readonly stack: string | null }>(all: T[], own: OwnStacks): T[] =>
    all.filter((each) => isIn(own, each)),
}

/** A secret or config without the services of others. */
export const ownUsers = (
  object: SwarmObject,
  own: OwnStacks,
  { connectionId }: OnConnection,
): SwarmObject => ({
  ...object,
  users: object.users.filter((user) => isIn(own, user)),
  rollbacks: object.rollbacks.filter((name) => own.has(connectionId, parts('service', name))),
})

/** The secrets or configs that the stacks made or use. */
export const ownObjects = {
  show: (all: SwarmObject[], own: OwnStacks, input: OnConnection): SwarmObject[] => {
    const owners = ownersByBase(all)
    return all
      .filter(({ base }) => mayUse(own, owners.get(base) ?? [], 'see'))
      .map((each) => ownUsers(each, own, input))
  },
}
