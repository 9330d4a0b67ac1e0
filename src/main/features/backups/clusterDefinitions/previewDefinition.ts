// Builds the part of a backup's preview that describes the cluster definition.
import { retentionPolicy } from '#shared/storage/backup.ts'
import type { Consequence } from '#shared/state/operation.ts'
import { consequence } from '#core/actions/previewText.ts'
import type { ActionContext } from '#core/actions/defineAction.ts'
import type { BackupAction } from '../create/backupPlan.ts'
import type { BackupTools } from '../backupTools.ts'
import { planDefinition } from './captureDefinition.ts'
import { findExpiredDefinitions } from './definitionRetention.ts'
import { READER_IMAGE } from '#core/containers/readSecretValues.ts'

export function describeDefinition(
  action: BackupAction,
  isSaved: boolean,
  { definitions }: BackupTools,
): Consequence[] {
  const { sources, destination, secretValues } = action
  if (sources.length > 0) return []
  if (!definitions.isEncrypted(destination))
    return [
      consequence(
        'warn',
        `Services, stack files and secrets will not be saved, because ${destination} has no passphrase.`,
      ),
    ]
  if (!isSaved) return []
  return [
    consequence(
      'ok',
      'An encrypted backup of the cluster definition will be saved.',
      'The cluster definition contains the services, networks, configs, node labels, stack files, variables and rules needed to rebuild the cluster.',
    ),
    secretValues === true
      ? consequence(
          'idle',
          'Anyone with the backup and its passphrase can read the secret values.',
          `Swarmdeck will read the values from running containers, or through a temporary ${READER_IMAGE} service.`,
        )
      : consequence(
          'idle',
          'Secret values will not be saved.',
          'You will need to enter the values when you restore the backup.',
        ),
  ]
}

/**
 * Predicts which cluster definitions the next backup will delete. The prediction assumes that nothing will be
 * missing from that backup, because a complete backup causes the most deletions.
 */
export async function predictExpiredDefinitions(
  action: BackupAction,
  context: ActionContext<BackupTools>,
  runsAt = new Date(),
) {
  const series = await planDefinition(action, context)
  if (series === null || (action.keep === undefined && series.ruleId === undefined)) return []
  const earlier = await context.tools.definitions.listSeries(action.destination, series, context.signal)
  const next = { createdAt: runsAt.toISOString(), missingCount: 0 }
  const backups = await context.tools.storedBackups.listOwn(action.destination, context.signal)
  const expired = findExpiredDefinitions(earlier, next, retentionPolicy.parse(action.keep ?? {}), backups)
  return expired.map(({ path, createdAt }) => ({ name: 'Cluster definition', path, createdAt }))
}
