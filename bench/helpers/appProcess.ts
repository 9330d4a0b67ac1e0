// Starts and stops appProcessEntry.ts, and reads its resource usage.
import { fork, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { build } from 'vite'
import { z } from 'zod'
import { threads } from '../../electron.vite.config.ts'
import type { ResourceUsage } from './appProcessEntry.ts'

const usageSchema = z.object({ cpu: z.number(), memoryBytes: z.number(), heapBytes: z.number() })

const root = join(import.meta.dirname, '..', '..')
const built = new Set<string>()

/** `BENCH_BASELINE` names another checkout to compare with, without saving results. Copy appProcessEntry.ts into it first. */
export const checkouts = [process.env['BENCH_BASELINE'] ?? [], root].flat()
export const describeCheckout = (cwd: string): string => (cwd === root ? 'current' : 'baseline')

/**
 * Bundles appProcessEntry.ts like a release build, and starts the bundle. Running the TypeScript sources directly
 * would load a compiler in every thread and skew the measurements.
 */
export async function startMeasuredApp(
  args: readonly string[],
  execArgv: readonly string[] = [],
  checkout = root,
): Promise<{ readonly app: ChildProcess; readonly address: string }> {
  const bundleDir = join(checkout, 'node_modules', '.cache', 'swarmdeck-bench')
  if (!built.has(checkout))
    await build({
      configFile: false,
      logLevel: 'error',
      ssr: { noExternal: true },
      define: { __dirname: 'import.meta.dirname' },
      build: {
        ssr: true,
        minify: true,
        outDir: bundleDir,
        emptyOutDir: true,
        rollupOptions: {
          external: [/\.node$/],
          input: { app: join(checkout, 'bench', 'helpers', 'appProcessEntry.ts'), ...threads },
        },
      },
    })
  built.add(checkout)
  writeFileSync(join(bundleDir, 'package.json'), '{ "type": "module" }')
  const app = fork(join(bundleDir, 'app.js'), args, { execArgv: [...execArgv] })
  const [address]: unknown[] = await once(app, 'message')
  return { app, address: String(address) }
}

export async function getResourceUsage(app: ChildProcess): Promise<ResourceUsage> {
  const response = once(app, 'message')
  app.send('usage')
  return usageSchema.parse((await response)[0])
}

/** Disconnects from a forked process and waits for it to exit. */
export async function stopProcess(child: ChildProcess): Promise<void> {
  if (!child.connected) return
  child.disconnect()
  await once(child, 'exit')
}
