// Decides whether a token may name a repository or a stack revision in a request.
import type { SourceReference } from '#shared/access/access.ts'
import { AppError } from '#shared/errors.ts'
import type { Person } from '#shared/model/person.ts'
import { isLocalRepository, localRepositoryError } from '#core/git/gitAddress.ts'
import type { SwarmIdStore } from '#core/store/swarmIdStore.ts'

/** The stack or app that was deployed from a source. `stack` is null for an app. */
type SourceOwner = { readonly swarmId: string; readonly stack: string | null } | 'everyone'
export type FindSourceOwners = (source: SourceReference) => readonly SourceOwner[]

/**
 * A local address can be any folder, including the one with Swarmdeck's keys. Only an admin of all clusters
 * may introduce such an address. Other tokens may reuse the addresses of their own stacks and apps.
 */
export function checkSource(
  source: SourceReference,
  { role, clusters, stacks }: Pick<Person, 'role' | 'clusters' | 'stacks'>,
  findOwners: FindSourceOwners,
  swarms: Pick<SwarmIdStore, 'get'>,
): void {
  if (role === 'admin' && clusters === null) return
  if (source.kind === 'repository' && !isLocalRepository(source.id)) return
  const owners = findOwners(source)
  const isInScope = (owner: SourceOwner): boolean =>
    owner === 'everyone' ||
    ((clusters?.some((id) => swarms.get(id) === owner.swarmId) ?? true) &&
      // The token's stack scope checks the stack of a revision.
      (source.kind === 'revision' || (stacks?.some((stack) => stack === owner.stack) ?? true)))
  if (owners.some(isInScope)) return
  if (source.kind === 'repository') throw localRepositoryError(source.id)
  // Files can still name a deleted revision. The handler reports its variables as lost.
  if (owners.length > 0)
    throw new AppError('stack.revisionNotFound', 'There is no such revision in your clusters.')
}
