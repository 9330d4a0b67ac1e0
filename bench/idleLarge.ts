// Measures idle CPU usage with one saved swarm of 10,000 services that nobody views.
import type { ChildProcess } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { openWebSocketTransport } from '#api/webSocketTransport.ts'
import { contract } from '#shared/contract/index.ts'
import { createClient } from '#shared/rpc/client.ts'
import { token } from '#testing/server/webHostFixture.ts'
import {
  checkouts,
  describeCheckout,
  getResourceUsage,
  startMeasuredApp,
  stopProcess,
} from './helpers/appProcess.ts'
import { describeMachine } from './helpers/largeSwarm.ts'
import { startSavedDemo, waitForSync } from './helpers/savedDemo.ts'
import { formatTable } from './helpers/stats.ts'

/** Metrics start after a minute, and then connect to each node. */
const SETTLE_MS = 120_000

/** @param rounds the length of the measurement in minutes */
export async function bench({ rounds = 2 }: { rounds?: number }): Promise<void> {
  const { engine, socket } = await startSavedDemo(500, 10_000)
  const apps: ChildProcess[] = []
  const controller = new AbortController()
  try {
    const loading: Promise<void>[] = []
    for (const checkout of checkouts) {
      const { app, address } = await startMeasuredApp([], [], checkout)
      apps.push(app)
      const client = createClient(contract, await openWebSocketTransport(token, controller.signal, address))
      const { id } = await client.connections.add({
        name: 'large',
        readOnly: false,
        endpoint: { kind: 'local', socket },
      })
      loading.push(waitForSync(client, id))
    }
    await Promise.all(loading)
    await pause(SETTLE_MS)
    const before = await Promise.all(apps.map(getResourceUsage))
    await pause(rounds * 60_000)
    const rows = (await Promise.all(apps.map(getResourceUsage))).map(({ cpu, memoryBytes }, index) => [
      describeCheckout(checkouts[index]!),
      `${((100 * (cpu - before[index]!.cpu)) / (rounds * 60_000)).toFixed(1)}%`,
      `${Math.round(memoryBytes / 2 ** 20)} MiB`,
    ])
    const text = `# A large idle swarm

${formatTable(['version', 'CPU (of one core)', 'memory'], rows)}

\`npm run bench -- idleLarge\`: a demo engine with 500 nodes and 10,000 services is saved as an ordinary cluster, with alerts and metrics. It is measured for ${rounds} minutes, from ${SETTLE_MS / 1000} s after all tasks have loaded.

${describeMachine()}
`
    console.log(text)
    if (checkouts.length === 1) writeFileSync(join(import.meta.dirname, 'results', 'idleLarge.md'), text)
  } finally {
    controller.abort()
    for (const child of [...apps, engine]) await stopProcess(child)
  }
}
