import { expect, onTestFinished, test } from 'vitest'
import { contract } from '#shared/contract/index.ts'
import { localClient } from '#shared/rpc/localClient.ts'
import { testApp } from '#testing/appFixture.ts'
import { sendRequest, startTestHost } from '#testing/server/webHostFixture.ts'

test('an automation rule updates every node of the demo swarm, and the REST API reports the result', async () => {
  const app = await testApp()
  const host = await startTestHost(app.handlers)
  onTestFinished(async () => {
    await host.close()
    await app.close()
  })
  const client = localClient(contract, app.handlers, app.context.caller)
  const { id: connectionId } = await client.connections.openDemo(undefined)
  const readUpdates = async () => JSON.stringify(await sendRequest(host, 'GET', '/api/swarm/node-updates'))
  expect(await readUpdates()).toContain('openssl')
  const schedule = await client.automation.readSchedule({ schedule: '0 3 * * 0', timeZone: 'UTC' })
  const { id } = await client.automation.add({
    connectionId,
    name: 'Update nodes',
    on: false,
    when: { kind: 'schedule', ...schedule },
    actions: [{ kind: 'node.update' }],
  })

  const run = await client.automation.run({ id, waitSeconds: 240 })

  expect(await readUpdates(), JSON.stringify(run)).not.toContain('openssl')
  expect(run.detail).toMatch(/^Updated /)
}, 300_000)
