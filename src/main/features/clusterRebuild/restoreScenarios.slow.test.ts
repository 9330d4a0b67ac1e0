// Restores shares, credentials, networks, apps and a removed node on the demo swarm.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest'
import type { ActionInput } from '#shared/actions/index.ts'
import { isAutomatic, previewSettingsLabel, readPreviewSettings } from '#shared/apps/appPreviews.ts'
import { readAppRecord, toAppRecordLabel } from '#shared/apps/appStateLabels.ts'
import { contract } from '#shared/contract/index.ts'
import { localClient } from '#shared/rpc/localClient.ts'
import { getPath, textOf } from '#shared/util/json.ts'
import { startFastClock } from '#testing/fastClock.ts'
import { connectTestApp, formatOperation, type LabApp } from '#testing/lab/labApp.ts'
import { STALL_TIMEOUT_MS } from '#core/jobs/timeouts.ts'
import { startWebHost } from '../../server/webServer.ts'
import { DEMO_PASSPHRASE } from '../backups/encryption/demoEncryption.ts'

vi.setConfig({ testTimeout: 240_000 })
const destination = 'disk'
const kind = 'cluster.rebuild'
const image = 'nginx:1.27'
const path = mkdtempSync(join(tmpdir(), 'swarmdeck-rebuild-'))
let demo: LabApp
let connectionId: string
const client = () => localClient(contract, demo.app.handlers, demo.context.caller)
const findService = async (name: string) =>
  (await client().services.list({ connectionId })).find((each) => each.name === name)
const readPreview = async (action: ActionInput) =>
  (await demo.preview(action)).consequences.map(({ text }) => text)

async function succeed(action: ActionInput) {
  const operation = await demo.runToEnd(action)
  expect(operation.state, formatOperation(operation)).toBe('converged')
  return operation
}
async function deploy(stack: string, file: object): Promise<void> {
  const source = { files: [{ path: 'stack.yml', text: JSON.stringify(file) }], compose: ['stack.yml'] }
  const { id } = await client().stacks.plan({
    connectionId,
    stack,
    source,
    prune: true,
    resolveImage: 'never',
  })
  await succeed({ kind: 'stack.deploy', stack, plan: id })
}
async function backUpAndRemove(stack: string) {
  await succeed({ kind: 'backup.create', sources: [], stack, destination, secretValues: true })
  const definition = (await client().backups.definitions({ connectionId })).find(
    (each) => each.stack === stack,
  )
  await succeed({ kind: 'stack.remove', stack, volumes: [] })
  const scope = { kind: 'stack', stack, destination, copy: definition?.path ?? '' } as const
  return { action: { kind, scope } as const, backups: definition?.backups ?? [] }
}

beforeAll(startFastClock)
beforeAll(async () => {
  demo = await connectTestApp(
    () => ({ kind: 'demo', nodes: 5, services: 12 }),
    () => [],
  )
  connectionId = demo.connectionId
  await demo.app.handlers.backups.saveDestination(
    { name: destination, place: { kind: 'folder', path }, passphrase: DEMO_PASSPHRASE, isNew: true },
    demo.context,
  )
})
afterAll(async () => {
  await demo.close()
  rmSync(path, { recursive: true })
})

test('loads an empty share before its service starts, and reports a lost backup as a risk', async () => {
  await deploy('media', {
    services: { web: { image, volumes: ['files:/files'] } },
    volumes: { files: { driver_opts: { type: 'nfs', device: ':/media', o: 'addr=127.0.0.1' } } },
  })
  const { action, backups } = await backUpAndRemove('media')
  const restored = await succeed(action)
  expect(restored.detail).toContain('127.0.0.1:/media was restored from its backup')
  expect(formatOperation(restored)).toMatch(/done Restore media_files.*done Create media_web/s)

  await succeed({ kind: 'stack.remove', stack: 'media', volumes: [] })
  for (const backup of backups) rmSync(join(path, backup))
  await expect(demo.run(action)).rejects.toMatchObject({ code: 'data.atRisk' })
})

test('gives a network a new subnet if its subnet is in use', async () => {
  await deploy('net', {
    services: { web: { image } },
    networks: { default: { ipam: { config: [{ subnet: '10.77.1.0/24' }] } } },
  })
  const { action } = await backUpAndRemove('net')
  await succeed({ kind: 'network.create', name: 'other', subnets: [{ subnet: '10.77.0.0/16' }] })
  expect(await readPreview(action)).toContain('Networks that will get a new subnet: net_default.')
  await succeed(action)
})

test('restores an app with its credentials, and without automatic deploys', async () => {
  const [server, url] = ['registry.example.com', 'https://127.0.0.1/site.git']
  const version = {
    image: `${server}/shop/web:4.12.0`,
    commit: '74a2f1c03b9e',
    at: '2025-01-01T00:00:00Z',
    subject: 'Start',
    by: 'mia',
  }
  const labels = {
    ...toAppRecordLabel({
      source: { url, ref: 'main', path: '' },
      type: 'nodejs',
      port: 80,
      versions: [version],
      registry: server,
      autoDeploy: true,
    }),
    ...previewSettingsLabel({ ...readPreviewSettings({}), branches: ['*'], pullRequests: true }),
  }
  await client().registries.logIn({ connectionId, server, username: 'mia', password: 'registry-secret' })
  const git = await client().apps.saveLogin({ url, username: 'jon', token: 'git-secret' })
  await deploy('site', { services: { web: { image: version.image, deploy: { labels } } } })
  const { action } = await backUpAndRemove('site')
  await client().registries.logOut({ server })
  await client().apps.forgetLogin({ server: git.server })

  expect(await readPreview(action)).toContain('Automatic deploys and previews will be turned off: site_web.')
  await succeed(action)
  const restored = (await findService('site_web'))?.labels ?? {}
  expect([readAppRecord(restored)?.autoDeploy, isAutomatic(readPreviewSettings(restored))]).toEqual([
    false,
    false,
  ])
  expect(await client().registries.list()).toContainEqual(
    expect.objectContaining({ server, username: 'mia' }),
  )
  expect(await client().apps.logins()).toEqual([{ server: git.server, username: 'jon' }])
  expect(['registry-secret', 'git-secret'].some((secret) => demo.hasRecorded(secret))).toBe(false)
})

test('names conflicting labels, and does not wait for services that do not fit on fewer nodes', async () => {
  const label = (node: string, labels: Record<string, string>) =>
    succeed({ kind: 'node.labels', node, labels, acceptDataLoss: true })
  await label('demo-node4', { rack: 'a', tier: 'web' })
  await label('demo-node5', { rack: 'b', tier: 'web' })
  await deploy('fit', {
    services: {
      a: { image, deploy: { placement: { constraints: ['node.labels.rack==a'] } } },
      b: { image, deploy: { placement: { constraints: ['node.labels.rack==b'] } } },
      two: {
        image,
        deploy: {
          replicas: 2,
          placement: { constraints: ['node.labels.tier==web'], max_replicas_per_node: 1 },
        },
      },
    },
  })
  const action = { ...(await backUpAndRemove('fit')).action, nodes: { 'demo-node5': 'demo-node4' } }
  for (const node of ['demo-node4', 'demo-node5']) await label(node, {})

  expect(await readPreview(action)).toContain(
    'Conflicting node labels will be dropped: rack=b from demo-node5 (demo-node4 will have rack=a).',
  )
  const startedAt = Date.now()
  const { state, steps, error } = await demo.runToEnd(action)
  expect(Date.now() - startedAt).toBeLessThan(STALL_TIMEOUT_MS / 2)
  expect([state, steps.find(({ title }) => title === 'Check fit_a')?.state]).toEqual(['failed', 'done'])
  expect(error?.message).toContain('The restore is incomplete for fit_b and fit_two')
})

test('restores a removed node through REST after its data risks are accepted', async () => {
  const node = 'demo-node5'
  await deploy('notes', {
    services: {
      web: {
        image,
        volumes: ['saved:/a', 'unsaved:/b'],
        deploy: { placement: { constraints: [`node.hostname==${node}`] } },
      },
    },
    volumes: { saved: {}, unsaved: {} },
  })
  await succeed({
    kind: 'backup.create',
    sources: [{ kind: 'volume', volume: 'notes_saved', node }],
    destination,
  })
  await succeed({ kind: 'node.remove', node, force: true, acceptDataLoss: true })
  const token = 'a-test-token-0123456789'
  const host = await startWebHost({
    handlers: demo.app.handlers,
    log: () => {},
    listen: '127.0.0.1',
    port: 0,
    token,
    user: 'ana',
    assets: () => null,
  })
  onTestFinished(() => host.close())
  const scope = { kind: 'node', node } as const
  const post = async (route: string, body = {}): Promise<unknown> => {
    const request = {
      method: 'POST',
      headers: { authorization: `Bearer ${token}` },
      body: JSON.stringify({ scope, ...body }),
    }
    return (await fetch(new URL(`/api/swarm/${route}`, host.address), request)).json()
  }

  expect(await post('rebuild/proposal')).toMatchObject({ data: { nodes: [{ hostname: node }] } })
  expect((await demo.preview({ kind, scope })).dataRisks).toContainEqual(
    expect.objectContaining({ volumes: ['notes_unsaved'] }),
  )
  expect(await post('rebuild')).toMatchObject({ code: 'data.atRisk' })
  const operationId = textOf(getPath(await post('rebuild', { acceptDataLoss: true }), 'data', 'id'))
  const restored = await demo.until(
    await client().actions.get({ operationId }),
    ({ state }) => state !== 'running',
  )
  expect(restored.state, formatOperation(restored)).toBe('converged')
  expect(restored.detail).toContain('and 1 volume')
})
