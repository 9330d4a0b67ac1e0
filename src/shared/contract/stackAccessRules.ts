// Common access rules for stack-scoped tokens (`Rules.stacks`).
import type { SwarmObject } from '../model/swarm/secretOrConfig.ts'
import {
  isInStackScope,
  canUseResource,
  ownersByBase,
  toStackResources,
  type TokenStackScope,
  type StackResource,
} from '../access/stackScope.ts'

interface OnConnection {
  readonly connectionId: string
}

/** For methods that neither reveal nor change any stack. */
export const stackIndependent = { about: () => [] }

/** An access rule for a method whose handler filters its result to the caller's stacks. */
export const scopedByHandler = { about: () => [] }

/** An access rule that checks the resource in `input[kind]`, such as `input.service`. */
export const scopedByField = <Kind extends StackResource['kind']>(kind: Kind) => ({
  about: (input: Readonly<Record<Kind, string>>) => toStackResources(kind, input[kind]),
})

/** An access rule that checks the resource in `input.id`. */
export const scopedById = (kind: StackResource['kind']) => ({
  about: ({ id }: { readonly id: string }) => toStackResources(kind, id),
})

/** For methods that return a list of items with a `stack` field. */
export const filterByStack = {
  show: <T extends { readonly stack: string | null }>(all: T[], scope: TokenStackScope): T[] =>
    all.filter((each) => isInStackScope(scope, each)),
}

/** Removes services outside the token's stacks from a secret's or config's list of users. */
export const filterObjectUsers = (
  object: SwarmObject,
  scope: TokenStackScope,
  { connectionId }: OnConnection,
): SwarmObject => ({
  ...object,
  users: object.users.filter((user) => isInStackScope(scope, user)),
  rollbacks: object.rollbacks.filter((name) => scope.has(connectionId, toStackResources('service', name))),
})

/** Keeps only the secrets or configs that the token's stacks created or use. */
export const filterObjects = {
  show: (all: SwarmObject[], scope: TokenStackScope, input: OnConnection): SwarmObject[] => {
    const owners = ownersByBase(all)
    return all
      .filter(({ base }) => canUseResource(scope, owners.get(base) ?? [], 'see'))
      .map((each) => filterObjectUsers(each, scope, input))
  },
}
