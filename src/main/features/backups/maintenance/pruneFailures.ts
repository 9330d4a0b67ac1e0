// Raises an alert if deleted backups keep their space. The rule succeeds, so nothing else shows that the bucket grows.
import type { Failure, WorkCheck } from '../../alerts/index.ts'
import type { StoredBackup } from '../backupTypes.ts'
import type { PendingPrune } from '../storage/destinationStore.ts'

/** A single failure can be caused by a restore or backup that holds the repository's lock. */
const MIN_FAILURES = 2

const keyOf = (destination: string, repository: string): string => `backup space ${destination} ${repository}`

export const findPruneFailures = (prunes: readonly PendingPrune[], swarmId: string | undefined): Failure[] =>
  prunes.flatMap(({ destination, repository, name, failure, ...prune }): Failure[] =>
    prune.swarmId !== swarmId || failure === undefined || failure.count < MIN_FAILURES
      ? []
      : [
          {
            about: keyOf(destination, repository),
            what: 'automation',
            target: name,
            text: `Deleted backups of ${name} still use space in ${destination}`,
            because: failure.message,
            isBackup: true,
          },
        ],
  )

export function checkPrunes(
  prunes: readonly PendingPrune[],
  swarmId: string | undefined,
  stored: readonly StoredBackup[],
): WorkCheck[] {
  const failures = findPruneFailures(prunes, swarmId)
  const others = new Set(
    stored.flatMap(({ destination, restic }) => (restic ? keyOf(destination, restic.repository) : [])),
  )
  for (const { about } of failures) others.delete(about)
  return [...failures, ...[...others].map((about) => ({ about, state: 'ok' }) as const)]
}
