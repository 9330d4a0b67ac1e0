// The browser host as a process of its own, on a demo engine that runs elsewhere: what it costs is the application's alone.
// Started by `fork` with the engine's socket (several with commas, for one connection after the other) and, if it is to show them, the folder of the built pages; says its address, and its figures whenever it is asked.
import '../../src/main/core/platform/smallHeap.ts'
import { loadAssets } from '../../src/main/server/assets.ts'
import { startTestHost } from '../../src/testing/server/webHostFixture.ts'
import { testApp } from '../../src/testing/appFixture.ts'

/** Of the process so far. */
export interface Spent {
  /** Milliseconds. */
  readonly cpu: number
  readonly memoryBytes: number
  /** Of JavaScript objects; with `--expose-gc`, of those that are still in use. */
  readonly heapBytes: number
}

const [engines = '', pages] = process.argv.slice(2)
const sockets = engines.split(',')
let next = 0
const app = await testApp({
  worksInBackground: true,
  startDemo: async () => ({ socketPath: sockets[next++ % sockets.length] ?? '', close: async () => {} }),
})
const host = await startTestHost(app.handlers, pages === undefined ? {} : { assets: loadAssets(pages) })
process.on('message', () => {
  const { user, system } = process.cpuUsage()
  globalThis.gc?.()
  const { rss: memoryBytes, heapUsed: heapBytes } = process.memoryUsage()
  process.send?.({ cpu: (user + system) / 1000, memoryBytes, heapBytes } satisfies Spent)
})
process.once('disconnect', () => {
  void Promise.all([host.close(), app.close()]).finally(() => process.exit(0))
})
process.send?.(host.address)
