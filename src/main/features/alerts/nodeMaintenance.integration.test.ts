import { afterEach, beforeEach, expect, test } from 'vitest'
import { AppError } from '#shared/errors.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import {
  closeAlerts,
  cluster,
  openAlerts,
  setClusters,
  startWithChannel,
} from '#testing/alerts/alertsFixture.ts'
import { sampleManager, sampleNode, sampleService } from '#testing/state/samples.ts'

beforeEach(openAlerts)
afterEach(closeAlerts)

const withNode = (node: SwarmNode, services: Service[] = [], changes = {}) =>
  cluster('a', 'prod', { nodes: [sampleManager('m1', true, true), node], services }, changes)
const drained = sampleNode({ id: 'w1', state: 'down', availability: 'drain' })
const data = { written: ['pg'], localVolumes: ['pg'], hostPaths: [] }
const database = sampleService({
  name: 'db',
  data,
  running: 0,
  desired: 1,
  health: 'degraded',
  constraints: ['node.id==w1'],
})

test('a manager that is joining when Swarmdeck connects sends nothing, but three minutes without a quorum do', async () => {
  const { wait } = await startWithChannel()
  setClusters(withNode(sampleManager('m2', false)))
  expect(await wait(0.6)).toEqual([])
  setClusters(withNode(sampleManager('m2')))
  expect(await wait(3)).toEqual([])
  setClusters(withNode(sampleManager('m2'), [], { problem: new AppError('swarm.noQuorum', '').toData() }))
  expect(await wait(3)).toEqual(['[prod] prod has lost its quorum'])
})

test('a drained worker that is off sends one warning, which does not hasten other alerts', async () => {
  const { wait, channel } = await startWithChannel()
  setClusters(withNode(drained, [sampleService({ running: 1, desired: 2, health: 'degraded' })]))
  expect(await wait(4)).toEqual(['[prod] w1 is drained and down'])
  expect(channel.messages).toMatchObject([{ alerts: [{ severity: 'degraded' }] }])
})

test('the warning does not cover a service that starts to wait for the worker', async () => {
  const { wait } = await startWithChannel()
  setClusters(withNode(drained))
  await wait(2)
  setClusters(withNode(drained, [database]))
  expect(await wait(2)).toEqual(['[prod] db is running 0 of 1 replica'])
})

test.each<[string, string, SwarmNode, Service[]]>([
  ['critical', 'it is only paused', { ...drained, availability: 'pause' }, []],
  ['critical', 'it is a manager', { ...drained, manager: sampleManager('w1', false).manager }, []],
  ['critical', 'a service waits for its data', drained, [database]],
  [
    'critical',
    'a service left its data there',
    drained,
    [sampleService({ data, health: 'updating', withoutData: [{ task: 't', node: 'w1', empty: true }] })],
  ],
  [
    'critical',
    'a service can run nowhere else',
    drained,
    [
      sampleService({
        running: 0,
        reason: { plain: '', engine: null, unavailableNodes: ['w1'] },
      }),
    ],
  ],
  [
    'degraded',
    'a database restarts on another worker',
    drained,
    [{ ...database, health: 'updating', constraints: ['node.role==worker'] }],
  ],
])('a node that is off for maintenance is %s if %s', (severity, _, node, services) => {
  expect(withNode(node, services).health?.reasons.find(({ kind }) => kind === 'nodeDown')).toMatchObject({
    severity,
  })
})

test('a lost manager is sent in Overview’s words, and scripts still get every alert', async () => {
  const { wait, channel } = await startWithChannel()
  const down = (name: string, unavailableNodes: string[]) =>
    sampleService({
      name,
      stack: name,
      running: 0,
      desired: 1,
      reason: { plain: 'No node is suitable', engine: null, unavailableNodes },
    })
  const sendOutage = async (id: string, services: Service[]) => {
    const nodes = [
      sampleManager('m1'),
      sampleManager('m2'),
      { ...sampleManager(id, false), state: 'down' as const },
    ]
    // The first service fails after the node's alert has opened.
    setClusters(cluster('a', 'prod', { nodes, services: services.slice(1) }))
    await wait(1.1)
    setClusters(cluster('a', 'prod', { nodes, services }))
    await wait(0.4)
    return channel.messages.at(-1)
  }
  expect(await sendOutage('m3', [down('shop', ['m3']), down('notes', ['m3'])])).toMatchObject({
    text: '[prod] m3, a manager, is down\nshop and notes are down. One more manager failure would break the quorum.',
    total: 2,
    alerts: [{ ruleName: 'Node down' }, { ruleName: 'Service down' }],
  })
  expect((await sendOutage('m4', [down('wiki', ['m4']), down('blog', [])]))?.text).toContain(
    '- blog is running 0',
  )
})

test('a lost quorum has the same title if the node list shows it', async () => {
  const { wait } = await startWithChannel()
  setClusters(withNode(sampleManager('m2', false)))
  expect(await wait(2)).toEqual(['[prod] prod has lost its quorum, and 1 more'])
})

test('a node’s message names a manager’s changed address', async () => {
  const { wait, channel } = await startWithChannel()
  const goneAddress = { name: 'm1', old: '10.0.0.1', now: '10.0.0.9', commands: [] }
  const waiting = { ...database, reason: { plain: '', engine: null, unavailableNodes: ['w1'] } }
  setClusters(withNode({ ...drained, availability: 'active' }, [waiting], { goneAddress }))
  await wait(2)
  expect(channel.messages[0]?.text).toContain('The address of the manager m1 has changed')
})
