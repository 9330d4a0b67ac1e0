// Loads one source after the other for loadApart.ts.
import { parentPort } from 'node:worker_threads'
import { loadStack } from './loadStack.ts'
import type { ToLoad } from './loadApart.ts'

const port = parentPort
if (port === null) throw new Error('Large stack files are loaded in a worker.')
port.on('message', ({ source, onlyCheck }: ToLoad) => {
  const loaded = loadStack(source)
  port.postMessage(onlyCheck ? { file: null, problems: [], check: loaded.check } : loaded)
})
