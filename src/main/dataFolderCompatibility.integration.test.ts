// Data folders from released versions must open intact, including encrypted secrets. The later ones are the folder of
// format 10 after that version opened it and redeployed its stack.
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { action } from '#shared/actions/index.ts'
import type { HandlerContext } from '#shared/contract/index.ts'
import { startDemoEngine } from '../demo/engine.ts'
import { testStack } from '#testing/stacks/testStack.ts'
import { keychain, testApp, type TestApp } from '#testing/appFixture.ts'
import { needs } from '#testing/platform/needs.ts'

const context: HandlerContext = {
  signal: new AbortController().signal,
  caller: { via: 'desktop', user: 'ana' },
}
describe.each([
  ...[5, 10, 21, 23, 24, 26, 29].map((format) => [`format${format}`, format] as const),
  ['74f928b8', 26] as const,
])('the database %s', (file, format) => {
  const folder = mkdtempSync(join(tmpdir(), 'released-'))
  let app: TestApp
  let socketPath = ''
  beforeAll(async () => {
    const database = readFileSync(new URL(`../testing/data/store/${file}.db.gz`, import.meta.url))
    mkdirSync(join(folder, 'data'))
    writeFileSync(join(folder, 'data', 'swarmdeck.db'), gunzipSync(database))
    app = await testApp({
      homeDir: folder,
      secrets: keychain,
      startDemo: async (size) => {
        const demo = await startDemoEngine({ ...size, speed: 100, randomEvents: false })
        socketPath = demo.socketPath
        return demo
      },
    })
  })
  afterAll(async () => {
    await app.close()
    rmSync(folder, { recursive: true })
  })

  test('keeps connections, registry credentials, shares and setups, with their passwords', async () => {
    const { connections, registries, volumes, setup } = app.handlers
    expect(await connections.list(undefined, context)).toMatchObject([
      { name: 'Demo swarm', demo: true },
      { name: 'prod-eu', readOnly: true, endpoint: { host: '127.0.0.1', user: 'ops' }, secrets: 'saved' },
    ])
    expect(await registries.list(undefined, context)).toMatchObject([
      { server: 'registry.example.com', username: 'ana', kept: 'saved' },
    ])
    expect(await volumes.profiles({}, context)).toMatchObject([
      { name: 'media', share: { server: 'nas', share: 'media' }, password: 'saved' },
    ])
    expect(await setup.list(undefined, context)).toMatchObject([{ name: 'fresh', state: 'draft' }])
  })

  test('keeps the audit log, and can plan a revision with its original variables', async () => {
    const { actions, connections, stacks } = app.handlers
    const entries = await actions.audit({ limit: 200 }, context)
    expect(entries.map(({ what }) => what)).toEqual(
      expect.arrayContaining(['stack.deploy', 'service.scale', 'swarm.autolock']),
    )
    const connectionId = (await connections.list(undefined, context))[0]?.id ?? ''
    const [revision] = await stacks.revisions({ connectionId, stack: 'hello' }, context)
    expect(revision).toMatchObject({ number: format > 10 ? 2 : 1, outcome: 'converged' })
    const plan = await stacks.planRevision(
      { connectionId, stack: 'hello', revision: revision?.id ?? '' },
      context,
    )
    expect(JSON.stringify(plan)).toContain('nginx:1.27')
  })

  test('writes its history to the swarm at the next deploy', async () => {
    const [connection] = await app.handlers.connections.list(undefined, context)
    const connectionId = connection?.id ?? ''
    const local = testStack(app, connectionId, 'hello')
    const before = await local.revisions()
    const { id: plan } = await local.plan((await local.saved()).source)
    await app.handlers.actions.run(
      { connectionId, action: action.parse({ kind: 'stack.deploy', stack: 'hello', plan }) },
      context,
    )

    const colleague = await testApp()
    onTestFinished(async () => void (await colleague.close()))
    const endpoint = { kind: 'local', socket: socketPath } as const
    const { id } = await colleague.handlers.connections.add({ name: 'a', readOnly: false, endpoint }, context)
    const shared = testStack(colleague, id, 'hello')
    const imported = (await shared.revisions()).slice(1).map((each) => ({ ...each, live: undefined }))
    expect(imported).toEqual(before.map((each) => ({ ...each, who: each.author, hasLog: undefined })))
    expect(await shared.savedText()).toContain('nginx:${TAG}')
  })

  test('gives clusters the default network test interval', async () => {
    const { connections, nodes } = app.handlers
    const connectionId = (await connections.list(undefined, context))[1]?.id ?? ''
    expect(await nodes.network({ connectionId }, context)).toMatchObject({ everyMinutes: 10, latest: null })
  })

  test(
    'keeps alerts, notification channels and app builds',
    needs('a newer data format', format >= 10),
    async () => {
      const { alerts, apps, connections } = app.handlers
      const { rules, channels } = await alerts.rules(undefined, context)
      expect(channels).toMatchObject([{ name: 'On call', target: '127.0.0.1:9', usable: true }])
      expect(rules.find(({ id }) => id === 'quorum')?.channels).toEqual([channels[0]?.id])
      const prod = (await connections.list(undefined, context)).find(({ name }) => name === 'prod-eu')
      const connectionId = prod?.id ?? ''
      for await (const all of alerts.watch({ connectionId }, context)) {
        expect(all).toMatchObject([{ text: 'node3 is down' }])
        break
      }
      expect(await apps.buildLog({ connectionId, build: 1 }, context)).toEqual([{ at: 41, text: 'done' }])
    },
  )
})
