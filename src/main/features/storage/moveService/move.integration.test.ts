// Tests how moving a service affects stack files, automation rules and backups. Runs the whole app on the
// demo swarm.
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest'
import { startFastClock } from '#testing/fastClock.ts'
import { connectTestApp, type LabApp } from '#testing/lab/labApp.ts'
import { freshFolder, removeFolder } from '#testing/lab/isolatedLabApp.ts'
import {
  clientOf,
  planSavedFile,
  runToSuccess,
  serviceVerbs,
} from '#testing/storage/volumeMigrationFixture.ts'
import * as replaceHostPath from '../replaceData/replaceHostPath.ts'

beforeAll(startFastClock)

let demo: LabApp
beforeAll(async () => {
  demo = await connectTestApp(
    () => ({ kind: 'demo', nodes: 3, services: 12 }),
    () => [],
    false,
  )
})
afterAll(() => demo.close())

async function deploy(stack: string, constraint: string, mounts = 'data:/data') {
  const service = `
    image: nginx:1.27
    volumes: [${mounts}]
    deploy: { update_config: { monitor: 100ms }, placement: { constraints: [${constraint}] } }`
  const text = `services:\n  app:${service}\n  worker:${service}\nvolumes:\n  data:\n`
  const source = { files: [{ path: 'stack.yml', text, encoding: 'utf8' as const }], compose: ['stack.yml'] }
  const plan = await clientOf(demo).stacks.plan({
    connectionId: demo.connectionId,
    stack,
    prune: false,
    resolveImage: 'never',
    source,
  })
  return runToSuccess(demo, { kind: 'stack.deploy', stack, plan: plan.id })
}

it('updates stack files, rules and backups after each move, and rejects outdated stack files', async () => {
  const { connectionId } = demo
  const client = clientOf(demo)
  const path = freshFolder()
  onTestFinished(() => removeFolder(path))
  await deploy('m', 'node.hostname == demo-node1')
  await client.backups.saveDestination({ name: 'disk', place: { kind: 'folder', path }, isNew: true })
  const backup = {
    kind: 'backup.create' as const,
    destination: 'disk',
    sources: [{ kind: 'volume' as const, volume: 'm_data', node: 'demo-node1' }],
  }
  await runToSuccess(demo, backup)
  const when = { kind: 'schedule', words: 'daily at 03:00', cron: '0 3 * * *', timeZone: 'UTC' } as const
  const unrelated = { kind: 'volume', volume: 'm_data', node: 'demo-node3' } as const
  const actions = [{ ...backup, sources: [...backup.sources, unrelated] }]
  await client.automation.add({ connectionId, name: 'Nightly', on: false, when, actions })

  async function moveTo(node: string, left: string): Promise<void> {
    const volume = 'm_data'
    const move = { kind: 'service.move', service: 'm_app', node } as const
    expect(JSON.stringify(await demo.preview(move))).toContain('m_worker will also move')
    const { detail } = await runToSuccess(demo, move)
    expect(serviceVerbs(await planSavedFile(demo, 'm')), detail).toEqual(['leave', 'leave'])
    const rules = await client.automation.watch({ connectionId })[Symbol.asyncIterator]().next()
    expect(rules.value).toMatchObject({ rules: [{ actions: [{ sources: [{ volume, node }, unrelated] }] }] })
    expect(await client.backups.newest({ connectionId })).toMatchObject([
      { dataId: `volume:${volume}@${node}` },
    ])
    await expect(demo.preview({ kind: 'service.rollback', service: 'm_app' })).rejects.toThrow(
      'has the same settings',
    )
    await expect(demo.preview(move)).rejects.toMatchObject({ field: 'node' })
    await expect(deploy('m', `node.hostname == ${left}`)).rejects.toMatchObject({ code: 'data.atRisk' })
    expect(await deploy('m', '')).toMatchObject({ detail: 'No changes' })
  }
  await moveTo('demo-node2', 'demo-node1')
  await moveTo('demo-node1', 'demo-node2')
}, 120_000)

it('keeps stopped services stopped, and prevents an outdated stack file from starting them on old data', async () => {
  await deploy('s', 'node.hostname == demo-node1')
  await demo.preview({ kind: 'service.move', service: 's_app', node: 'demo-node2' })
  for (const service of ['s_app', 's_worker'])
    await runToSuccess(demo, { kind: 'service.scale', service, replicas: 0 })
  const { steps } = await runToSuccess(demo, { kind: 'service.move', service: 's_app', node: 'demo-node2' })
  expect(steps.map(({ detail }) => detail)).toContain('The service stays stopped')
  await expect(deploy('s', 'node.hostname == demo-node1')).rejects.toMatchObject({ code: 'data.atRisk' })
}, 120_000)

it('moves the backup rules of a host folder, and names the folder in the preview', async () => {
  const { connectionId } = demo
  const client = clientOf(demo)
  await deploy('b', 'node.hostname == demo-node1', '/srv/files:/files')
  const when = { kind: 'schedule', words: 'daily at 03:00', cron: '0 3 * * *', timeZone: 'UTC' } as const
  const source = { kind: 'volume', volume: '/srv/files', node: 'demo-node1' } as const
  const actions = [{ kind: 'backup.create' as const, destination: 'disk', sources: [source] }]
  await client.automation.add({ connectionId, name: 'Folder', on: false, when, actions })
  const move = { kind: 'service.move', service: 'b_app', node: 'demo-node2' } as const
  expect(JSON.stringify(await demo.preview(move))).toMatch(
    /b_worker will also move.*data in \/srv\/files will be copied/,
  )
  await runToSuccess(demo, move)
  const { value } = await client.automation.watch({ connectionId })[Symbol.asyncIterator]().next()
  expect(value).toMatchObject({
    rules: expect.arrayContaining([
      expect.objectContaining({
        actions: [expect.objectContaining({ sources: [{ ...source, node: 'demo-node2' }] })],
      }),
    ]),
  })
}, 120_000)

it('refuses a linked subfolder on a node without a shell', { timeout: 60_000 }, async () => {
  await deploy('tube', 'node.hostname == demo-node1', "'/srv/tube:/app', '/srv/tube/media:/media'")
  const resolve = vi.spyOn(replaceHostPath, 'resolveHostTarget').mockImplementation(async (_, path) => ({
    path: path === '/srv/tube/media' ? '/mnt/media' : path,
    workFolder: '/srv',
    kind: 'empty',
  }))
  onTestFinished(() => resolve.mockRestore())
  const { error } = await demo.runToEnd({ kind: 'service.move', service: 'tube_app', node: 'demo-node2' })
  expect(error?.message).toContain('/srv/tube/media and /srv/tube overlap through a symbolic link')
})
