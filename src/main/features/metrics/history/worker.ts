// The history runs in a worker thread, because SQLite blocks on disk I/O.
import { parentPort, workerData } from 'node:worker_threads'
import { errorMessage } from '../../../../shared/util/errorMessage.ts'
import { openBlockFile, type OpenBlockFile } from './blockFile.ts'
import { HistoryBook } from './historyBook.ts'
import type { FromHistory, HistoryFile, ToHistory } from './messages.ts'

/** If the process is killed, at most this much history is lost. */
const writtenMs = 10 * 60_000
const tidiedMs = 60_000

const port = parentPort
// oxlint-disable-next-line typescript/no-unsafe-assignment -- a schema would load its library into this thread, too
const { path, longestBytes }: HistoryFile = workerData
if (port === null) throw new Error('The history runs in a worker.')

const tell = (message: FromHistory): void => port.postMessage(message)

tell({ kind: 'ready' })
let file: OpenBlockFile | null = null
try {
  file = openBlockFile(path, longestBytes)
} catch (error) {
  tell({ kind: 'trouble', text: errorMessage(error) })
}
const book = new HistoryBook(file)
/** Whether this process is the writer. */
let writes = false
let writtenAt = performance.now()

const settle = (): void => {
  try {
    book.settle(Date.now(), writes)
    if (writes) writtenAt = performance.now()
  } catch (error) {
    tell({ kind: 'trouble', text: errorMessage(error) })
  }
}
setInterval(() => {
  if (!writes || performance.now() - writtenAt >= writtenMs) settle()
}, tidiedMs)

port.on('message', (message: ToHistory) => {
  switch (message.kind) {
    case 'add':
      return book.add(message.batch)
    case 'read': {
      const { id, connectionId, subject, range } = message
      try {
        return tell({ kind: 'past', id, past: book.read(connectionId, subject, range, Date.now()) })
      } catch (error) {
        return tell({ kind: 'failed', id, text: errorMessage(error) })
      }
    }
    case 'writes':
      writes = message.writes
      return
    case 'forget':
      book.forget(message.connectionId)
      try {
        file?.forget(message.connectionId)
      } catch (error) {
        tell({ kind: 'trouble', text: errorMessage(error) })
      }
      return
    case 'close':
      settle()
      file?.close()
      process.exit()
  }
})
