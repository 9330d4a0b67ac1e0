// The parts of a restore that differ on a share that squashes root. Docker's archive API always works as root, so
// they run in containers of the user that owns the files.
import { posix } from 'node:path'
import { Readable } from 'node:stream'
import { AppError } from '#shared/errors.ts'
import { isInFolder } from '#shared/storage/hostPaths.ts'
import { execInContainer } from '#core/docker/containerExec.ts'
import { toAppError } from '#core/docker/toAppError.ts'
import { batchChunks } from '#core/transfer/compression.ts'
import { startHelper } from '#core/containers/startHelper.ts'
import {
  assertKeepsOwner,
  describeFileFailure,
  findOwner,
  inFolder,
  isDenied,
  notWritableError,
  isReservedName,
  listOwnedFiles,
  mapUser,
  ROOT_USER,
  scriptContainer,
  scriptMount,
  uidOf,
  type ScriptJob,
  type ScriptResult,
  type Squash,
} from '../../storage/index.ts'
import type { BackupEntry, StoredBackup } from '../backupTypes.ts'
import { listEntries, type ReadOptions } from '../restic/readSnapshot.ts'
import { TAR_END } from '../sqlite/filterTar.ts'
import { toPortableTar, type TarFixes } from './portableTar.ts'
import { inTarget, runFolderScript, type Staging } from './restoreStaging.ts'

export interface OwnerJob extends ScriptJob {
  readonly user: string
  readonly squash: Squash
}

/** A folder in a volume or host path. */
interface Location {
  readonly volume: string
  readonly folder: string | null
}

const inLocation = (job: ScriptJob, { volume, folder }: Location, signal: AbortSignal) =>
  inFolder(job, scriptMount(volume, '/share'), signal, posix.join('/share', folder ?? ''))

const unpackError = (result: ScriptResult): AppError =>
  new AppError(
    'operation.failed',
    `The backup’s files could not be unpacked: ${describeFileFailure(result)}.`,
  )

const EXTRACT = 'umask 0 && tar -xf -'

/** False for the entries that a restore leaves as they are on the share, including the root folder. */
const isRestored = ({ path, isFolder }: BackupEntry, { hostPath }: StoredBackup): boolean =>
  !(path === '' && isFolder) &&
  !isReservedName(path.split('/', 1)[0] ?? '') &&
  !(hostPath?.excluded ?? []).some((each) => isInFolder(path, each.path))

const isPostgres = ({ path }: BackupEntry): boolean => posix.basename(path) === 'PG_VERSION'

/**
 * Returns the user that writes the backup's files, or null if the backup is empty. Throws if an incremental backup
 * has several owners. A full backup is read only up to its first file, and `unpackAsOwner` checks the rest.
 */
async function findBackupUser(
  source: ReadOptions,
  { volume, squash }: Pick<OwnerJob, 'volume' | 'squash'>,
  signal: AbortSignal,
): Promise<string | null> {
  const { backup, tools } = source
  const distinct = new Map<string, BackupEntry>()
  const onEntry = (entry: BackupEntry): void => {
    if (isRestored(entry, backup))
      distinct.set([entry.owner, entry.mode, entry.isFolder, isPostgres(entry)].join(), entry)
  }
  const findFile = () => [...distinct.values()].find(({ isFolder }) => !isFolder)
  if (backup.restic !== undefined) await listEntries(source, onEntry, signal)
  else
    for await (const _ of toPortableTar(tools.storedBackups.read(backup, signal), onEntry))
      if (findFile() !== undefined) break
  const first = findFile() ?? distinct.values().next().value
  if (first === undefined) return null
  const user = mapUser(squash, first.owner)
  for (const entry of distinct.values())
    assertKeepsOwner(volume, squash, user, { ...entry, isPostgres: isPostgres(entry) })
  return user
}

/** Returns the user that writes a database to the share, or null if root owns all files in the staging volume. */
async function findDatabaseUser(
  job: Omit<OwnerJob, 'user'>,
  staging: string,
  signal: AbortSignal,
): Promise<string | null> {
  const files = await listOwnedFiles(inFolder(job, scriptMount(staging, '/staging'), signal), ROOT_USER)
  const file = files.find((each) => each.isPostgres) ?? files.findLast(({ owner }) => uidOf(owner) !== '0')
  if (file === undefined) return null
  const user = mapUser(job.squash, file.owner)
  assertKeepsOwner(job.volume, job.squash, user, file)
  return user
}

/** Chooses the user, and creates the hidden folder as that user. A dump must already be in the staging volume. */
export async function prepareAsOwner(
  job: Omit<OwnerJob, 'user'>,
  staging: Staging,
  source: ReadOptions,
  signal: AbortSignal,
): Promise<OwnerJob> {
  const found =
    source.backup.kind === 'volume'
      ? await findBackupUser(source, job, signal)
      : await findDatabaseUser(job, staging.staging, signal)
  const user = found ?? mapUser(job.squash, await findOwner(inTarget(job, staging.host?.workFolder, signal)))
  const result = await runFolderScript({ ...job, user }, 'prepare', staging, signal)
  if (result.status === 0) return { ...job, user }
  throw isDenied(result) ? notWritableError(job.volume, user) : unpackError(result)
}

/** Extracts a full backup into `folder` in a volume or host path. Throws at the first file of another owner. */
export async function unpackAsOwner(
  job: OwnerJob,
  { volume, folder }: Location,
  { backup, data }: { readonly backup: StoredBackup; readonly data: AsyncIterable<Uint8Array> },
  signal: AbortSignal,
): Promise<void> {
  const { host, squash, user } = job
  const engine = await host.engine(signal)
  const options = scriptContainer(job, [scriptMount(volume, '/share')])
  await using helper = await startHelper(host, { ...options, purpose: 'backup', needs: 'shell' }, signal)
  async function run(script: string, input: AsyncIterable<Uint8Array>): Promise<void> {
    const command = ['sh', '-c', `cd "$1" && ${script}`, 'restore', posix.join('/share', folder ?? '')]
    const { code, stderr } = await execInContainer(engine, helper.id, command, {
      input: batchChunks(input),
      signal,
    })
    if (code === null) throw new AppError('link.lost', `The connection to ${host.address} was lost.`)
    if (code !== 0) throw unpackError({ status: code, output: stderr })
  }
  const check = (entry: BackupEntry): void => {
    if (isRestored(entry, backup))
      assertKeepsOwner(job.volume, squash, user, { ...entry, isPostgres: isPostgres(entry) })
  }
  try {
    const { folders, modes }: TarFixes = { folders: [], modes: [] }
    await run(EXTRACT, toPortableTar(data, check, { folders, modes }))
    if (folders.length > 0) await run(EXTRACT, Readable.from([...folders, TAR_END]))
    // A folder's mode can deny access to its content, so the content comes first.
    await run('sh -e', Readable.from([Buffer.from(modes.toReversed().join(''), 'latin1')]))
  } catch (error) {
    throw toAppError(error, options.about)
  }
}

/** restic runs with another primary group, and many NFS servers ignore a client's other groups. */
export async function correctGroups(job: OwnerJob, location: Location, signal: AbortSignal): Promise<void> {
  if (job.squash.isAll) return
  const script = 'group=${RUN_AS#*:}; find "$1" ! -group "$group" -exec chgrp -h "$group" {} +'
  const result = await inLocation(job, location, signal)(job.user, script)
  if (result.status !== 0) throw unpackError(result)
}

/** Takes a folder, and pairs of a path and its size. An empty size matches any size. */
const CHECK_FILES = `folder=$1; shift
while [ $# -gt 0 ]; do size=$(stat -c %s "$folder\${1:+/$1}") && [ "$size" = "\${2:-$size}" ] || exit 1; shift 2; done`

/** Like `verifyVolume`, for files that root cannot see. */
export async function verifyAsOwner(
  job: OwnerJob,
  location: Location,
  expected: ReadonlyArray<{ readonly path: string; readonly bytes: number | null }>,
  signal: AbortSignal,
): Promise<void> {
  const run = inLocation(job, location, signal)
  const args = expected.flatMap(({ path, bytes }) => [path, String(bytes ?? '')])
  if ((await run(job.user, CHECK_FILES, ...args)).status !== 0)
    throw new AppError(
      'operation.failed',
      `A file from the backup is missing or incomplete in ${job.volume}.`,
      {
        hint: 'Check that the share has free space and that nothing else is writing to it. Then restore again.',
      },
    )
}
