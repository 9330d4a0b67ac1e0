// A project's database keeps its image in unattended deploys. routineUp.lab.ts covers the command line.
import { beforeAll, expect, onTestFinished, test } from 'vitest'
import { contract } from '#shared/contract/index.ts'
import { localClient } from '#shared/rpc/localClient.ts'
import { getPath, recordOf } from '#shared/util/json.ts'
import { moveDemoTags } from '#testing/engine/moveDemoTags.ts'
import { startFastClock } from '#testing/fastClock.ts'
import { sendRequest, startTestHost } from '#testing/server/webHostFixture.ts'
import { TestRepository } from '#testing/stacks/repositoryFixture.ts'
import { startSharedSwarm } from '#testing/stacks/sharedSwarm.ts'

beforeAll(startFastClock)

const compose = (hostname: string) => `services:
  web: { image: "nginx:1.27", deploy: { replicas: 0 } }
  db: { image: "postgres:17", hostname: ${hostname}, deploy: { replicas: 0 } }
`

async function start() {
  const ada = await (await startSharedSwarm()).connect('ada')
  const client = localClient(contract, ada.app.handlers, ada.app.context.caller)
  async function readContainer(service: string) {
    const inspected = recordOf(await client.services.inspect({ connectionId: ada.connectionId, service }))
    const { Image, Hostname } = recordOf(getPath(inspected, 'Spec', 'TaskTemplate', 'ContainerSpec'))
    return { Image, Hostname }
  }
  const inspect = async () => ({ web: await readContainer('shop_web'), db: await readContainer('shop_db') })
  return { ...ada, inspect, client }
}

test('auto-deploy keeps the database’s image, even if the last deploy pulled', async () => {
  const { client, connectionId, run, inspect } = await start()
  const repository = new TestRepository()
  onTestFinished(() => repository.remove())
  repository.commit('Start', { 'compose.yaml': compose('one') })
  const target = { connectionId, stack: 'shop' }
  const files = await client.stacks.readGit({ url: repository.url, ref: '', path: '' })
  const { source } = await client.stacks.adapt({ ...target, source: files, choices: {} })
  const plan = await client.stacks.plan({ ...target, source, prune: false, pull: true })
  expect(await run({ kind: 'stack.deploy', stack: 'shop', plan: plan.id })).toMatchObject({
    state: 'converged',
  })
  const before = await inspect()

  moveDemoTags()
  repository.commit('Rename', { 'compose.yaml': compose('two') })
  expect(await run({ kind: 'stack.deployNewest', stack: 'shop' }, 'rule')).toMatchObject({
    state: 'converged',
  })
  const { web, db } = await inspect()
  expect(db).toMatchObject({ Image: before.db.Image, Hostname: 'two' })
  expect(web.Image).not.toBe(before.web.Image)
})

test('REST keeps the database’s image, unless the request sets resolveImage to always', async () => {
  const { app, client, inspect } = await start()
  const host = await startTestHost(app.handlers, { people: app.people })
  onTestFinished(() => host.close())
  const { token } = await client.people.add({ name: 'ci', role: 'operator', clusters: null })
  async function deploy(hostname: string, options = {}) {
    const body = { name: 'shop', compose: compose(hostname), project: true, wait: 600, ...options }
    const { json } = await sendRequest(host, 'POST', '/api/swarm/deploy-stack', body, {
      authorization: `Bearer ${token}`,
    })
    expect(json).toMatchObject({ data: { state: 'converged' } })
    return inspect()
  }
  const before = await deploy('one')

  moveDemoTags()
  const { web, db } = await deploy('two')
  expect(db).toMatchObject({ Image: before.db.Image, Hostname: 'two' })
  expect(web.Image).not.toBe(before.web.Image)
  expect((await deploy('two', { resolveImage: null })).db.Image).toBe(before.db.Image)
  expect((await deploy('two', { resolveImage: 'always' })).db.Image).not.toBe(before.db.Image)
})
