// Compares the plan of a new stack with and without choosing storage nodes, on the demo engine.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createTempFolders, startBrowserHost } from '../e2e/fixtures/browserHost.ts'
import { ensureBuilt } from '../scripts/ensureBuilt.ts'
import { openWebSocketTransport } from '#api/webSocketTransport.ts'
import { contract } from '#shared/contract/index.ts'
import { createClient } from '#shared/rpc/client.ts'
import { describeMachine } from './helpers/largeSwarm.ts'
import { computeStats, formatMs, formatTable } from './helpers/stats.ts'

const repeat = (length: number, line: (index: number) => string): string =>
  Array.from({ length }, (_, index) => line(index)).join('')
const variables = repeat(15, (index) => `      SETTING_${index}: value-number-${index}\n`)
const toService = (index: number): string =>
  `  app${index}:\n    image: nginx:1.27\n    environment:\n${variables}    volumes:\n      - data${index}:/data\n`

export async function bench({ rounds = 9 }: { rounds?: number }): Promise<void> {
  await ensureBuilt()
  const folders = createTempFolders()
  const host = await startBrowserHost(folders)
  const closed = new AbortController()
  try {
    const client = createClient(
      contract,
      await openWebSocketTransport(host.token, closed.signal, host.origin),
    )
    const { id: connectionId } = await client.connections.openDemo({})
    const rows: string[][] = []
    for (const count of [5, 20, 50]) {
      const text = `services:\n${repeat(count, toService)}volumes:\n${repeat(count, (index) => `  data${index}:\n`)}`
      const source = { files: [{ path: 'compose.yml', text }], compose: ['compose.yml'] }
      const times: [number[], number[]] = [[], []]
      for (let round = 0; round < rounds; round += 1)
        for (const [index, samples] of times.entries()) {
          const start = performance.now()
          const plan = await client.stacks.plan({
            connectionId,
            stack: 'pins',
            source,
            prepareStorage: index === 1,
          })
          samples.push(performance.now() - start)
          if (plan.blocked || (plan.storage?.length ?? 0) !== index * count)
            throw new Error('The plan is incomplete.')
        }
      const [plain = 0, pinned = 0] = times.map((each) => computeStats(each).median)
      rows.push([String(count), formatMs(plain), formatMs(pinned), (pinned / plain).toFixed(1)])
    }
    const report = `# Choosing storage nodes

${formatTable(['Services', 'Plan without pins', 'With pins', 'Ratio'], rows)}

\`npm run bench -- pins\`: the median of ${rounds} plans on the demo engine. Each service has 15 variables and a volume.

${describeMachine()}
`
    console.log(report)
    writeFileSync(join(import.meta.dirname, 'results', 'pins.md'), report)
  } finally {
    closed.abort()
    await host.stop()
    folders.remove()
  }
}
