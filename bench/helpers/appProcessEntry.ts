// Runs the browser host in its own process, so that the demo engine's work is not measured.
// Start this file with `fork`. The first argument is a comma-separated list of engine sockets, one per
// connection. The optional second argument is the folder of the built renderer, and the third is a home folder.
// The process sends its address to the parent. It then replies to each message with its resource usage.
import '#core/platform/v8MemoryFlags.ts'
import { loadAssets } from '../../src/main/server/assets.ts'
import { startTestHost } from '#testing/server/webHostFixture.ts'
import { testApp } from '#testing/appFixture.ts'

export interface ResourceUsage {
  /** CPU time since the process started, in milliseconds. */
  readonly cpu: number
  readonly memoryBytes: number
  /** With `--expose-gc`, this counts only live objects. */
  readonly heapBytes: number
}

const [engines = '', pages = '', homeDir] = process.argv.slice(2)
const sockets = engines.split(',')
let next = 0
const app = await testApp({
  ...(homeDir !== undefined && { homeDir }),
  worksInBackground: true,
  startDemo: async () => ({ socketPath: sockets[next++ % sockets.length] ?? '', close: async () => {} }),
})
const host = await startTestHost(app.handlers, pages === '' ? {} : { assets: loadAssets(pages) })
process.on('message', () => {
  const { user, system } = process.cpuUsage()
  globalThis.gc?.()
  const { rss: memoryBytes, heapUsed: heapBytes } = process.memoryUsage()
  process.send?.({ cpu: (user + system) / 1000, memoryBytes, heapBytes } satisfies ResourceUsage)
})
process.once('disconnect', () => {
  void Promise.all([host.close(), app.close()]).finally(() => process.exit(0))
})
process.send?.(host.address)
