// Reads an incremental backup on a node, straight from the storage.
import { z } from 'zod'
import { shellQuote } from '#shared/text/shellQuote.ts'
import { RESERVED_NAME_PATTERNS } from '../../storage/index.ts'
import type { BackupTools } from '../backupTools.ts'
import type { BackupEntry, StoredBackup } from '../backupTypes.ts'
import type { Dump } from '../databases/loadDatabase.ts'
import type { TransferProgress } from '../transferProgress.ts'
import { removeDeadLocks } from './locks.ts'
import { contentPath } from './repository.ts'
import { ResticContainer, type ResticOptions } from './resticContainer.ts'

export interface ReadOptions extends Omit<ResticOptions, 'tools'> {
  readonly tools: Pick<BackupTools, 'storedBackups' | 'logins' | 'nodeHost'>
  readonly backup: StoredBackup
}

export interface RestoredFiles {
  readonly count: number
  /** The first, the last and the largest file. */
  readonly samples: ReadonlyArray<{ readonly path: string; readonly bytes: number }>
}

/** The lock keeps a prune from moving the data during the read, which would look like damage. */
const READ_OPTIONS = '--retry-lock 10m'

async function runReader(
  options: ReadOptions,
  script: string,
  signal: AbortSignal,
  onLine?: (line: string) => void,
): Promise<void> {
  const repository = await options.tools.storedBackups.openRepositoryOf(options.backup, signal)
  await using container = await ResticContainer.start(options, signal)
  await removeDeadLocks(container, repository, options.tools, signal)
  const result = await container.run(repository, script, signal, onLine)
  if (result.code !== 0) throw container.toError(repository, result)
}

const dumpCommand = ({ sha256, kind }: StoredBackup): string =>
  `restic dump ${READ_OPTIONS} ${sha256} ${contentPath(kind)}`

/** Reads all data of the backup, which verifies its checksums. */
export const verifySnapshot = (options: ReadOptions, signal: AbortSignal): Promise<void> =>
  runReader(options, `${dumpCommand(options.backup)} >/dev/null`, signal)

const entryRecord = z.object({
  path: z.string(),
  type: z.string(),
  uid: z.number(),
  gid: z.number(),
  mode: z.number().default(0),
})

export function listEntries(
  options: ReadOptions,
  onEntry: (entry: BackupEntry) => void,
  signal: AbortSignal,
): Promise<void> {
  // The first line describes the snapshot. The fields from `permissions` on would triple the output.
  const script = `set -o pipefail; restic ls --json ${READ_OPTIONS} ${options.backup.sha256} | sed '1d; s/,"permissions":.*/}/'`
  return runReader(options, script, signal, (line) => {
    const { path, type, uid, gid, mode } = entryRecord.parse(JSON.parse(line))
    const relative = path.split('/').slice(2).join('/')
    onEntry({ path: relative, isFolder: type === 'dir', owner: `${uid}:${gid}`, mode: mode & 0o777 })
  })
}

/** Samples omit names with line breaks, which would be ambiguous, and the entries that a restore leaves alone. */
const DESCRIBE_FILES = `echo "files $(find volume -type f -exec stat -c . {} + | wc -l)"
find volume \\( ${RESERVED_NAME_PATTERNS.map((name) => `-path ${shellQuote(`volume/${name}`)}`).join(' -o ')} \\) -prune \\
  -o -type f ! -path '*[[:cntrl:]]*' -exec stat -c 'sample %s %n' {} + |
  awk 'NR == 1 { print } $2 + 0 >= size { size = $2 + 0; largest = $0 } { last = $0 } END { print largest; print last }'`

/**
 * Restores the files into `<parent>/volume` in the container. Restoring the whole path also restores the top
 * folder's owner and mode.
 */
export async function restoreFiles(
  options: ReadOptions,
  parent: string,
  progress: TransferProgress,
  signal: AbortSignal,
): Promise<RestoredFiles> {
  const script = [
    // SELinux labels belong to the place, not to the data.
    `restic restore --json ${READ_OPTIONS} --sparse --exclude-xattr security.selinux --target ${shellQuote(parent)} ${options.backup.sha256} || exit`,
    `cd ${shellQuote(parent)} || exit`,
    DESCRIBE_FILES,
  ].join('\n')
  let count = 0
  const samples = new Map<string, number>()
  await runReader(options, script, signal, (line) => {
    const restored = /"bytes_restored":(\d+)/.exec(line)?.[1]
    if (line.startsWith('{') && restored !== undefined) progress.add(Number(restored) - progress.bytes)
    if (line.startsWith('files ')) count = Number(line.slice('files '.length))
    // The Docker API cannot look up a name that is invalid UTF-8.
    const [, bytes, path = ''] = /^sample (\d+) volume(?:\/([^\uFFFD]+))?$/.exec(line) ?? []
    if (bytes !== undefined) samples.set(path, Number(bytes))
  })
  return { count, samples: [...samples].map(([path, bytes]) => ({ path, bytes })) }
}

/** `data` passes through Swarmdeck, so `loadDatabase` reads only its start. */
export function openDump(options: ReadOptions, signal: AbortSignal): Dump {
  const { backup, tools } = options
  async function* read(): AsyncGenerator<Uint8Array> {
    const repository = await tools.storedBackups.openRepositoryOf(backup, signal)
    await using container = await ResticContainer.start(options, signal)
    await removeDeadLocks(container, repository, tools, signal)
    yield* container.stream(repository, dumpCommand(backup), signal)
  }
  const print = (bytes: Uint8Array): string => `echo '${Buffer.from(bytes).toString('base64')}' | base64 -d`
  return {
    bytes: backup.bytes,
    data: read(),
    writeOnNode: ({ container, path, isPipe, head, skippedBytes, tail }, writeSignal) => {
      const script = [
        `set -eo pipefail; file=${shellQuote(path)}`,
        isPipe ? 'mkfifo -m 644 "$file"' : 'mkdir -p "${file%/*}"',
        `{ ${print(head)}; ${dumpCommand(backup)} | tail -c +${skippedBytes + 1}; ${print(tail)}; } >"$file"`,
      ].join('\n')
      return runReader({ ...options, volumes: { VolumesFrom: [container] } }, script, writeSignal)
    },
  }
}
