// Changes the location of shares through the whole app, on the demo swarm. Each test has its own stack.
import { afterAll, afterEach, beforeAll, expect, onTestFinished, test, vi } from 'vitest'
import type { ActionInput } from '#shared/actions/index.ts'
import { RELOCATING_LABEL, locationOf } from '#shared/storage/shareLocation.ts'
import { startFastClock } from '#testing/fastClock.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { connectTestApp, type LabApp } from '#testing/lab/labApp.ts'
import {
  clientOf,
  planSavedFile,
  runToSuccess,
  serviceVerbs,
} from '#testing/storage/volumeMigrationFixture.ts'
import type { Host } from '#core/hosts/host.ts'
import { AllNodeConnections } from '#core/nodeConnections/nodeConnectionManager.ts'
import { DEMO_DESTINATION } from '../backups/index.ts'
import { bodiesByPath, errorResponse, fakeEngine, type FakeHandler } from '#testing/engine/fakeEngine.ts'
import { fakeHost } from '#testing/docker/fakeHost.ts'
import { RUN_ONCE_LABEL, STOPPED_LABEL } from '#shared/model/swarm/service.ts'

beforeAll(startFastClock)
vi.setConfig({ testTimeout: 60_000 })

let demo: LabApp
beforeAll(async () => {
  demo = await connectTestApp(
    () => ({ kind: 'demo', nodes: 3, services: 1 }),
    () => [],
    true,
    { shareCheckIntervalMs: 3000 },
  )
})
afterEach(() => vi.restoreAllMocks())
afterAll(() => demo.close())

const [OLD, NEW] = ['old.test:/data', 'new.test:/data']
const nfs = (server = 'old.test', device = ':/data', more = '') => ({
  type: 'nfs',
  device,
  o: `addr=${server}${more}`,
})
const cluster = () => ({ connectionId: demo.connectionId })
const user = (deploy = {}, volumes = ['data:/data']) => ({
  image: 'nginx:1.27',
  stop_grace_period: '1s',
  volumes,
  deploy: { update_config: { monitor: '100ms' }, ...deploy },
})
const on = (node: number) => ({ placement: { constraints: [`node.hostname==demo-node${node}`] } })
const both = { web: user({ replicas: 2 }), agent: user({ mode: 'global' }) }

/** @param options null for an external volume */
function plan(stack: string, options: object | null, services: object = both, env = {}) {
  const data = options === null ? { external: true, name: `${stack}_data` } : { driver_opts: options }
  const text = JSON.stringify({ services, volumes: { data, cache: {} } })
  const source = { files: [{ path: 'stack.yml', text }], compose: ['stack.yml'], env }
  return clientOf(demo).stacks.plan({ ...cluster(), stack, prune: false, resolveImage: 'never', source })
}
const deployOf = async (...input: Parameters<typeof plan>) =>
  ({ kind: 'stack.deploy', stack: input[0], plan: (await plan(...input)).id }) as const
async function deploy(...input: Parameters<typeof plan>) {
  await runToSuccess(demo, await deployOf(...input))
  await readLocations(input[0])
}
const relocate = (stack: string, location = NEW) =>
  ({ kind: 'volume.relocate', volumes: [{ name: `${stack}_data`, location }] }) satisfies ActionInput
const create = (stack: string, node: string, options: Record<string, string>) =>
  runToSuccess(demo, { kind: 'volume.create', name: `${stack}_data`, nodes: [node], options })

async function readVolume(name: string) {
  let found
  for await (const { volumes } of clientOf(demo).volumes.read({ ...cluster(), sizes: false }))
    found = volumes.find((each) => each.name === name)
  return found
}
const readLocations = async (stack: string) =>
  (await readVolume(`${stack}_data`))?.on.map(({ options }) => locationOf(options))
const expectRunning = (stack: string, count: number) =>
  eventually(async () => {
    const services = (await clientOf(demo).services.list(cluster())).filter((each) => each.stack === stack)
    expect(services.reduce((sum, { running }) => sum + running, 0)).toBe(count)
  })
async function readProblem(stack: string) {
  const { reasons, ongoing } = await clientOf(demo).cluster.health(cluster())
  return [...reasons, ...ongoing].find(({ subject }) => subject === `${stack}_data`)
}
async function applyRemedy(stack: string, label: string) {
  await eventually(async () => expect((await readProblem(stack))?.action?.label).toBe(label))
  await runToSuccess(demo, (await readProblem(stack))?.action?.action ?? expect.unreachable())
  await eventually(async () => expect(await readProblem(stack)).toBeUndefined())
}
const expectRefusal = (action: ActionInput, message: RegExp, code = 'data.atRisk') =>
  expect(demo.run(action)).rejects.toMatchObject({ code, message: expect.stringMatching(message) })

async function replaceHost(hostname: string, replace: (host: Host) => Host) {
  const node = (await clientOf(demo).nodes.list(cluster())).find((each) => each.hostname === hostname)
  // oxlint-disable-next-line typescript/unbound-method
  const { host: connect } = AllNodeConnections.prototype
  return vi.spyOn(AllNodeConnections.prototype, 'host').mockImplementation(async function (
    this: AllNodeConnections,
    ...input
  ) {
    const host = await connect.apply(this, input)
    return input[1] === node?.id ? replace(host) : host
  })
}
/** Gives demo-node2 a Docker Engine that has the volume at the old location. */
async function fakeNode(handler: FakeHandler) {
  const fake = await fakeEngine(({ path }) => ({
    body: path === '/containers/json' ? [] : { Name: 'data', Driver: 'local', Options: nfs() },
  }))
  fake.intercept = handler
  onTestFinished(fake.close)
  return replaceHost('demo-node2', (host) => ({
    ...fakeHost({ engine: fake.engine }),
    simulated: host.simulated,
  }))
}

test('refuses a deploy to a new location, and its remedy moves every node, the file and the backups', async () => {
  await deploy('moved', nfs())
  const sources = [{ kind: 'volume', volume: 'moved_data', node: 'demo-node1' } as const]
  await runToSuccess(demo, { kind: 'backup.create', sources, destination: DEMO_DESTINATION })
  await expectRefusal(await deployOf('moved', nfs('new.test')), /split between old.test:\/data and new.test/)

  const volumes = (await plan('moved', nfs('new.test'))).findings.flatMap((each) => each.relocate ?? [])
  await runToSuccess(demo, { kind: 'volume.relocate', volumes })

  expect(await readLocations('moved')).toEqual([NEW, NEW, NEW])
  await expectRunning('moved', 5)
  const saved = await planSavedFile(demo, 'moved')
  expect([saved.findings, serviceVerbs(saved)]).toEqual([[], ['leave', 'leave']])
  expect(await clientOf(demo).backups.newest(cluster())).toMatchObject([{ dataId: `share:${NEW}` }])
  const first = (await clientOf(demo).stacks.revisions({ ...cluster(), stack: 'moved' })).at(-1)
  await expectRefusal({ kind: 'stack.restore', stack: 'moved', revision: first?.id ?? '' }, /split/)
})

test('only warns about other options, and about another spelling of the location', async () => {
  await deploy('same', nfs())
  for (const options of [nfs('OLD.test', ':/data/'), nfs('old.test', 'old.test:/data', ',soft')]) {
    const { dataRisks, findings } = await plan('same', options)
    expect([dataRisks, findings.map(({ code }) => code)]).toEqual([undefined, ['plan.volumeDiffers']])
  }
})

test('compares with the live service if its node does not respond', async () => {
  const services = { web: user(on(2)) }
  await deploy('silent', nfs(), services)
  vi.spyOn(AllNodeConnections.prototype, 'host').mockResolvedValue(fakeHost({}))
  await expectRefusal(await deployOf('silent', nfs('new.test'), services), /split/)
})

test('reports an accepted split, and refuses only changes that widen it', async () => {
  await deploy('split', nfs(), { web: user(on(2)) })
  await runToSuccess(demo, {
    ...(await deployOf('split', nfs('new.test'), { web: user(on(2)) })),
    acceptDataLoss: true,
  })
  await runToSuccess(demo, { kind: 'service.restart', service: 'split_web' })
  await expectRefusal(await deployOf('split', nfs('new.test'), { web: user(on(3)) }), /split/)
  await expectRefusal(
    { kind: 'volume.relocate', volumes: [{ name: 'split_data' }] },
    /points to/,
    'input.invalid',
  )
  await applyRemedy('split', 'Change location')
  expect(await readLocations('split')).toEqual([NEW])
})

test('names an unreachable node, and reports it when it returns with the old volume', async () => {
  await deploy('away', nfs())
  const outage = await replaceHost('demo-node3', () => fakeHost({}))
  await expectRefusal(relocate('away'), /cannot reach demo-node3/)
  const { detail } = await runToSuccess(demo, { ...relocate('away'), acceptDataLoss: true })
  expect(detail).toContain('demo-node3 cannot be reached')
  outage.mockRestore()
  expect(await readLocations('away')).toEqual([NEW, NEW, OLD])
  await applyRemedy('away', 'Change location')
  expect(await readLocations('away')).toEqual([NEW, NEW, NEW])
})

test.each([
  ['declared', nfs()],
  ['external', null],
])('keeps the services of a half-changed %s volume stopped until it is finished', async (stack, options) => {
  await create(stack, '*', nfs())
  await deploy(stack, options)
  const fault = await fakeNode(({ method }) =>
    method === 'DELETE' ? errorResponse(500, 'volume has active mounts') : undefined,
  )
  expect((await demo.runToEnd(relocate(stack))).error?.hint).toContain('restart docker” on demo-node2')
  fault.mockRestore()
  expect(await readLocations(stack)).toEqual([NEW, OLD, NEW])
  await expectRunning(stack, 0)
  await expectRefusal({ kind: 'stack.start', stack }, /has not finished/)
  await expectRefusal({ kind: 'service.scale', service: `${stack}_web`, replicas: 1 }, /has not finished/)

  await applyRemedy(stack, 'Finish')
  expect(await readLocations(stack)).toEqual([NEW, NEW, NEW])
  await expectRunning(stack, 5)
})

test('refuses a second run, and starts the services again after an early cancel', async () => {
  await deploy('cancel', nfs())
  const containers: object[] = [
    { Id: 'slow', State: 'running', Labels: { 'com.docker.swarm.task.id': 'slow' } },
  ]
  const fault = await fakeNode(bodiesByPath({ '/containers/json': containers }))
  const operation = await demo.run(relocate('cancel'))
  await expectRunning('cancel', 0)
  await expectRefusal(relocate('cancel', 'other.test:/data'), /Another operation/, 'engine.conflict')
  await demo.stop(operation)
  containers.push({ Id: 'standalone', State: 'exited' })
  await expectRefusal(relocate('cancel'), /container standalone/, 'volume.inUse')
  fault.mockRestore()
  await expectRunning('cancel', 5)
  expect(await readLocations('cancel')).toEqual([OLD, OLD, OLD])
})

test('never removes a local volume with the same name', async () => {
  await create('local', 'demo-node1', nfs())
  await deploy('local', null)
  await expectRefusal(relocate('local'), /demo-node2 is not an NFS or CIFS volume/, 'input.invalid')
})

test('checks again before the removal if a node could not describe its volume', async () => {
  await deploy('late', nfs(), { web: user(on(2)) })
  const responses = [errorResponse(400, 'blocked'), { body: { Name: 'late_data', Driver: 'local' } }]
  await fakeNode(({ path }) => (path === '/volumes/late_data' ? responses.shift() : undefined))
  expect((await demo.runToEnd(relocate('late'))).detail).toContain('could delete its files')
})

test('keeps a service with its local data, and a stopped stack stopped', async () => {
  const volumes = ['data:/data', 'cache:/cache']
  await deploy('mixed', nfs(), { web: user(on(1), volumes) })
  await deploy('mixed', nfs(), { web: user({}, volumes) })
  await runToSuccess(demo, relocate('mixed'))
  expect((await readVolume('mixed_cache'))?.on).toMatchObject([{ hostname: 'demo-node1' }])
  await runToSuccess(demo, { kind: 'stack.stop', stack: 'mixed' })
  await runToSuccess(demo, relocate('mixed', OLD))
  await expectRunning('mixed', 0)
  await runToSuccess(demo, { kind: 'stack.start', stack: 'mixed' })
})

test('keeps a CIFS password and its variable, and records it nowhere', async () => {
  const options = { type: 'cifs', device: '//old.test/team', o: 'addr=old.test,username=a,password=${PW}' }
  await deploy('cifs', options, both, { PW: 'open,,sesame' })
  const volumes = [
    { name: 'cifs_data', location: '//new.test/team', mountOptions: 'addr=old.test,username=a,password=…' },
  ]
  expect(JSON.stringify(await demo.preview({ kind: 'volume.relocate', volumes }))).not.toContain('sesame')
  await runToSuccess(demo, { kind: 'volume.relocate', volumes })
  const saved = await planSavedFile(demo, 'cifs')
  expect([saved.findings, serviceVerbs(saved)]).toEqual([[], ['leave', 'leave']])
  const changed = volumes.map((each) => ({ ...each, mountOptions: 'username=a,password=new-sesame' }))
  await runToSuccess(demo, { kind: 'volume.relocate', volumes: changed })
  expect(demo.hasRecorded('sesame')).toBe(false)
})

test('leaves a variable in the file alone, and says so', async () => {
  await deploy('variable', nfs('${NAS}'), both, { NAS: 'old.test' })
  expect((await runToSuccess(demo, relocate('variable'))).detail).toContain('the variable NAS')
})

test('does not update a job, which would run it again', async () => {
  await deploy('job', nfs(), {
    web: user({ restart_policy: { condition: 'none' }, labels: { [RUN_ONCE_LABEL]: 'true' } }),
  })
  await expectRunning('job', 0)
  await runToSuccess(demo, relocate('job'))
  expect((await readVolume('job_data'))?.services).toMatchObject([{ options: nfs() }])
  expect((await planSavedFile(demo, 'job')).dataRisks).toBeUndefined()
})

test('does not finish only part of a change', async () => {
  const labels = { [STOPPED_LABEL]: '1', [RELOCATING_LABEL]: '[{"name":"part_cache"}]' }
  await deploy('part', nfs(), { web: user({ replicas: 0, labels }, ['data:/data', 'cache:/cache']) })
  await expectRefusal(relocate('part'), /also affects part_cache/, 'input.invalid')
})
