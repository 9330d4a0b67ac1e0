import { beforeAll, expect, it, onTestFinished } from 'vitest'
import { contract } from '#shared/contract/index.ts'
import { localClient } from '#shared/rpc/localClient.ts'
import { testApp } from '#testing/appFixture.ts'
import { startFastClock } from '#testing/fastClock.ts'

beforeAll(startFastClock)

it('records the writes of each action, also those of its later steps', async () => {
  const app = await testApp()
  onTestFinished(async () => void (await app.close()))
  const client = localClient(contract, app.handlers, app.context.caller)
  const { id: connectionId } = await client.connections.openDemo(undefined)
  const services = await client.services.list({ connectionId })
  const idOf = (name: string) => services.find((each) => each.name === name)?.id
  await Promise.all([
    client.actions.run({ connectionId, action: { kind: 'stack.remove', stack: 'auth' } }),
    client.actions.run({ connectionId, action: { kind: 'service.restart', service: 'shop_web' } }),
  ])
  const readWrites = async (kind: string) =>
    (await client.actions.audit({ connectionId })).find(({ what }) => what === kind)?.writes
  await expect
    .poll(() => readWrites('stack.remove'), { timeout: 20_000 })
    .toContainEqual(expect.objectContaining({ action: 'remove', object: idOf('auth_keycloak') }))
  expect(await readWrites('service.restart')).toMatchObject([
    { type: 'service', action: 'update', object: idOf('shop_web') },
  ])
}, 30_000)
