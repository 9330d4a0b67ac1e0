// Raises an alert if deleted backups keep their space. The rule succeeds, so nothing else shows that the bucket grows.
import type { Failure } from '../../alerts/index.ts'
import type { PendingPrune } from '../storage/destinationStore.ts'

/** A single failure can be caused by a restore or backup that holds the repository's lock. */
const MIN_FAILURES = 2

export const findPruneFailures = (prunes: readonly PendingPrune[], swarmId: string | undefined): Failure[] =>
  prunes.flatMap(({ destination, repository, name, failure, ...prune }): Failure[] =>
    prune.swarmId !== swarmId || failure === undefined || failure.count < MIN_FAILURES
      ? []
      : [
          {
            about: `backup space ${destination} ${repository}`,
            what: 'automation',
            target: name,
            text: `Deleted backups of ${name} still use space in ${destination}`,
            because: failure.message,
            isBackup: true,
          },
        ],
  )
