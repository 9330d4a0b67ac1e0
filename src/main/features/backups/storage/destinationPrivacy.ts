// Hides a destination's bucket, access key id, SSH host and user from viewers and cluster-scoped tokens.
// These users can read operations, alerts and the audit log, so errors are masked before they are recorded.
import type { Caller } from '#shared/contract/index.ts'
import { AppError } from '#shared/errors.ts'
import type { BackupDestination, BackupLocation } from '#shared/model/data/backupDestination.ts'
import type { DestinationState } from '#shared/storage/backupOverview.ts'
import { endpoint } from '#shared/model/connection.ts'
import { capitalize } from '#shared/text/strings.ts'
import { isTransientError } from '#core/jobs/retryPolicy.ts'
import { hopsOf } from '#core/store/endpointSecrets.ts'
import { StreamMonitor } from '#core/transfer/compression.ts'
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

const SERVER_LABELS = { s3: 'S3 server', ssh: 'SSH host', folder: 'disk' } as const
const describeServer = ({ name, place }: BackupDestination): string =>
  `the ${SERVER_LABELS[place.kind]} of “${name}”`

export const notRespondingError = (destination: BackupDestination): AppError =>
  new AppError('timeout', `${capitalize(describeServer(destination))} is not responding.`)

function describeConnectionError(error: AppError): string {
  if (isTransientError(error)) return 'is not responding'
  if (error.code.startsWith('ssh.hostKey')) return 'has a host key that is not trusted'
  if (error.code === 'ssh.authFailed') return 'rejected the login'
  return error.code.startsWith('ssh.')
    ? 'needs a working key or password'
    : 'could not read or write the backups'
}

export function maskError(error: AppError, destination: BackupDestination): AppError {
  const { name, place: storage } = destination
  if (storage.kind === 'folder' || error.code === 'cancelled') return error
  const server = describeServer(destination)
  // Replace the whole message, because an SSH error can name any IP address, jump host or key file.
  if (!error.code.startsWith('backup.')) {
    // Callers take `host.commandFailed` to mean that the backup is damaged. This error comes from the
    // destination, not from the backup, so use a different code.
    const code = error.code === 'host.commandFailed' ? 'backup.destinationRefused' : error.code
    return new AppError(code, `${capitalize(server)} ${describeConnectionError(error)}.`, {
      hint: 'An admin can see the details under Backups ▸ Destinations, or in the log.',
    })
  }
  const folder = `the folder of “${name}”`
  const labels: Array<[pattern: string, label: string]> =
    storage.kind === 's3'
      ? [
          [toPattern(storage.url), server],
          [toPattern(storage.url.replaceAll(/^https?:\/\/|(?::\d+)?\/?$/g, '')), server],
          [`no bucket named ${toPattern(storage.bucket)}`, 'no such bucket'],
          [`(?:the bucket )?${toPattern(storage.bucket)}`, `the bucket of “${name}”`],
          [toPattern(storage.accessKey), 'the access key'],
        ]
      : [
          [String.raw`${toPattern(storage.path)}(?: on \S*\w)?`, folder],
          ...hopsOf(storage.endpoint).flatMap(({ host, user }): typeof labels => [
            [toPattern(host), server],
            [toPattern(user), 'the SSH user'],
          ]),
        ]
  // The name is public, and may equal the host or the bucket.
  labels.unshift([toPattern(`“${name}”`), `“${name}”`], [String.raw`[^\s@]+@\S*\w`, server])
  const pattern = new RegExp(labels.map(([each]) => `(${each})`).join('|'), 'gi')
  const mask = (text: string): string =>
    text
      .replaceAll(pattern, (_, ...groups: unknown[]) => labels[groups.findIndex(Boolean)]?.[1] ?? '')
      .replace(/^the /, 'The ')
  const message = mask(error.message)
  return new AppError(
    error.code,
    message.includes(`“${name}”`) ? message : `“${name}” has a problem. ${message}`,
    { hint: mask(error.hint) },
  )
}

const toPattern = (value: string): string =>
  String.raw`(?<!\w)${value.replaceAll(/[$()*+.?[\\\]^{|}]/g, String.raw`\$&`)}(?!\w)`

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
