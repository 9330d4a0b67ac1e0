import { expect, it, onTestFinished, vi } from 'vitest'
import { stub } from '#testing/stub.ts'
import { openMemoryDatabase } from '#core/store/database.ts'
import { createWebhooks } from './index.ts'

it.each([
  ['its own cluster and repository', 'staging', 'shop/web', true],
  ['another cluster', 'production', 'shop/web', false],
  ['another repository', 'staging', 'workshop/web', false],
])('decides whether a push concerns a follower of %s', async (_, connectionId, path, isMatch) => {
  const database = openMemoryDatabase()
  onTestFinished(() => database.close())
  // The test saves no connections.
  database.exec('PRAGMA foreign_keys = OFF')
  const core = { store: { database, secrets: { get: () => 'secret' } }, clusters: { snapshot: () => null } }
  const url = `https://git.invalid/${path}.git`
  const onPush = vi.fn<() => void>()
  const webhooks = createWebhooks(stub(core), {
    followed: () => [stub({ connectionId, url, follower: 'storefront' })],
    onPush,
  })
  const headers = { 'x-gitlab-event': 'Push Hook', 'x-gitlab-token': 'secret' }
  const body = Buffer.from(JSON.stringify({ project: { path_with_namespace: 'shop/web' } }))
  const response = await webhooks.receive('staging', headers, async () => body)
  expect(response.includes('storefront')).toBe(isMatch)
  expect(onPush).toHaveBeenCalledTimes(Number(isMatch))
})
