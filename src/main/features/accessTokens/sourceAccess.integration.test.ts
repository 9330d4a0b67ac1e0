// The sources that tokens may still use. `server/secretLeaks.integration.test.ts` covers the sources that they may not.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { startDemoEngine } from '../../../demo/engine.ts'
import { contract, type Client } from '#shared/contract/index.ts'
import { localClient } from '#shared/rpc/localClient.ts'
import {
  createLabeledApp,
  first,
  runToEnd,
  startMarkedApp,
  type MarkedApp,
} from '#testing/access/markedApp.ts'
import { NIGHTLY } from '#testing/access/methodInputs.ts'
import { testApp } from '#testing/appFixture.ts'
import { TestRepository } from '#testing/stacks/repositoryFixture.ts'
import { openDatabase } from '#core/store/database.ts'

let app: MarkedApp
beforeAll(async () => {
  app = await startMarkedApp()
})
afterAll(() => app.close())

const denied = { code: 'access.denied' }

function createRepository(files: Readonly<Record<string, string>>): string {
  const repository = new TestRepository()
  onTestFinished(() => repository.remove())
  repository.commit('Add the files', files)
  return repository.url
}
const createStackRepository = () => createRepository({ 'compose.yaml': first(app.plainSource.files).text })

test('a viewer checks and compares the deployed files without false errors or differences', async () => {
  const viewer = await app.signIn({ name: 'viewer', role: 'viewer' })
  const shop = { connectionId: app.connectionId, stack: 'shop' }
  const inspect = async (client: Client) => {
    const { source } = await client.stacks.revision({ ...shop, revision: app.revision })
    const { problems } = await client.stacks.check({ source })
    const { live, files } = await client.stacks.written({ ...shop, source })
    // A viewer sees the same settings change, but not their secret values.
    const changed = live.split('\n').filter((line) => !files.includes(line))
    return [
      problems.map(({ code }) => code),
      files.split('\n').length,
      changed.map((line) => line.split(':')[0]),
    ]
  }
  expect(await inspect(viewer)).toEqual(await inspect(app.admin))
})

test('a stack’s token redeploys the local repository that an admin chose', async () => {
  const { connectionId, shopRepository: url } = app
  const client = await app.signIn({
    name: 'ci',
    role: 'operator',
    clusters: [connectionId],
    stacks: ['shop'],
  })
  const source = { ...(await client.stacks.readGit({ url: `${url}/` })), variablesOf: app.revision }
  await client.stacks.plan({ connectionId, stack: 'shop', source })
  const operation = await runToEnd(client, connectionId, {
    kind: 'stack.deployNewest',
    stack: 'shop',
    from: { url },
  })
  expect(operation.state).toBe('converged')
})

test('an operator runs an admin’s rule that names a new local repository', async () => {
  const client = await app.signIn({ name: 'runner', role: 'operator' })
  const from = { url: createStackRepository() }
  const { id } = await app.admin.automation.add({
    connectionId: app.connectionId,
    name: 'Deploy',
    on: false,
    when: NIGHTLY,
    actions: [{ kind: 'stack.deployNewest', stack: 'blog', from }],
  })
  await client.automation.run({ id, waitSeconds: 60 })
  expect(
    first(await client.stacks.revisions({ connectionId: app.connectionId, stack: 'blog' })).git,
  ).toMatchObject(from)
})

test('an operator plans a template from a local catalog', async () => {
  const client = await app.signIn({ name: 'wiki', role: 'operator', stacks: ['wiki'] })
  const repository = { url: createStackRepository(), stackfile: 'compose.yaml' }
  const url = createRepository({
    'templates.json': JSON.stringify({
      version: '2',
      templates: [{ type: 2, title: 'Local', description: 'A wiki', repository }],
    }),
  })
  await app.admin.templates.addCatalogue({ url })
  const { id } = first(
    (await client.templates.list(undefined)).templates.filter(({ catalogue }) => catalogue === url),
  )
  const wiki = { connectionId: app.connectionId, stack: 'wiki' }
  const source = await client.templates.files({
    ...wiki,
    catalogue: url,
    id,
    answers: { node: 'demo-node1', domain: '', port: null, values: {} },
  })
  expect(source.git?.url).toBe(repository.url)
  await client.stacks.plan({ ...wiki, source })
})

test('an admin’s deploy opens an app’s repository to the operators of that cluster only', async () => {
  const { admin, appsId: connectionId, otherId } = app
  const client = await app.signIn({ name: 'builder', role: 'operator', clusters: [connectionId] })
  const outsider = await app.signIn({ name: 'outsider', role: 'operator', clusters: [otherId] })
  const source = { url: createRepository({ Dockerfile: 'FROM scratch\nEXPOSE 80' }) }
  await runToEnd(client, connectionId, createLabeledApp('site', source.url))
  const { plan, context, commit } = await admin.apps.look(source)
  await expect(client.apps.look(source)).rejects.toMatchObject(denied)
  // The simulated engine cannot build, but the deploy starts.
  await runToEnd(admin, connectionId, {
    kind: 'app.deploy',
    app: 'site',
    source,
    context,
    commit,
    type: plan.type,
    dockerfile: plan.dockerfile,
    port: 80,
    registry: 'registry.example.com',
  })
  expect(await client.apps.look(source)).toMatchObject({ commit })
  expect(await client.apps.lookUp({ connectionId, app: 'site' })).toMatchObject({ newest: commit })
  await expect(outsider.apps.look(source)).rejects.toMatchObject(denied)
})

test('an upgrade keeps the local repositories of existing apps, and trusts no later label', async () => {
  const homeDir = mkdtempSync(join(tmpdir(), 'swarmdeck-test-'))
  const engine = await startDemoEngine({ nodes: 1, services: 0, speed: 100, randomEvents: false })
  onTestFinished(async () => {
    await engine.close()
    rmSync(homeDir, { recursive: true, force: true })
  })
  async function withApp<T>(callback: (client: Client) => Promise<T>): Promise<T> {
    const started = await testApp({ homeDir })
    try {
      return await callback(localClient(contract, started.handlers, started.context.caller))
    } finally {
      await started.close()
    }
  }
  const connectionId = await withApp(async (client) => {
    const { id } = await client.connections.add({
      name: 'prod',
      endpoint: { kind: 'local', socket: engine.socketPath },
    })
    await runToEnd(client, id, createLabeledApp('old', app.shopRepository))
    return id
  })
  const database = openDatabase(join(homeDir, 'data'))
  database.exec(`DELETE FROM documents WHERE name = 'localAppRepositories'`)
  database.close()
  await withApp(async (client) => {
    await client.apps.list({ connectionId })
    await runToEnd(client, connectionId, createLabeledApp('new', app.hostRepository))
  })
  await withApp(async (client) => {
    expect((await client.apps.offers({ connectionId, app: 'old' })).commits).toHaveLength(1)
    await expect(client.apps.offers({ connectionId, app: 'new' })).rejects.toMatchObject(denied)
  })
})
