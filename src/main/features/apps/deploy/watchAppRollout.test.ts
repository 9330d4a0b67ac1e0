// Covers new versions that fail to start because of a wrong port or a failing health check.
import { afterEach, expect, it, vi } from 'vitest'
import { toAppRecordLabel } from '#shared/apps/appStateLabels.ts'
import type { StepTools } from '#core/actions/acceptedAction.ts'
import { toolsWith } from '#testing/actions/actionDepsFixture.ts'
import { fakeHost } from '#testing/docker/fakeHost.ts'
import { fakeEngine, type FakeEngine } from '#testing/engine/fakeEngine.ts'
import { emptyClusterState } from '#core/state/clusterState.ts'
import { runCanary } from '../canary/canary.ts'
import { watchAppRollout } from './watchAppRollout.ts'
import { runToEnd } from '#core/actions/steps.ts'

let fake: FakeEngine | undefined
afterEach(async () => {
  vi.useRealTimers()
  await fake?.close()
})

const at = '2026-12-01T10:00:00.000Z'
const version = { image: 'shop@sha256:2', commit: 'b09e3d4a7f15', at, subject: '', by: '' }
const source = { url: 'https://git.example/shop', ref: '', path: '' }
const live = {
  Name: 'shop',
  Labels: {
    'traefik.enable': 'true',
    ...toAppRecordLabel({ source, type: 'nodejs', port: 8080, versions: [] }),
  },
  TaskTemplate: { ContainerSpec: { Image: 'shop@sha256:1' } },
  Mode: { Replicated: { Replicas: 1 } },
}
/** A task that has started but is not healthy, because nothing listens on the checked port. */
const task = {
  ID: 't1',
  ServiceID: 'next',
  Slot: 1,
  NodeID: 'n1',
  DesiredState: 'running',
  CreatedAt: at,
  Spec: { ContainerSpec: { Image: version.image } },
  Status: { Timestamp: at, State: 'starting', ContainerStatus: { ContainerID: 'c1' } },
}
/** The /proc/net/tcp line for a listener on 0.0.0.0:80. */
const listening = '  0: 00000000:0050 00000000:0000 0A 00000000:00000000 00:00000000 00000000 0 0 1'

/** Advances the fake timers until the condition holds. */
async function until(condition: () => boolean): Promise<void> {
  while (!condition()) {
    await vi.advanceTimersByTimeAsync(250)
    // The fake engine responds over a real socket, so let I/O run.
    await new Promise(setImmediate)
  }
}

it('removes a canary that listens on the wrong port and reports both ports', async () => {
  let created: unknown = null
  const server = await fakeEngine(({ method, path, body }) => {
    if (path === '/services/shop') return { body: { ID: 'live', Version: { Index: 1 }, Spec: live } }
    if (path === '/services/create') {
      created = body
      return { body: { ID: 'next' } }
    }
    if (path === '/services/next' && method === 'DELETE') return { body: {} }
    if (path === '/services/next') return { body: { ID: 'next', Version: { Index: 1 }, Spec: created } }
    if (path === '/tasks') return { body: [task] }
    return path === '/containers/c1/json' ? { body: { State: { Pid: 7 } } } : undefined
  })
  fake = server
  const stepTools: StepTools = {
    engine: async () => server.engine,
    state: () => emptyClusterState({ state: 'idle' }),
  }
  const host = fakeHost({ engine: server.engine, run: () => ({ stdout: listening }) })
  const options = {
    app: 'shop',
    version,
    buildSpec: () => live,
    registryAuth: undefined,
    check: { port: 8080, healthCheck: undefined },
  }
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'Date'] })
  const steps = runCanary(
    stepTools,
    toolsWith({ nodeHost: async () => host }),
    options,
    new AbortController().signal,
  )
  const finished = new AbortController()
  const starting = (async () => {
    let next = await steps.next()
    while (next.done !== true) next = await steps.next()
    return next.value
  })().finally(() => finished.abort())
  await until(() => finished.signal.aborted)
  expect(await starting).toMatchObject({
    state: 'failed',
    finding: { actualPort: 80 },
    error: {
      message: 'Nothing is listening on port 8080. The container is listening on 80.',
      hint: 'Set the app’s port to 80.',
    },
  })
  expect(server.requests.at(-1)).toMatchObject({ method: 'DELETE', path: '/services/next' })
})

it.each([
  ['task: non-zero exit (137): dockerexec: unhealthy container', 'is failing its health check: GET /healthz'],
  ['task: non-zero exit (1)', 'exits with code 1'],
])('explains a rollout that paused after "%s"', async (Err, message) => {
  const service = { ID: 'next', Version: { Index: 1 }, Spec: live, UpdateStatus: { State: 'paused' } }
  const tasks = [{ ...task, Status: { Timestamp: at, State: 'failed', Err } }]
  const { engine } = (fake = await fakeEngine(({ path }) => ({ body: path === '/tasks' ? tasks : service })))
  const check = { port: 80, healthCheck: '/healthz' }
  const updates = watchAppRollout(
    { service: { id: 'next', name: 'shop' }, image: version.image, check, isNew: false },
    { engine: async () => engine, state: () => emptyClusterState({ state: 'idle' }) },
    toolsWith({}),
    new AbortController().signal,
  )
  expect(await runToEnd(updates)).toMatchObject({ error: { message: expect.stringContaining(message) } })
})

it('reports a failing health check during startup after the second failure', async () => {
  const failed = { ExitCode: 1, Output: '404' }
  let log = [failed]
  const server = await fakeEngine(({ path }) => {
    if (path === '/services/next') return { body: { ID: 'next', Version: { Index: 1 }, Spec: live } }
    if (path === '/tasks') return { body: [task] }
    return path === '/containers/c1/json'
      ? { body: { State: { Pid: 7, Health: { Status: 'starting', Log: log } } } }
      : undefined
  })
  fake = server
  const host = fakeHost({ engine: server.engine, run: () => ({ stdout: listening }) })
  const controller = new AbortController()
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'Date'] })
  const updates = watchAppRollout(
    {
      service: { id: 'next', name: 'shop' },
      image: version.image,
      check: { port: 80, healthCheck: '/healthz' },
      isNew: true,
    },
    { engine: async () => server.engine, state: () => emptyClusterState({ state: 'idle' }) },
    toolsWith({ nodeHost: async () => host }),
    controller.signal,
  )
  let detail = ''
  const following = (async () => {
    for await (const progress of updates) ({ detail } = progress)
  })()
  const inspectCount = () => server.requests.filter(({ path }) => path === '/containers/c1/json').length
  await until(() => inspectCount() > 3)
  expect(detail).toBe('0 of 1 running')
  log = [failed, failed]
  await until(() => detail !== '0 of 1 running')
  expect(detail).toBe('0 of 1 running. GET /healthz on port 80 has not succeeded yet')
  controller.abort()
  await following
})
