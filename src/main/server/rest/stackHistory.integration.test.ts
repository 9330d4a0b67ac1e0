import { beforeAll, expect, it, onTestFinished } from 'vitest'
import { contract } from '#shared/contract/index.ts'
import { localClient } from '#shared/rpc/localClient.ts'
import { startFastClock } from '#testing/fastClock.ts'
import { sendRequest, startTestHost } from '#testing/server/webHostFixture.ts'
import { startSharedSwarm } from '#testing/stacks/sharedSwarm.ts'

beforeAll(startFastClock)

it('restores and lists another installation’s revisions with a stack-scoped token', async () => {
  const swarm = await startSharedSwarm()
  const ada = await swarm.connect('ada')
  for (const tag of [1, 2]) {
    const text = `services: {web: {image: "nginx:${tag}", deploy: {replicas: 0}}}`
    await ada.deploy({ compose: ['stack.yml'], files: [{ path: 'stack.yml', text }] })
  }
  const [, first] = await ada.revisions()
  const { app, connectionId } = await swarm.connect('host')
  const host = await startTestHost(app.handlers, { people: app.people })
  onTestFinished(() => host.close())
  const admin = localClient(contract, app.handlers, app.context.caller)
  const { token } = await admin.people.add({
    name: 'ci',
    role: 'operator',
    clusters: [connectionId],
    stacks: ['shop'],
  })
  const send = (method: string, path: string, body?: object) =>
    sendRequest(host, method, `/api/${path}`, body, { authorization: `Bearer ${token}` })

  const restore = { kind: 'stack.restore', stack: 'shop', revision: first?.id }
  expect((await send('POST', 'actions?wait=600', restore)).json).toMatchObject({
    data: { state: 'converged' },
  })
  expect((await send('GET', 'swarm/stacks/shop/revisions')).json?.['data']).toMatchObject([
    { number: 3, author: 'ci' },
    { number: 2 },
    { number: 1, id: first?.id, at: first?.at, author: first?.author, outcome: 'converged' },
  ])
  expect((await send('GET', 'swarm/stacks/other/revisions')).json).toMatchObject({ success: false })
})
