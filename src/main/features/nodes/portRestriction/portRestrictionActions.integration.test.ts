import { expect, onTestFinished, test } from 'vitest'
import { allowedAddress, serverAddress } from '#shared/actions/firewall.ts'
import type { ActionInput } from '#shared/actions/index.ts'
import { contract } from '#shared/contract/index.ts'
import { localClient } from '#shared/rpc/localClient.ts'
import { testApp } from '#testing/appFixture.ts'
import { sendRequest, startTestHost } from '#testing/server/webHostFixture.ts'

test('additional addresses stay allowed until they are revoked', async () => {
  const app = await testApp()
  onTestFinished(async () => void (await app.close()))
  const { id: connectionId } = await app.handlers.connections.openDemo(undefined, app.context)
  const host = await startTestHost(app.handlers)
  onTestFinished(() => host.close())
  const send = async (method: string, body?: object) => {
    const { status, text } = await sendRequest(host, method, '/api/swarm/firewall?wait=25', body)
    expect(status, text).toBe(200)
  }
  const preview = async () =>
    JSON.stringify(
      await app.handlers.actions.preview(
        { connectionId, action: { kind: 'cluster.restrictPorts', allow: [], revoke: [] } },
        app.context,
      ),
    )

  await send('POST', { allow: ['192.0.2.0/24', '2001:db8::7'] })
  await send('POST', { revoke: ['2001:db8::7'] })
  expect(await preview()).toContain('Only the nodes and 192.0.2.0/24 will')
  await send('DELETE')
  expect(await preview()).toContain('Restrict the swarm ports?')
}, 30_000)

test.each(['0.0.0.0/0', '::/0', 'node1', '10.0.0.1 -j ACCEPT', '10.0.0.1/33', ''])(
  'rejects the address %j',
  (text) => {
    expect(allowedAddress.safeParse(text).success).toBe(false)
  },
)

test.each(['0.0.0.0', '::', '192.0.2.0/24', 'node1'])('rejects the server address %j', (text) => {
  expect(serverAddress.safeParse(text).success).toBe(false)
})

test('an allowed address is listed until it is removed, and a node’s address cannot be removed', async () => {
  const app = await testApp()
  onTestFinished(async () => void (await app.close()))
  const client = localClient(contract, app.handlers, app.context.caller)
  const { id: connectionId } = await client.connections.openDemo(undefined)
  const run = async (action: ActionInput) => {
    const { id } = await client.actions.run({ connectionId, action })
    const getState = async () => (await client.actions.get({ operationId: id })).state
    await expect.poll(getState, { timeout: 20_000 }).toBe('converged')
    return (await client.exposure.check({ connectionId })).swarmPorts
  }

  expect(await run({ kind: 'cluster.restrictPorts', allow: ['192.0.2.0/24'] })).toMatchObject({
    open: [],
    unknown: [],
    extraAddresses: ['192.0.2.0/24'],
  })
  await run({ kind: 'cluster.allowAddress', address: '192.0.2.7' })
  expect((await run({ kind: 'cluster.allowAddress', address: '2001:DB8:0::7' })).extraAddresses).toEqual([
    '192.0.2.0/24',
    '2001:db8::7',
  ])
  expect((await run({ kind: 'cluster.revokeAddress', address: '2001:db8::7' })).extraAddresses).toEqual([
    '192.0.2.0/24',
  ])
  const [node] = await client.nodes.list({ connectionId })
  await expect(run({ kind: 'cluster.revokeAddress', address: node?.address ?? '' })).rejects.toThrow(
    `belongs to the node ${node?.hostname}`,
  )
}, 60_000)
