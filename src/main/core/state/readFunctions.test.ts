// Tests the requests and error handling of the read functions, against a fake engine over a real socket.
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { readPastEvents } from './read/events.ts'
import { bodiesByPath, errorResponse, fakeEngine, type FakeEngine } from '#testing/engine/fakeEngine.ts'
import { getNode, listNodes } from './read/nodes.ts'
import events from '#testing/data/engine/events.json' with { type: 'json' }
import nodes from '#testing/data/engine/nodes.json' with { type: 'json' }
import services from '#testing/data/engine/services.json' with { type: 'json' }
import tasks from '#testing/data/engine/tasks.json' with { type: 'json' }
import { normalizeService } from './records/serviceRecord.ts'
import { getService } from './read/services.ts'
import { getStack } from './stacks.ts'
import { listServiceTasks } from './read/tasks.ts'
import { listTasksOf } from './read/tasksByService.ts'

const { signal } = new AbortController()
const [firstNode] = nodes
const web = services.find((each) => each.Spec.Name === 'read_web')
let fake: FakeEngine

beforeEach(async () => {
  fake = await fakeEngine(
    bodiesByPath({
      '/nodes': nodes,
      '/services': services,
      '/services/read_web': web,
      '/networks': [],
      '/tasks': tasks,
      '/info': { SystemTime: '2026-01-31T10:00:00.5Z' },
      '/events': Buffer.from(events.map((each) => JSON.stringify(each)).join('\n')),
    }),
  )
})
afterEach(() => fake.close())

describe('reading one object', () => {
  it('finds a service by name', async () => {
    expect(await getService(fake.engine, 'read_web', signal)).toMatchObject({ id: web?.ID, desired: 3 })
  })

  it('names the object that does not exist', async () => {
    await expect(getService(fake.engine, 'nope', signal)).rejects.toMatchObject({
      code: 'engine.notFound',
      message: 'There is no service nope.',
    })
    await expect(getNode(fake.engine, 'node9', signal)).rejects.toMatchObject({
      message: 'There is no node node9.',
    })
    expect(() => getStack('nope', [], [])).toThrow('There is no stack nope.')
    await expect(listServiceTasks(fake.engine, 'nope', signal)).rejects.toMatchObject({
      code: 'engine.notFound',
    })
  })

  it('does not accept a very short id prefix, although Docker does', async () => {
    fake.stub(`/nodes/${firstNode?.ID.slice(0, 2)}`, { body: firstNode })
    await expect(getNode(fake.engine, firstNode?.ID.slice(0, 2) ?? '', signal)).rejects.toMatchObject({
      code: 'engine.notFound',
    })
    fake.stub(`/nodes/${firstNode?.ID.slice(0, 12)}`, { body: firstNode })
    expect(await getNode(fake.engine, firstNode?.ID.slice(0, 12) ?? '', signal)).toMatchObject({
      hostname: 'node1',
    })
  })

  it('rejects an ambiguous name', async () => {
    fake.stub('/nodes/twin', errorResponse(400, 'node twin is ambiguous (2 matches found)'))
    await expect(getNode(fake.engine, 'twin', signal)).rejects.toMatchObject({
      code: 'input.invalid',
      message: 'More than one object matches node twin.',
    })
  })

  it('escapes the name in the URL', async () => {
    await expect(getService(fake.engine, 'a/../b c', signal)).rejects.toMatchObject({
      code: 'engine.notFound',
    })
    expect(fake.urls().at(-1)).toBe('/services/a%2F..%2Fb%20c')
  })
})

describe('Docker errors', () => {
  it.each([
    [
      503,
      "This node is not a swarm manager. Worker nodes can't be used to view or modify cluster state. Please run this command on a manager node or promote the current node to a manager.",
      'swarm.notManager',
    ],
    [
      503,
      'This node is not a swarm manager. Use "docker swarm init" or "docker swarm join" to connect this node to swarm and try again.',
      'swarm.none',
    ],
    [
      503,
      'Swarm is encrypted and needs to be unlocked before it can be used. Please use "docker swarm unlock" to unlock it.',
      'swarm.locked',
    ],
    [500, 'rpc error: code = Unknown desc = The swarm does not have a leader.', 'swarm.noQuorum'],
    [500, 'disk on fire', 'engine.failed'],
  ])('%i %s is %s', async (status, message, code) => {
    fake.stub('/nodes', errorResponse(status, message))
    await expect(listNodes(fake.engine, signal)).rejects.toMatchObject({ code })
  })

  it('an invalid response is engine.failed', async () => {
    fake.stub('/nodes', { body: [{ nonsense: true }] })
    await expect(listNodes(fake.engine, signal)).rejects.toMatchObject({ code: 'engine.failed' })
  })

  it('a missing socket is docker.notRunning', async () => {
    await fake.close()
    await expect(listNodes(fake.engine, signal)).rejects.toMatchObject({ code: 'docker.notRunning' })
    fake = await fakeEngine()
  })
})

describe('an aborted request', () => {
  it('is canceled', async () => {
    await expect(listNodes(fake.engine, AbortSignal.abort())).rejects.toMatchObject({ code: 'cancelled' })
  })
})

describe('tasks of several services', () => {
  it('are read even if a removed service makes Docker reject the filter', async () => {
    fake.stub('/tasks', errorResponse(404, 'service x not found'))
    const requested = services.map(normalizeService)
    expect((await listTasksOf(fake.engine, requested, new Map(), signal)).size).toBe(services.length)
    expect(fake.urls().filter((each) => each.startsWith('/tasks')).length).toBeGreaterThan(2)
  })
})

describe('past events', () => {
  it('are sorted oldest first, with the time from which the list is complete', async () => {
    const { events, since } = await readPastEvents(fake.engine, signal)
    expect(events.map((each) => each.at)).toEqual(events.map((each) => each.at).sort())
    expect(since).toBe(events[0]?.at)
    // `until` uses the manager's clock, not the local clock.
    expect(fake.urls()).toContain('/events?since=1&until=1769853600.500')
  })
})
