import { beforeEach, expect, it, vi } from 'vitest'
import { STACK_LABEL } from '#shared/util/dockerLabels.ts'
import { fakeHost } from '#testing/docker/fakeHost.ts'
import { MemorySwarm, specOf } from '#testing/engine/memorySwarm.ts'
import { stub } from '#testing/stub.ts'
import { runSteps, runToEnd } from '#core/actions/steps.ts'
import * as compose from '../findCompose.ts'
import * as comparison from './compareWithStack.ts'
import * as inspection from './inspectProject.ts'
import { prepareConversion } from './prepareConversion.ts'
import * as relay from './relayImage.ts'

const { signal } = new AbortController()
const services = [
  { key: 'web', name: 'shop_web', spec: specOf('shop_web') },
  {
    key: 'db',
    name: 'shop_db',
    spec: specOf('shop_db', { image: 'postgres:16', constraints: ['node.hostname==node1'] }),
  },
]
let swarm: MemorySwarm
beforeEach(() => {
  swarm = new MemorySwarm()
  setContainers({})
  vi.spyOn(comparison, 'compareWithStack').mockResolvedValue([])
})

function setContainers(fields: object) {
  const containers = services.map(({ key }) => ({
    id: key,
    service: key,
    mounts: [],
    labels: {},
    ports: [],
    isStopped: false,
    ...fields,
  }))
  vi.spyOn(inspection, 'inspectProject').mockResolvedValue(
    stub({ name: 'shop', folder: '/opt/shop', files: [], envFiles: [], containers }),
  )
}

async function prepare(composeExitCode = 0) {
  const host = fakeHost({ engine: swarm.engine, run: () => ({ code: composeExitCode }) })
  vi.spyOn(compose, 'findCompose').mockResolvedValue(
    stub({ shell: await host.shell(signal), command: 'docker compose', version: '2.40' }),
  )
  const clusters = {
    get: () => ({ feed: { synced: async () => swarm.state() } }),
    connection: () => ({ endpoint: { kind: 'local', socket: '/unused' } }),
  }
  const source = { files: [], compose: [], env: { KEY: 'Marker-77' } }
  const conversion = await prepareConversion(stub({ clusters, nodeConnections: { host: async () => host } }))(
    stub({ stack: 'shop', source }),
    { nodeId: swarm.node1.id, name: 'shop' },
    signal,
  )
  const check = async (...findings: object[]) =>
    (await conversion.check(stub({ services, source, networks: [], plan: { findings } }), signal)).filter(
      ({ severity }) => severity !== 'note',
    )
  return { conversion, check, host }
}

it('refuses to convert into a running stack, which the way back would remove', async () => {
  swarm.add('wiki_web', { spec: { Labels: { [STACK_LABEL]: 'wiki' } } })
  expect(await (await prepare()).check()).toEqual([])
  swarm.add('shop_web', { spec: { Labels: { [STACK_LABEL]: 'shop' } } })
  await expect(prepare()).rejects.toMatchObject({ code: 'object.name' })
})

it.each([{ id: 'recreated' }, { isStopped: true }])('refuses a plan after the change %j', async (fields) => {
  const { check } = await prepare()
  setContainers(fields)
  await expect(check()).rejects.toMatchObject({ code: 'engine.conflict', details: { planChanged: true } })
})

it('warns if Compose could not start the project again', async () => {
  expect(await (await prepare(1)).check()).toMatchObject([{ code: 'plan.projectNoRestart' }])
})

it.each([
  ['plan.noNodeFits', 'shop_db', ['error']],
  ['plan.imageUnresolved', 'shop_web', ['warning']],
  ['plan.imageUnresolved', 'shop_db', []],
  ['plan.networkScope', 'proxy', []],
  ['plan.nameTaken', 'shop_db', ['warning']],
])('reports the warning %s about %s as %j', async (code, item, expected) => {
  const differences = [
    { code: 'plan.projectNetwork', item: 'proxy' },
    { code: 'plan.projectData', item: 'shop_db' },
  ]
  vi.spyOn(comparison, 'compareWithStack').mockResolvedValue(stub(differences))
  expect(await (await prepare()).check({ code, item, severity: 'warning' })).toEqual([
    ...expected.map((severity) => ({ code, item, severity })),
    ...differences,
  ])
})

it('records the responses first, and takes the project down without its volumes', async () => {
  const { conversion, host } = await prepare()
  const { steps, mayBeDown } = conversion.start(stub({ services }), async () => null)
  const [, record, down] = steps
  expect(mayBeDown()).toBe(false)
  await runToEnd(record!.run(swarm.steps, signal))
  expect(mayBeDown()).toBe(true)
  await swarm.settle(runToEnd(down!.run(swarm.steps, signal)))
  expect(host.ran.at(-1)?.script).toMatch(/down --remove-orphans 2>&1$/)
})

it('stops nothing if the relay’s image cannot be pulled', async () => {
  vi.spyOn(relay, 'pullRelayImage').mockRejectedValue(new Error('No registry'))
  const { conversion, host } = await prepare()
  const { steps } = conversion.start(stub({ services }), async () => null)
  const updates = runSteps(steps, { done: () => '', describeState: () => '' }, swarm.steps, signal)
  await expect(swarm.settle(runToEnd(updates))).rejects.toThrow('A step failed')
  expect(host.ran.filter(({ script }) => script.includes(' down '))).toEqual([])
})

it('saves the images for the way back, but no values', async () => {
  const undo = (await prepare()).conversion.toUndo(stub({ services, plan: { id: 'plan' } }))
  expect(undo).toMatchObject({
    planId: 'plan',
    variables: ['KEY'],
    services: [{ databaseImage: 'web:1' }, { databaseImage: 'postgres:16' }],
  })
  expect(JSON.stringify(undo)).not.toMatch(/Marker/)
})
