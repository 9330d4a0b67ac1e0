// The metrics history is stored by a worker thread, because SQLite's disk I/O would block the main thread.
import { parentPort, workerData } from 'node:worker_threads'
import { errorMessage } from '#shared/util/errorMessage.ts'
import { openBlockFile, type OpenBlockFile } from './historyDatabase.ts'
import { HistoryStore } from './historyStore.ts'
import type { FromHistory, HistoryWorkerData, ToHistory } from './workerMessages.ts'

/** If the process is killed, at most this much history is lost. */
const FLUSH_INTERVAL_MS = 10 * 60_000
const EVICT_INTERVAL_MS = 60_000

const port = parentPort
// oxlint-disable-next-line typescript/no-unsafe-assignment -- validating the data would load zod into this thread too
const { path, maxBytes }: HistoryWorkerData = workerData
if (port === null) throw new Error('The metrics history must run in a worker thread.')

const post = (message: FromHistory): void => port.postMessage(message)

post({ kind: 'ready' })
let file: OpenBlockFile | null = null
try {
  file = openBlockFile(path, maxBytes)
} catch (error) {
  post({ kind: 'trouble', text: errorMessage(error) })
}
const store = new HistoryStore(file)
/** Several Swarmdeck processes can share the history file, but only one of them writes to it. */
let writes = false
let writtenAt = performance.now()

const flush = (): void => {
  try {
    store.flush(Date.now(), writes)
    if (writes) writtenAt = performance.now()
  } catch (error) {
    post({ kind: 'trouble', text: errorMessage(error) })
  }
}
setInterval(() => {
  if (!writes || performance.now() - writtenAt >= FLUSH_INTERVAL_MS) flush()
}, EVICT_INTERVAL_MS)

port.on('message', (message: ToHistory) => {
  switch (message.kind) {
    case 'add':
      return store.add(message.batch)
    case 'read': {
      const { id, connectionId, subject, range } = message
      try {
        return post({ kind: 'past', id, past: store.read(connectionId, subject, range, Date.now()) })
      } catch (error) {
        return post({ kind: 'failed', id, text: errorMessage(error) })
      }
    }
    case 'writes':
      writes = message.writes
      return
    case 'forget':
      store.forget(message.connectionId)
      try {
        file?.forget(message.connectionId)
      } catch (error) {
        post({ kind: 'trouble', text: errorMessage(error) })
      }
      return
    case 'close':
      flush()
      file?.close()
      process.exit()
  }
})
