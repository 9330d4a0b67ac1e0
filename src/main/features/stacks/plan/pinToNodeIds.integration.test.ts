import { beforeAll, expect, onTestFinished, test, vi } from 'vitest'
import { toAppRecordLabel } from '#shared/apps/appStateLabels.ts'
import type { StackSourceInput } from '#shared/model/swarm/stack.ts'
import { startFastClock } from '#testing/fastClock.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { renameNode, startHazardSwarm } from '#testing/stacks/hazardSwarm.ts'
import { clientOf, runToSuccess } from '#testing/storage/volumeMigrationFixture.ts'

vi.setConfig({ testTimeout: 60_000 })
beforeAll(startFastClock)

const PIN = 'node.hostname==demo-node3'
const toSource = (deploy: object = {}, volumes = ['data:/data']): StackSourceInput => ({
  compose: ['c.yml'],
  files: [
    {
      path: 'c.yml',
      text: `volumes: {data: }\nservices:\n  web:\n    image: nginx:1.27\n    volumes: ${JSON.stringify(volumes)}\n    deploy: ${JSON.stringify(deploy)}\n`,
    },
  ],
})
const pinned = { placement: { constraints: [PIN] } }

/** Deploys the service to node 3, and then gives node 2 the same hostname. */
async function start(source = toSource(pinned)) {
  const swarm = await startHazardSwarm()
  onTestFinished(async () => void (await swarm.close()))
  const { connectionId } = swarm
  const client = clientOf(swarm)
  const plan = (each: StackSourceInput, prepareStorage = false) =>
    client.stacks.plan({ connectionId, stack: 'shop', source: each, prune: false, prepareStorage })
  const deploy = async (...input: Parameters<typeof plan>) =>
    runToSuccess(swarm, { kind: 'stack.deploy', stack: 'shop', plan: (await plan(...input)).id })
  const expectConstraints = (constraints: string[]) =>
    eventually(async () =>
      expect(await client.services.list({ connectionId })).toMatchObject([{ constraints }]),
    )
  const readFindings = async () =>
    (await client.cluster.health({ connectionId })).reasons.filter(({ kind }) => kind === 'hostnameShared')
  const [, twin = '', data = ''] = swarm.engine.cluster.nodes.keys()
  await deploy(source)
  expect(await readFindings()).toEqual([])
  await renameNode(swarm, twin, 'DEMO-node3')
  return { swarm, twin, data, plan, deploy, expectConstraints, readFindings }
}

test.each([
  ['a script', false],
  ['the window or a project', true],
])('a deploy from %s replaces a pin that the file lacks with the node’s ID', async (_, prepareStorage) => {
  const { data, plan, deploy, expectConstraints } = await start()
  expect((await plan(toSource(), prepareStorage)).findings).toMatchObject([
    { severity: 'note', message: expect.stringContaining(`node.id==${data}`) },
  ])
  await deploy(toSource(), prepareStorage)
  await expectConstraints([`node.id==${data}`])
  expect((await plan(toSource(), prepareStorage)).items.filter(({ verb }) => verb !== 'leave')).toEqual([])
})

test('a file’s own pin gets the node’s ID while the hostname is shared', async () => {
  const { swarm, twin, data, plan, deploy, expectConstraints } = await start()
  await deploy(toSource(pinned))
  await expectConstraints([PIN, `node.id==${data}`])
  expect((await plan(toSource(pinned))).items.filter(({ verb }) => verb !== 'leave')).toEqual([])
  await renameNode(swarm, twin, 'other')
  await deploy(toSource(pinned))
  await expectConstraints([PIN])
})

test('a service without data keeps its constraint', async () => {
  const { plan, readFindings } = await start(toSource(pinned, []))
  expect((await plan(toSource(pinned, []))).items.filter(({ verb }) => verb !== 'leave')).toEqual([])
  expect(await readFindings()).toMatchObject([{ action: null }])
})

test('the problem’s action pins the service by ID, and renaming the node ends the problem', async () => {
  const { swarm, twin, data, expectConstraints, readFindings } = await start()
  const [finding] = await readFindings()
  expect(finding).toMatchObject({ severity: 'degraded', evidence: expect.stringContaining(data) })
  await runToSuccess(swarm, finding?.action?.action ?? expect.fail('The finding has no action.'))
  await expectConstraints([`node.id==${data}`])
  await renameNode(swarm, twin, 'other')
  expect(await readFindings()).toEqual([])
})

test('a change to an app replaces its pin with the node’s ID', async () => {
  const labels = toAppRecordLabel({
    source: { url: 'https://git.example/notes', ref: '', path: '' },
    type: 'dockerfile',
    port: 80,
    pinnedTo: 'demo-node3',
    versions: [{ image: 'nginx:1.27', commit: '74a2f1c03b9e', at: '2026-12-01T10:00:00.000Z' }],
  })
  const { swarm, data, expectConstraints } = await start(toSource({ ...pinned, labels }))
  await runToSuccess(swarm, { kind: 'app.settings', app: 'shop_web', env: { MODE: 'new' } })
  await expectConstraints([`node.id==${data}`])
})
