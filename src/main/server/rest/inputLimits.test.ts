import { expect, it } from 'vitest'
import { sendRequest, startTestHost } from '#testing/server/webHostFixture.ts'

const nested = `${'{"a":'.repeat(100_000)}1${'}'.repeat(100_000)}`

it.for([
  ['200 levels', '/api/swarm/deploy-stack', `{"name":"a","compose":${nested}}`],
  ['20 files', '/api/swarm/deploy-stack', { name: 'a', compose: Array.from({ length: 21 }, () => '') }],
  ['3600', '/api/swarm/services/web/restart?wait=3601', {}],
] as const)('names the limit of %s', async ([limit, path, body], { onTestFinished }) => {
  const host = await startTestHost({})
  onTestFinished(() => host.close())
  expect(await sendRequest(host, 'POST', path, body)).toMatchObject({
    status: 400,
    text: expect.stringContaining(limit),
  })
})
