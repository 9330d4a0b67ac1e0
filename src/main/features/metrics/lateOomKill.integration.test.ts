import { expect, onTestFinished, test, vi } from 'vitest'
import { startDemoEngine } from '../../../demo/engine.ts'
import { contract } from '#shared/contract/index.ts'
import { localClient } from '#shared/rpc/localClient.ts'
import { MIB } from '#shared/util/unitSizes.ts'
import { testApp } from '#testing/appFixture.ts'

test('an out-of-memory kill that is noticed after the limit was raised is no problem', async () => {
  const engine = await startDemoEngine({ nodes: 5, services: 7, isTour: true })
  onTestFinished(() => engine.close())
  const connect = async () => {
    const app = await testApp()
    onTestFinished(async () => void (await app.close()))
    const client = localClient(contract, app.handlers, app.context.caller)
    const { id: connectionId } = await client.connections.add({
      name: 'shop',
      endpoint: { kind: 'local', socket: engine.socketPath },
    })
    await vi.waitFor(
      async () =>
        expect(JSON.stringify(await client.cluster.events({ connectionId }))).toContain('out of memory'),
      { timeout: 30_000, interval: 200 },
    )
    const { reasons } = await client.cluster.health({ connectionId })
    return { client, connectionId, kinds: reasons.map(({ kind }) => kind) }
  }
  const { client, connectionId, kinds } = await connect()
  expect(kinds).toContain('outOfMemory')
  await client.actions.run({
    connectionId,
    action: {
      kind: 'service.edit',
      service: 'shop_checkout',
      changes: [{ field: 'limits.memoryBytes', to: 512 * MIB }],
    },
  })
  expect((await connect()).kinds).not.toContain('outOfMemory')
}, 90_000)
