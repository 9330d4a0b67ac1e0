// Makes a repository ready for a backup, and frees its space after deletions.
import { AppError } from '#shared/errors.ts'
import { Semaphore } from '#core/jobs/semaphore.ts'
import type { BackupTools } from '../backupTools.ts'
import { findReachableNode } from '../findReachableNode.ts'
import { removeDeadLocks } from './locks.ts'
import { nextRepository, type Repository } from './repository.ts'
import { ResticContainer, type ResticTools } from './resticContainer.ts'
import { EXIT_NO_REPOSITORY } from './resticErrors.ts'

type Runner = Pick<ResticContainer, 'run' | 'toError'>

const MAX_DAMAGED_REPOSITORIES = 10

/**
 * Two `init` commands at once would corrupt a repository, and a check during a prune would report damage. Neither
 * `init` nor the check takes one of restic's locks.
 */
const mutexes = new Map<string, Semaphore>()

async function exclusively<T>(
  repository: Repository,
  signal: AbortSignal,
  work: () => Promise<T>,
): Promise<T> {
  const mutex = mutexes.get(repository.path) ?? new Semaphore(1)
  mutexes.set(repository.path, mutex)
  const release = await mutex.acquire(signal)
  return work().finally(release)
}

/**
 * Creates or checks the repository. A backup reuses stored data without looking at it, so it would succeed in a
 * repository that has lost files. The backups of a damaged repository are therefore marked, and a new repository is
 * started.
 */
export async function prepareRepository(
  container: Runner,
  first: Repository,
  tools: ResticTools &
    Pick<BackupTools, 'storedBackups'> & { readonly open: (path: string) => Promise<Repository> },
  signal: AbortSignal,
): Promise<Repository> {
  let repository = first
  for (let damaged = 0; damaged < MAX_DAMAGED_REPOSITORIES; damaged += 1) {
    const current = repository
    if (await exclusively(current, signal, () => isUsable(container, current, signal))) {
      await removeDeadLocks(container, current, tools, signal)
      return current
    }
    await tools.storedBackups.recordDamage(current, signal)
    repository = await tools.open(nextRepository(current.path))
  }
  throw new AppError('backup.damaged', `Several repositories at ${first.destination} are damaged.`, {
    hint: 'Check that no lifecycle rule deletes objects from the bucket.',
  })
}

async function isUsable(container: Runner, repository: Repository, signal: AbortSignal): Promise<boolean> {
  const check = () => container.run(repository, 'restic check --json --no-lock --with-cache', signal)
  let checked = await check()
  // Without a lock, a snapshot that is deleted during the check looks like damage.
  if (checked.code !== 0 && container.toError(repository, checked).code === 'backup.damaged')
    checked = await check()
  if (checked.code === 0) return true
  if (checked.code !== EXIT_NO_REPOSITORY) {
    const error = container.toError(repository, checked)
    if (error.code === 'backup.damaged') return false
    throw error
  }
  // Files without a configuration belong to an earlier repository, or to an interrupted `init`.
  if ((await repository.storage.list(repository.path, signal)).length > 0) return false
  const created = await container.run(repository, 'restic init --json', signal)
  if (created.code !== 0) throw container.toError(repository, created)
  return true
}

/**
 * Deletes the data that no snapshot uses, except for the 5% that restic tolerates to avoid rewriting files. Throws
 * if the space could not be freed.
 */
export async function pruneRepository(
  repository: Repository,
  preferredNode: string,
  tools: ResticTools & Pick<BackupTools, 'clusterState'>,
  signal: AbortSignal,
): Promise<void> {
  const node = await findReachableNode(tools, preferredNode, signal)
  await using container = await ResticContainer.start({ node, tools }, signal)
  await removeDeadLocks(container, repository, tools, signal)
  const result = await exclusively(repository, signal, () =>
    container.run(repository, 'restic prune', signal),
  )
  // restic exits with 0 even if the storage refused to delete files.
  if (result.code !== 0 || result.stderr.includes('unable to remove'))
    throw container.toError(repository, result)
}
