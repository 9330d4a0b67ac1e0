// Measures the heap that a busy host retains for each operation, after its bounded lists are full.
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { getHeapSpaceStatistics, queryObjects, setFlagsFromString, writeHeapSnapshot } from 'node:v8'
import { DEMO_DESTINATION } from '../src/main/features/backups/index.ts'
import type { ActionInput } from '#shared/actions/index.ts'
import { automationDraft } from '#shared/state/automation.ts'
import { testApp, type TestApp } from '#testing/appFixture.ts'
import { collectGarbage } from '#testing/platform/collectGarbage.ts'
import { describeMachine } from './helpers/largeSwarm.ts'
import { formatTable } from './helpers/stats.ts'

/** More than the list of finished operations holds. */
const OPERATIONS_PER_ROUND = 240
/** A pending timeout holds memory, but is not a leak. Longer timeouts are shortened, and each sample waits for them. */
const MAX_TIMEOUT_MS = 15_000

const COMMAND = { kind: 'service.exec', service: 'shop_web', command: 'env' } as const
/** The actions of each rule. */
const RULES: readonly ActionInput[][] = [
  [COMMAND, COMMAND, COMMAND, COMMAND],
  [{ kind: 'service.restart', service: 'monitoring_grafana' }],
  [{ kind: 'backup.create', sources: [], stack: 'auth', destination: DEMO_DESTINATION }],
]

/** Set `HEAP_SNAPSHOTS` to a folder to get a heap snapshot of each round. */
export async function bench({ rounds = 3 }: { rounds?: number }): Promise<void> {
  const keyPeakMb = measureKeyPeak(4)
  // Discarding unused code would hide a small leak.
  setFlagsFromString('--no-flush-bytecode')
  const timeout = AbortSignal.timeout.bind(AbortSignal)
  AbortSignal.timeout = (ms) => timeout(Math.min(ms, MAX_TIMEOUT_MS))
  const folder = mkdtempSync(join(tmpdir(), 'swarmdeck-heap-'))
  const socketPath = join(folder, 'docker.sock')
  const app = await testApp({
    worksInBackground: true,
    // The fixture would keep the log in memory.
    log: () => {},
    startDemo: async () => ({ socketPath, close: async () => {} }),
  })
  const engine = spawn(
    process.execPath,
    [
      join(import.meta.dirname, '..', 'src', 'demo', 'main.ts'),
      `--socket=${socketPath}`,
      '--speed=120',
      '--calm',
    ],
    { stdio: ['ignore', 'pipe', 'inherit'] },
  )
  try {
    await once(createInterface(engine.stdout), 'line')
    const { id } = await app.handlers.connections.openDemo({}, app.context)
    const rules = await Promise.all(RULES.map((actions) => addRule(app, id, actions)))
    const rows: string[][] = []
    let previousBytes: number | null = null
    for (let round = 1; round <= rounds + 1; round++) {
      for (let turn = 0; turn < OPERATIONS_PER_ROUND / RULES.flat().length; turn++)
        await Promise.all(rules.map((run) => run()))
      const bytes = await measureHeap()
      rows.push([
        String(round * OPERATIONS_PER_ROUND),
        `${(bytes / 2 ** 20).toFixed(2)} MiB`,
        previousBytes === null ? '' : `${Math.round((bytes - previousBytes) / OPERATIONS_PER_ROUND)} B`,
        String(queryObjects(AbortSignal, { format: 'count' })),
      ])
      console.log(rows.at(-1)?.join('  '))
      previousBytes = bytes
      const snapshots = process.env['HEAP_SNAPSHOTS']
      if (snapshots !== undefined) writeHeapSnapshot(join(snapshots, `${round}.heapsnapshot`))
    }
    writeFileSync(join(import.meta.dirname, 'results', 'heap.md'), formatReport(rows, keyPeakMb))
  } finally {
    AbortSignal.timeout = timeout
    await app.close()
    engine.kill()
    rmSync(folder, { recursive: true, force: true })
  }
}

/** Returns a function that runs the rule to its end. */
async function addRule(
  { handlers: { automation }, context }: TestApp,
  connectionId: string,
  actions: ActionInput[],
) {
  const when = { kind: 'schedule', words: 'yearly', cron: '0 0 1 1 *', timeZone: 'UTC' }
  const draft = automationDraft.parse({ connectionId, name: actions[0]?.kind, on: true, when, actions })
  const { id } = await automation.add(draft, context)
  return async (): Promise<void> => {
    const run = await automation.run({ id, waitSeconds: 60 }, context)
    if (run.outcome !== 'done') throw new Error(`A rule did not succeed: ${JSON.stringify(run)}`)
  }
}

/** Returns the size of the live objects, without compiled code. */
async function measureHeap(): Promise<number> {
  // Finalizers run after a collection, and release more objects.
  for (const delayMs of [MAX_TIMEOUT_MS, 100, 100]) await collectGarbage(delayMs)
  return getHeapSpaceStatistics()
    .filter((space) => !/code|trusted/.test(space.space_name))
    .reduce((sum, space) => sum + space.space_used_size, 0)
}

/** Returns how much a new process grows, in MB, when it requests several backup keys at once. */
function measureKeyPeak(count: number): number {
  const script = `
    const { deriveKey } = await import('${import.meta.resolve('../src/main/features/backups/encryption/scryptKeys.ts')}')
    const before = process.memoryUsage.rss()
    const request = { salt: new Uint8Array(16), workFactor: 18 }
    await Promise.all(Array.from({ length: ${count} }, (_, index) => deriveKey(String(index), request)))
    console.log(String(process.resourceUsage().maxRSS * 1024 - before))`
  return Math.round(Number(execFileSync(process.execPath, ['--input-type=module', '-e', script])) / 1e6)
}

const formatReport = (rows: readonly string[][], keyPeakMb: number): string => `# Heap of a busy host

${formatTable(['operations', 'live heap', 'growth per operation', 'abort signals'], rows)}

\`npm run bench -- heap\`: rules repeat four commands, a restart and a backup on the demo engine. Measured after garbage collection and without compiled code, once all timeouts (shortened to ${MAX_TIMEOUT_MS / 1000} s) have expired. The first two rows are the warm-up.

Four simultaneous requests for scrypt keys add ${keyPeakMb} MB to the peak memory.

${describeMachine()}
`
