// The worker thread for loadInWorker.ts.
import { parentPort } from 'node:worker_threads'
import { loadStack } from './loadStack.ts'
import type { LoadRequest } from './loadInWorker.ts'

const port = parentPort
if (port === null) throw new Error('This module must run in a worker thread.')
port.on('message', ({ source, onlyCheck }: LoadRequest) => {
  const loaded = loadStack(source)
  port.postMessage(onlyCheck ? { file: null, problems: [], builds: new Map(), check: loaded.check } : loaded)
})
