// Pipes a database's dump into restic on the same node. The dump is not compressed first, so that restic can find
// its unchanged parts.
import { shellLine } from '#shared/text/shellQuote.ts'
import { pause } from '#shared/util/pause.ts'
import type { execStream } from '#core/docker/containerExec.ts'
import { openTransfer, type TransferEnds } from '#core/transfer/transfer.ts'
import type { DatabaseContainer } from '../databases/databaseContainer.ts'
import { TAIL_BYTES } from '../databases/databaseDumpScripts.ts'
import { dumpDatabase } from '../databases/dumpDatabase.ts'
import { isEmptyDump, MAX_INSPECTED_BYTES } from '../create/emptyBackupCheck.ts'
import type { TransferProgress } from '../transferProgress.ts'
import { saveSnapshot, type SnapshotWriter } from './createSnapshot.ts'
import { contentPath, type Snapshot } from './repository.ts'

const PROGRESS_INTERVAL_MS = 5000

/**
 * restic cannot tell a broken pipe from the end of a dump, but saves no snapshot if this command fails. It succeeds
 * only once Swarmdeck has confirmed the dump, and waits about two minutes for that.
 */
const READ_SCRIPT = `wait_for() {
  tries=0
  until [ -e "$1" ]; do [ $((tries += 1)) -lt 1200 ] || exit 1; sleep 0.1; done
}
wait_for /dev/shm/dump; cat /dev/shm/dump && wait_for /dev/shm/complete`

/** Passes stdin to `READ_SCRIPT`, and prints the end of the dump in Base64. A small dump is printed whole. */
const WRITE_SCRIPT = `set -eo pipefail; cd /dev/shm; mkfifo dump
tee dump | tail -c ${MAX_INSPECTED_BYTES + 1} >end
if [ $(wc -c <end) -le ${MAX_INSPECTED_BYTES} ]; then cat end; else tail -c ${TAIL_BYTES} end; fi | base64`

export async function snapshotDump(
  writer: SnapshotWriter,
  database: DatabaseContainer,
  { ends, progress }: { readonly ends: TransferEnds; readonly progress: TransferProgress },
  signal: AbortSignal,
): Promise<Snapshot> {
  const { container, repository } = writer
  const write = { container: container.name, command: ['sh', '-c', WRITE_SCRIPT] }
  const options = ['--stdin-filename', contentPath(database.kind), '--stdin-from-command', '--']
  const saving = saveSnapshot(writer, shellLine([...options, 'sh', '-c', READ_SCRIPT]), signal)
  const resticFailed = new AbortController()
  saving.catch((error: unknown) => resticFailed.abort(error))
  let end = Buffer.alloc(0)
  // `dumpDatabase` watches for stalls, and checks the end marker. It gets an empty chunk for any progress.
  const exec: typeof execStream = async function* (_engine, id, command, { env = [], signal: dumpSignal }) {
    const transfer = await openTransfer(ends, dumpSignal)
    const finished = new AbortController()
    let output = ''
    const onOutput = (text: string): void => void (output += text)
    const pipeOptions = { signal: dumpSignal, onBytes: progress.add, onOutput }
    // A pipe on one node has no login, so the transfer needs no `close`.
    const piping = transfer.pipe({ container: id, command, env }, write, pipeOptions)
    piping.finally(() => finished.abort()).catch(() => {})
    while (!finished.signal.aborted) {
      const before = progress.bytes
      await pause(PROGRESS_INTERVAL_MS, finished.signal)
      if (progress.bytes > before) yield Buffer.alloc(0)
    }
    const { source, target } = await piping
    // restic has stopped reading, or will fail without a confirmation. Its error explains more.
    if (target.code !== 0) await saving
    end = Buffer.from(output, 'base64')
    yield end
    return source
  }
  try {
    const engine = await container.host.engine(signal)
    const dumpSignal = AbortSignal.any([signal, resticFailed.signal])
    for await (const _ of dumpDatabase(engine, { ...database, exec }, dumpSignal));
  } catch (error) {
    throw resticFailed.signal.aborted ? resticFailed.signal.reason : error
  }
  await container.run(repository, ': >/dev/shm/complete', signal)
  const { snapshot_id: id, total_bytes_processed: bytes, data_added_packed: addedBytes } = await saving
  return { id, bytes, addedBytes, isEmpty: bytes <= MAX_INSPECTED_BYTES && isEmptyDump(database.kind, end) }
}
