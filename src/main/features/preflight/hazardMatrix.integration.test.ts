// The guards that every service has, however it was deployed. Each cell causes the hazard, and then its harmless twin.
// everyService.lab.ts and standaloneDatabase.lab.ts check the data on a real swarm.
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { stub } from '#testing/stub.ts'
import type { Access } from '#shared/access/access.ts'
import { textOf, withPath } from '#shared/util/json.ts'
import { rawSpec, type RawService } from '#core/state/read/rawService.ts'
import { updateServiceSpec } from '../services/index.ts'
import { engineAt } from '#testing/engine/fakeEngine.ts'
import { sleep, startFastClock } from '#testing/fastClock.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { sendRequest, startTestHost } from '#testing/server/webHostFixture.ts'
import {
  createDeployMethods,
  METHODS,
  type DeployMethod,
  type MethodName,
  type Workload,
} from '#testing/stacks/deployMethods.ts'
import {
  findDemoService,
  removeStackKeepingVolumes,
  renameNode,
  startHazardSwarm,
  writeTaskFile,
  type HazardSwarm,
} from '#testing/stacks/hazardSwarm.ts'
import { clientOf, runToSuccess } from '#testing/storage/volumeMigrationFixture.ts'

beforeAll(startFastClock)
vi.setConfig({ testTimeout: 60_000 })

type Outcome = 'prevented' | 'refused' | 'happened'
interface Cell {
  readonly swarm: HazardSwarm
  readonly method: DeployMethod
  readonly methods: Record<MethodName, DeployMethod>
  readonly column: MethodName
  readonly name: string
}
interface Row {
  readonly hazard: string
  /** The outcome, or why the hazard cannot occur. */
  readonly cells: Record<MethodName, Outcome | { readonly because: string }>
  readonly cause: (cell: Cell) => Promise<Outcome>
  readonly twin: (cell: Cell) => Promise<void>
}

const all = (outcome: Outcome) => ({
  project: outcome,
  stack: outcome,
  app: outcome,
  template: outcome,
  form: outcome,
  rule: outcome,
  script: outcome,
})
const web = { image: 'nginx:1.27' }
const withData = { ...web, volumes: ['data:/data'] }
const preventedIf = (isSafe: unknown): Outcome => (isSafe ? 'prevented' : 'happened')
const constraintsOf = (swarm: HazardSwarm, service: string) =>
  findDemoService(swarm, service).task.spec.Placement?.Constraints?.join() ?? ''
const mountsOf = (swarm: HazardSwarm, service: string) =>
  JSON.stringify(findDemoService(swarm, service).task.spec.ContainerSpec?.['Mounts'] ?? [])

/** A refusal must leave the task running. */
async function tryUpdate(swarm: HazardSwarm, service: string | null, update: () => Promise<unknown>) {
  const before = service && findDemoService(swarm, service).task.id
  const error = await update().then(
    () => null,
    (refusal: unknown) => refusal,
  )
  if (error === null) return 'happened'
  expect(error).toMatchObject({ code: 'data.atRisk' })
  expect(service && findDemoService(swarm, service).task.id).toBe(before)
  return 'refused'
}

async function writeAndUpdate({ swarm, method, name }: Cell, workload: Workload, file: string) {
  const service = await method.create(name, workload)
  writeTaskFile(swarm, service, file)
  return tryUpdate(swarm, service, () => method.update(name, workload))
}

/** The form, a rule and a script can each change an app's service. */
async function writeToApp(cell: Cell, file: string) {
  const host = await startTestHost(cell.swarm.app.handlers)
  onTestFinished(() => host.close())
  const restart = async (name: string) => {
    const { json } = await sendRequest(host, 'POST', `/api/swarm/services/${name}/restart`)
    if (json?.['success'] !== true) throw Object.assign(new Error('refused'), { code: json?.['code'] })
  }
  const update: DeployMethod['update'] = (...input) =>
    cell.column === 'script' ? restart(input[0]) : cell.method.update(...input)
  return writeAndUpdate({ ...cell, method: { ...cell.methods.app, update } }, web, file)
}

/** Removes the host name, as `docker stack deploy` would leave it, and returns the names before and after an update. */
async function updateBroker({ swarm, method, name }: Cell, volumes: readonly string[]) {
  const workload = { image: 'rabbitmq:4', volumes }
  const service = await method.create(name, workload)
  const apply = ({ Spec }: RawService) =>
    rawSpec.parse(withPath(Spec, ['TaskTemplate', 'ContainerSpec', 'Hostname'], undefined))
  await updateServiceSpec(engineAt(swarm.engine.socketPath), service, { apply }, new AbortController().signal)
  const readHostname = () => {
    const { spec, containerId } = findDemoService(swarm, service).task
    return textOf(spec.ContainerSpec?.['Hostname']) || containerId?.slice(0, 12)
  }
  await eventually(async () => {
    const [task] = await clientOf(swarm).services.tasks({ connectionId: swarm.connectionId, service })
    expect(task).toMatchObject({
      phase: 'running',
      containerId: expect.stringMatching(`^${readHostname()}`),
    })
  })
  await sleep(2000)
  const before = readHostname()
  await method.update(name, workload)
  const first = readHostname()
  await method.update(name, { ...workload, env: { SECOND: '1' } })
  return new Set([before, first, readHostname()])
}

async function removeAndDeploy({ swarm, method, name }: Cell, volumes: readonly string[]) {
  await method.create(name, withData)
  await removeStackKeepingVolumes(swarm, name)
  await sleep(2000)
  return tryUpdate(swarm, null, () => method.update(name, { ...web, volumes }))
}

/** Gives another node the hostname of the service's node during an update. Returns whether the service stayed by the node's ID. */
async function updateWithTwin({ swarm, method, column, name }: Cell, workload: Workload) {
  const service = await method.create(name, workload)
  const { nodeId } = findDemoService(swarm, service).task
  const nodes = [...swarm.engine.cluster.nodes.values()]
  const twin = nodes.findLast(({ ID }) => ID !== nodeId) ?? expect.fail()
  const original = twin.Description.Hostname
  await renameNode(swarm, twin.ID, nodes.find(({ ID }) => ID === nodeId)?.Description.Hostname ?? '')
  onTestFinished(() => renameNode(swarm, twin.ID, original))
  await method.update(name, workload)
  const { reasons } = await clientOf(swarm).cluster.health({ connectionId: swarm.connectionId })
  await sleep(15_000)
  // An edit or a restart gets a temporary pin, and only a deploy changes the lasting one.
  const {
    service: { Spec },
    task,
  } = findDemoService(swarm, service)
  const { Placement } = column === 'form' || column === 'rule' ? task.spec : Spec.TaskTemplate
  return (
    reasons.some(({ kind }) => kind === 'hostnameShared') &&
    Placement?.Constraints?.includes(`node.id==${nodeId}`) === true
  )
}

/** The demo takes a container's processes from its image's name, which for an app is the app's name. */
async function isPausedForBackup({ swarm, method, name: prefix }: Cell, program: string) {
  const name = `${prefix}-${program}-wiki`
  const { task } = findDemoService(
    swarm,
    await method.create(name, { ...withData, image: `example/${name}:1` }),
  )
  const place = { kind: 'folder', path: join(swarm.app.home, name) } as const
  mkdirSync(place.path)
  await clientOf(swarm).backups.saveDestination({ name, place, isNew: true })
  const pause = vi.spyOn(swarm.engine.cluster.pausedContainerIds, 'add')
  onTestFinished(() => pause.mockRestore())
  const sources = [{ kind: 'volume', volume: `${name}_data`, node: task.nodeId ?? '' } as const]
  await runToSuccess(swarm, { kind: 'backup.create', sources, destination: name })
  return pause.mock.calls.flat().includes(task.containerId ?? '')
}

async function canViewerRead({ swarm, method, name }: Cell, variable: string) {
  const value = 'north-west'
  const service = await method.create(name, { ...web, env: { [variable]: value } })
  const access = stub<Access>({ id: 'viewer', role: 'viewer', clusters: null, stacks: null })
  const viewer = clientOf({
    ...swarm,
    context: { ...swarm.context, caller: { ...swarm.context.caller, access } },
  })
  const spec = await viewer.services.inspect({ connectionId: swarm.connectionId, service })
  return JSON.stringify(spec).includes(value)
}

const noApp = { because: 'Its services are not apps. Like Compose, it keeps only the files in volumes.' }
const noStack = { because: 'A single service has no revision, and its user names each volume.' }
const rows: readonly Row[] = [
  {
    hazard: 'a new service leaves its data after a crash',
    cells: all('prevented'),
    cause: async ({ swarm, method, name }) =>
      preventedIf(/node\.hostname/.test(constraintsOf(swarm, await method.create(name, withData)))),
    twin: async ({ swarm, method, name }) =>
      expect(constraintsOf(swarm, await method.create(name, web))).not.toMatch(/node\.(hostname|id)/),
  },
  {
    hazard: 'an app wrote a database outside its mounts',
    cells: { ...all('refused'), project: noApp, stack: noApp, template: noApp },
    cause: (cell) => writeToApp(cell, '/app/db.sqlite3'),
    twin: async (cell) => expect(await writeToApp(cell, '/app/.cache/index.db')).toBe('happened'),
  },
  {
    hazard: 'a service wrote uploads into an anonymous volume',
    cells: all('refused'),
    cause: (cell) => writeAndUpdate(cell, { ...web, volumes: ['/uploads'] }, '/uploads/cat.jpg'),
    twin: async (cell) =>
      expect(
        await writeAndUpdate(cell, { ...web, volumes: ['/app/node_modules'] }, '/app/node_modules/data.db'),
      ).toBe('happened'),
  },
  {
    hazard: 'a new database has no named volume',
    cells: {
      ...all('refused'),
      project: 'prevented',
      app: { because: 'An app’s database always gets a volume.' },
    },
    cause: async ({ swarm, method, name }) => {
      const workload = { image: 'postgres:17' }
      const service = await method.create(name, workload)
      const outcome = await tryUpdate(swarm, service, () => method.update(name, workload))
      return outcome === 'refused' ? outcome : preventedIf(mountsOf(swarm, service).includes('"Source"'))
    },
    twin: async (cell) =>
      expect(await writeAndUpdate(cell, { image: 'redis:7', volumes: ['/data'] }, '/data/dump.rdb')).toBe(
        'happened',
      ),
  },
  {
    hazard: 'RabbitMQ has no hostname',
    cells: all('prevented'),
    cause: async (cell) => preventedIf((await updateBroker(cell, ['data:/var/lib/rabbitmq'])).size === 1),
    twin: async (cell) => expect((await updateBroker(cell, [])).size).toBeGreaterThan(1),
  },
  {
    hazard: 'a removed stack returns with another volume',
    cells: { ...all('refused'), app: noStack, form: noStack, rule: noStack },
    cause: (cell) => removeAndDeploy(cell, ['other:/data']),
    twin: async (cell) => expect(await removeAndDeploy(cell, ['data:/data', 'more:/more'])).toBe('happened'),
  },
  {
    hazard: 'two nodes have one hostname',
    cells: all('prevented'),
    cause: async (cell) => preventedIf(await updateWithTwin(cell, withData)),
    twin: async (cell) => expect(await updateWithTwin(cell, web)).toBe(false),
  },
  {
    hazard: 'an unrecognized database is copied while it runs',
    cells: all('prevented'),
    cause: async (cell) => preventedIf(await isPausedForBackup(cell, 'postgres')),
    twin: async (cell) => expect(await isPausedForBackup(cell, 'nginx')).toBe(false),
  },
  {
    hazard: 'a viewer reads a key',
    cells: all('prevented'),
    cause: async (cell) => preventedIf(!(await canViewerRead(cell, 'API_KEY'))),
    twin: async (cell) => expect(await canViewerRead(cell, 'REGION')).toBe(true),
  },
]

describe.each(rows.map((row) => [row.hazard, row] as const))('%s', (_, { cells, cause, twin }) => {
  let swarm: HazardSwarm
  beforeAll(async () => void (swarm = await startHazardSwarm(3, 50)))
  afterAll(() => swarm.close())

  it.each(METHODS)('%s', async (column) => {
    const expected = cells[column]
    if (typeof expected === 'object') return expect(expected.because).toMatch(/\w+ \w+/)
    const methods = createDeployMethods(swarm)
    const cell = { swarm, methods, column, method: methods[column] }
    expect(await cause({ ...cell, name: column })).toBe(expected)
    await twin({ ...cell, name: `${column}-twin` })
  })
})
