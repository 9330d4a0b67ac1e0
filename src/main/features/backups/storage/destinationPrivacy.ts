// Hides a destination's bucket, access key id, SSH host and user from viewers and cluster-scoped tokens.
// These users can read operations, alerts and the audit log, so errors are masked before they are recorded.
import type { Caller } from '../../../../shared/contract/index.ts'
import { AppError } from '../../../../shared/errors.ts'
import type { BackupDestination, BackupLocation } from '../../../../shared/model/data/backupDestination.ts'
import type { DestinationState } from '../../../../shared/storage/backupOverview.ts'
import { endpoint } from '../../../../shared/model/connection.ts'
import { hopsOf } from '../../../core/store/endpointSecrets.ts'
import { StreamMonitor } from '../../../core/transfer/compression.ts'
import type { BackupStorage } from './storage.ts'

const HIDDEN = 'hidden'

export function visibleDestination(state: DestinationState, { access }: Caller): DestinationState {
  if (access === undefined || (access.role !== 'viewer' && access.clusters === null)) return state
  const problem = state.problem && maskError(AppError.fromData(state.problem), state).toData()
  // Remove the hint about damaged manifests, because it can name backups of other clusters.
  const visible = problem?.code === 'backup.damaged' ? { ...problem, hint: '' } : problem
  return { ...state, place: maskLocation(state.place), problem: visible }
}

/** Uses placeholders that still match the schema, so API clients keep working. */
function maskLocation(storage: BackupLocation): BackupLocation {
  if (storage.kind === 'folder') return storage
  return storage.kind === 's3'
    ? { kind: 's3', url: `https://${HIDDEN}`, region: '', bucket: HIDDEN, folder: '', accessKey: HIDDEN }
    : {
        kind: 'ssh',
        path: `/${HIDDEN}`,
        endpoint: endpoint.parse({ kind: 'ssh', host: HIDDEN, user: HIDDEN }),
      }
}

export function maskError(error: AppError, { name, place: storage }: BackupDestination): AppError {
  if (storage.kind === 'folder' || error.code === 'cancelled') return error
  const seeDetails = 'An admin can see the details under Backups ▸ Destinations, or in the log.'
  // Replace the whole message, because an SSH error can name any IP address, jump host or key file.
  if (!error.code.startsWith('backup.')) {
    // Callers take `host.commandFailed` to mean that the backup is damaged. This error comes from the
    // destination, not from the backup, so use a different code.
    const code = error.code === 'host.commandFailed' ? 'backup.destinationRefused' : error.code
    return new AppError(code, `The SSH host of the destination ${name} cannot be used (${error.code}).`, {
      hint: seeDetails,
    })
  }
  const values =
    storage.kind === 's3'
      ? [
          storage.url,
          storage.url.replaceAll(/^https?:\/\/|(?::\d+)?\/?$/g, ''),
          storage.bucket,
          storage.accessKey,
        ]
      : [storage.path, ...hopsOf(storage.endpoint).flatMap(({ host, user }) => [host, user])]
  const escaped = values.map((value) => value.replaceAll(/[$()*+.?[\\\]^{|}]/g, String.raw`\$&`))
  const pattern = new RegExp(String.raw`[^\s@]+@\S*\w|(?<!\w)(?:${escaped.join('|')})(?!\w)`, 'gi')
  const mask = (text: string): string => text.replaceAll(pattern, `(${HIDDEN})`)
  const message = mask(error.message).replace(`(${HIDDEN}) on (${HIDDEN})`, 'its folder')
  return new AppError(error.code, `Destination ${name}: ${message}`, { hint: mask(error.hint) })
}

/**
 * Opens a destination's storage and wraps it, so that its errors reveal no host, user or bucket names.
 * @param onError receives each error before it is masked
 */
export async function openMaskedStorage(
  destination: BackupDestination,
  open: () => Promise<BackupStorage>,
  onError: (error: AppError) => void,
): Promise<BackupStorage> {
  const rethrow = (error: unknown): never => {
    if (!(error instanceof AppError)) throw error
    onError(error)
    throw maskError(error, destination)
  }
  const storage = await open().catch(rethrow)
  return {
    ...storage,
    list: (folder, signal) => storage.list(folder, signal).catch(rethrow),
    remove: (paths, signal) => storage.remove(paths, signal).catch(rethrow),
    write: async (path, data, ...rest) => {
      const source = new StreamMonitor()
      await storage.write(path, source.tap(data), ...rest).catch((error: unknown) => {
        // Rethrow source stream errors unmasked. They come from the node, not the destination.
        if (source.thrown !== null) throw source.thrown.error
        rethrow(error)
      })
    },
    async *read(path, signal) {
      try {
        yield* storage.read(path, signal)
      } catch (error) {
        rethrow(error)
      }
    },
  }
}
