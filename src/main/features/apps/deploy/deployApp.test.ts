import { expect, onTestFinished, test } from 'vitest'
import { action } from '#shared/actions/index.ts'
import { toolsWith } from '#testing/actions/actionDepsFixture.ts'
import { errorResponse, fakeEngine } from '#testing/engine/fakeEngine.ts'
import { byId, manager } from '#testing/services/swarmFixtures.ts'
import { emptyClusterState } from '#core/state/clusterState.ts'
import { rawSpec } from '#core/state/read/rawService.ts'
import { contextFromFiles } from '../../images/buildContext.ts'
import { deployApp } from './deployApp.ts'

const PORT_TAKEN = "port '30000' is already in use by service 'blog' (id-blog) as an ingress port"

test.each([
  ['keeps the planned port if it is still free', undefined, null, [30_000], false],
  ['gets the next port if the planned port was taken', undefined, PORT_TAKEN, [30_000, 30_001], false],
  ['never gets another port than the user chose', 30_000, PORT_TAKEN, [30_000], true],
  ['is not created again after another error', undefined, 'invalid mount config', [30_000], true],
])('a new app on Docker Desktop %s', async (_, publishedPort, firstError, expected, fails) => {
  const controller = new AbortController()
  const requested: unknown[] = []
  const fake = await fakeEngine(({ path, body }) => {
    if (path !== '/services/create') return errorResponse(404, 'not found')
    requested.push(rawSpec.parse(body).EndpointSpec?.Ports?.[0]?.PublishedPort)
    if (firstError !== null && requested.length === 1) return errorResponse(400, firstError)
    // The rollout is not part of this test.
    controller.abort()
    return { body: { ID: 'id-shop' } }
  })
  onTestFinished(() => fake.close())
  const state = { ...emptyClusterState({ state: 'idle' }), nodes: byId([manager('docker-desktop')]) }
  const built = { image: 'shop:1', capabilities: { hasShell: false, hasCheck: false }, shipped: null }
  const tools = toolsWith({
    clusterState: async () => state,
    context: () => contextFromFiles([{ path: 'server.js', text: '', encoding: 'utf8' }]),
    logins: async () => null,
    buildVersion: async () => ({ steps: [], built: () => built }),
  })
  const input = action.parse({
    kind: 'app.deploy',
    app: 'shop',
    source: { url: 'https://git.lab/shop.git', ref: 'main' },
    context: 'cached',
    commit: 'a'.repeat(40),
    type: 'nodejs',
    dockerfile: 'FROM node\n',
    port: 3000,
    publishedPort,
  })
  if (input.kind !== 'app.deploy') throw new Error('Expected a deploy.')

  const { follow } = await deployApp(fake.engine, input, tools, controller.signal)
  if (follow.kind !== 'steps') throw new Error('Expected steps.')
  const stepTools = { engine: async () => fake.engine, state: () => state }
  const run = async () => {
    for await (const _status of follow.run(stepTools, controller.signal)) continue
  }
  const error = await run().then(() => null, String)
  expect(error).toEqual(fails ? expect.stringContaining(firstError ?? '') : null)
  expect(requested).toEqual(expected)
})
