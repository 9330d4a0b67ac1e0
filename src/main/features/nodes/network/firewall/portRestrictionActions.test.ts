import { expect, onTestFinished, test } from 'vitest'
import { allowedAddress } from '../../../../../shared/actions/firewall.ts'
import { testApp } from '../../../../../testing/appFixture.ts'
import { sendRequest, startTestHost } from '../../../../../testing/server/webHostFixture.ts'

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
  expect(await preview()).toContain('also accept traffic from 192.0.2.0/24.')
  await send('DELETE')
  expect(await preview()).toContain('Allow only the nodes to reach the swarm ports?')
}, 30_000)

test.each(['0.0.0.0/0', '::/0', 'node1', '10.0.0.1 -j ACCEPT', '10.0.0.1/33', ''])(
  'rejects the address %j',
  (text) => {
    expect(allowedAddress.safeParse(text).success).toBe(false)
  },
)
