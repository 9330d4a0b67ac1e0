// Pipes a database's dump into restic on the same node. The dump is not compressed first, so that restic can find
// its unchanged parts.
import { pause } from '../../../../shared/util/pause.ts'
import type { execStream } from '../../../core/docker/containerExec.ts'
import { openTransfer, type TransferEnds } from '../../../core/transfer/transfer.ts'
import type { DatabaseContainer } from '../databaseContainer.ts'
import { TAIL_BYTES } from '../databaseDumpScripts.ts'
import { dumpDatabase } from '../dumpDatabase.ts'
import { isEmptyDump, MAX_INSPECTED_BYTES } from '../emptyBackupCheck.ts'
import type { TransferProgress } from '../transferProgress.ts'
import {
  BACKUP_COMMAND,
  discardSnapshot,
  parseSummary,
  type BackupSummary,
  type SnapshotWriter,
} from './createSnapshot.ts'
import { contentPath, type Snapshot } from './repository.ts'
import { encodeScript, LOADER } from './resticContainer.ts'
import { EXIT_UNREADABLE_FILES } from './resticErrors.ts'

const PROGRESS_INTERVAL_MS = 5000
const INTERRUPT_TIMEOUT_MS = 10_000

/** Prints restic's summary, and then the end of the dump in Base64. A small dump is printed whole. */
const writeScript = (path: string): string => `cd /dev/shm && mkfifo copy || exit
tail -c ${MAX_INSPECTED_BYTES + 1} <copy >end &
tee copy | ${BACKUP_COMMAND} --quiet --stdin --stdin-filename ${path} >summary
status=$?
cat summary
wait
if [ $(wc -c <end) -le ${MAX_INSPECTED_BYTES} ]; then cat end; else tail -c ${TAIL_BYTES} end; fi | base64
exit $status`

/** If the pipe is closed early, restic saves the start of the dump as a snapshot. Returns that snapshot's summary. */
async function interruptRestic({
  container,
  repository,
}: SnapshotWriter): Promise<BackupSummary | undefined> {
  const script =
    'killall -INT restic; while pidof restic >/dev/null; do sleep 0.1; done; cat /dev/shm/summary'
  let summary: BackupSummary | undefined
  const onLine = (line: string): void => void (summary ??= parseSummary(line))
  await container.run(repository, script, AbortSignal.timeout(INTERRUPT_TIMEOUT_MS), onLine).catch(() => {})
  return summary
}

export async function snapshotDump(
  { container, repository }: SnapshotWriter,
  database: DatabaseContainer,
  { ends, progress }: { readonly ends: TransferEnds; readonly progress: TransferProgress },
  signal: AbortSignal,
): Promise<Snapshot> {
  const input = await encodeScript(repository, writeScript(contentPath(database.kind)))
  const write = { container: container.name, command: LOADER, input }
  let output = ''
  const readSummary = () => output.split('\n').map(parseSummary).find(Boolean)
  const readEnd = (): Buffer => Buffer.from(output.replaceAll(/^\{.*$/gm, ''), 'base64')
  const transfer = await openTransfer(ends, signal)
  // `dumpDatabase` watches for stalls, and checks the end marker. It gets an empty chunk for any progress.
  const exec: typeof execStream = async function* (_engine, id, command, { env = [], signal: dumpSignal }) {
    const finished = new AbortController()
    const onOutput = (text: string): void => void (output += text)
    const options = { signal: dumpSignal, onBytes: progress.add, onOutput }
    const piping = container.track(transfer.pipe({ container: id, command, env }, write, options))
    piping.finally(() => finished.abort()).catch(() => {})
    while (!finished.signal.aborted) {
      const before = progress.bytes
      await pause(PROGRESS_INTERVAL_MS, finished.signal)
      if (progress.bytes > before) yield Buffer.alloc(0)
    }
    const { source, target, bytes } = await piping
    // restic also fails if the dump wrote nothing. The dump's own error then explains more.
    if (target.code !== 0 && !(bytes === 0 && target.code === EXIT_UNREADABLE_FILES))
      throw container.toError(repository, target)
    yield readEnd()
    return source
  }
  try {
    for await (const _ of dumpDatabase(await container.host.engine(signal), { ...database, exec }, signal));
    const summary = readSummary()
    if (summary === undefined) throw container.toError(repository, { code: 0, stderr: '' })
    const { snapshot_id: id, total_bytes_processed: bytes, data_added_packed: addedBytes } = summary
    return {
      id,
      bytes,
      addedBytes,
      isEmpty: bytes <= MAX_INSPECTED_BYTES && isEmptyDump(database.kind, readEnd()),
    }
  } catch (error) {
    await discardSnapshot(repository, readSummary() ?? (await interruptRestic({ container, repository })))
    throw error
  } finally {
    await transfer.close()
  }
}
