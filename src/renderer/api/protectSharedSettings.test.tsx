import { afterEach, expect, it, vi } from 'vitest'
import { contract } from '#shared/contract/index.ts'
import { buildTypedClient } from '#shared/rpc/dispatch.ts'
import { connection } from '#testing/renderer/apiFixtures.ts'
import { protectSharedSettings } from './protectSharedSettings.ts'

afterEach(() => void (location.hash = ''))

it('refuses to change a shared setting or contact a Git server only while the demo is open', async () => {
  const call = vi.fn(async (_name: string) => undefined)
  const client = protectSharedSettings(buildTypedClient(contract, { call, async *listen() {} }), () => [
    { connection: connection({ id: 'a', demo: true }) },
    { connection: connection({ id: 'ab' }) },
  ])
  location.hash = '#/c/a/alerts'
  const refused = { code: 'connection.readOnly' }
  await expect(client.alerts.removeRule({ id: 'node' })).rejects.toMatchObject(refused)
  await expect(client.volumes.removeProfile({ id: 'nas' })).rejects.toMatchObject(refused)
  const url = 'https://git.example.test/shop.git'
  await expect(client.apps.refs({ url })).rejects.toMatchObject(refused)
  await expect(client.apps.look({ url })).rejects.toMatchObject(refused)
  await expect(client.stacks.readGit({ url })).rejects.toMatchObject(refused)
  await expect(client.builds.hold({ origin: { kind: 'git', url } })).rejects.toMatchObject(refused)
  await client.apps.refs({ url: '/src/shop' })
  await client.alerts.mute({ ids: [1], until: null })

  location.hash = '#/c/ab/alerts'
  await client.alerts.removeRule({ id: 'node' })
  await client.apps.look({ url })
  expect(call.mock.calls.map(([name]) => name)).toEqual([
    'apps.refs',
    'alerts.mute',
    'alerts.removeRule',
    'apps.look',
  ])
})
