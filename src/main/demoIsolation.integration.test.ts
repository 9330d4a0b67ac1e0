import { join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { startDemoEngine } from '../demo/engine.ts'
import { contract } from '#shared/contract/index.ts'
import { localClient } from '#shared/rpc/localClient.ts'
import { testApp } from '#testing/appFixture.ts'

async function openDemo(size?: { nodes: number; services: number }) {
  const fetch = vi.fn(() => Promise.reject(new Error('offline')))
  const app = await testApp({ worksInBackground: true, fetch })
  onTestFinished(async () => void (await app.close()))
  const client = localClient(contract, app.handlers, { via: 'browser', user: 'ana' })
  return { app, client, fetch, connectionId: (await client.connections.openDemo(size)).id }
}

test('the demo uses no server, registry or saved share, while another cluster does', async () => {
  const { app, client, fetch, connectionId } = await openDemo({ nodes: 1, services: 2 })
  const engine = await startDemoEngine({ nodes: 1, services: 2, seed: 1 })
  onTestFinished(() => engine.close())
  const other = await client.connections.add({
    name: 'other',
    endpoint: { kind: 'local', socket: engine.socketPath },
  })
  await client.volumes.saveProfile({
    name: 'Office',
    share: { kind: 'nfs', server: '127.0.0.1', path: '/a' },
  })
  const login = { server: 'registry.example.com', username: 'ana', password: 'secret' }
  const endpoint = { kind: 'local', socket: join(app.home, 'none.sock') } as const

  for (const call of [
    () => client.setup.create({ connectionId }),
    () => client.nodes.setLink({ connectionId, node: 'demo-node1', endpoint }),
    () => client.registries.logIn({ connectionId, ...login }),
    () => client.registries.test({ connectionId, server: login.server }),
  ])
    expect.soft(await call().catch((error: unknown) => error)).toMatchObject({ code: 'connection.readOnly' })
  expect.soft(await client.volumes.profiles({ connectionId })).toMatchObject([{ name: 'Demo NAS' }])
  const image = 'registry.example.com/shop/api:2.31.4'
  const preview = await client.actions.preview({
    connectionId,
    action: { kind: 'service.image', service: 'shop_api', image, newest: 'patch' },
  })
  expect.soft(JSON.stringify(preview)).toContain('2.31.5')
  expect(fetch).not.toHaveBeenCalled()

  await client.setup.create({ connectionId: other.id })
  await client.registries.logIn({ connectionId: other.id, ...login })
  expect(await client.volumes.profiles({ connectionId: other.id })).toMatchObject([{ name: 'Office' }])
}, 60_000)

test('each start of the demo has two new revisions, and the last one matches the services', async () => {
  const { client, connectionId } = await openDemo()
  const target = { connectionId, stack: 'shop' }
  const waitForRevision = (staleId?: string) =>
    vi.waitFor(
      async () => {
        const revisions = await client.stacks.revisions(target)
        expect(revisions.map(({ number }) => number)).toEqual([2, 1])
        expect(revisions[0]?.id).not.toBe(staleId)
        return revisions[0]?.id ?? ''
      },
      { timeout: 30_000, interval: 200 },
    )
  const first = await waitForRevision()
  await client.connections.disconnect({ id: connectionId })
  await client.connections.connect({ id: connectionId })
  const plan = await client.stacks.planRevision({ ...target, revision: await waitForRevision(first) })
  expect(plan.items.filter(({ verb }) => verb !== 'leave')).toEqual([])
}, 90_000)
