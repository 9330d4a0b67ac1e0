import { expect, onTestFinished, test } from 'vitest'
import { fakeEngine } from '#testing/engine/fakeEngine.ts'
import { trackRequestedSpec } from './requestedSpec.ts'
import { followUnchanged, watchServiceUpdate } from './watchServiceUpdate.ts'
import { noHistory } from '../state/read/services.ts'

test('ignores an outdated spec from a new leader, but reports a newer one as a concurrent change', async () => {
  let service = {}
  const fake = await fakeEngine(({ path }) => ({ body: path === '/tasks' ? [] : service }))
  onTestFinished(() => fake.close())
  const poller = watchServiceUpdate('web', false)
  const poll = async (Index: number, Image: string) => {
    const Spec = {
      Name: 'web',
      Mode: { Replicated: { Replicas: 1 } },
      TaskTemplate: { ContainerSpec: { Image } },
    }
    service = { ID: 'web', Version: { Index }, Spec }
    return (await poller.poll(fake.engine, new Map(), new AbortController().signal)).state
  }

  expect(await poll(20, 'web:2')).toBe('running')
  expect(await poll(10, 'web:1')).toBe('running')
  expect(await poll(21, 'web:2')).toBe('running')
  expect(await poll(30, 'web:1')).toBe('superseded')
})

const stoppedService = (Index: number, State: string, Mode: object = { Replicated: { Replicas: 0 } }) => ({
  ID: 'web',
  Version: { Index },
  Spec: { Name: 'web', Mode, TaskTemplate: {} },
  UpdateStatus: { State },
})

test('does not take the result of the previous update from an outdated first poll', async () => {
  let service = stoppedService(10, 'completed')
  const fake = await fakeEngine(({ path }) => ({ body: path === '/tasks' ? [] : service }))
  onTestFinished(() => fake.close())
  const poller = watchServiceUpdate('web', false, { replacedVersion: 10 })
  const poll = async () => (await poller.poll(fake.engine, new Map(), new AbortController().signal)).state

  expect(await poll()).toBe('running')
  service = stoppedService(11, 'completed')
  expect(await poll()).toBe('converged')
})

test('compares the first current poll with the request, and lets a second watcher accept the other change', async () => {
  let service = stoppedService(10, 'completed')
  const fake = await fakeEngine(({ path }) => ({ body: path === '/tasks' ? [] : service }))
  onTestFinished(() => fake.close())
  const requested = trackRequestedSpec({ ...service.Spec, Labels: { a: '1' } }, service.Spec, 10)
  const engine = { ...fake.engine, requestedSpecs: new Map([['web', requested]]) }
  const poll = async () =>
    (await watchServiceUpdate('web', false).poll(engine, new Map(), new AbortController().signal)).state

  expect(await poll()).toBe('running')
  service = stoppedService(12, 'completed')
  expect([await poll(), await poll()]).toEqual(['superseded', 'converged'])
})

test.for([
  ['a user', stoppedService(1, 'completed'), false, { kind: 'serviceConverges', rollback: false }],
  ['an earlier rollback', stoppedService(1, 'rollback_completed'), false, { rollback: true }],
  ['a job', stoppedService(1, '', { ReplicatedJob: {} }), false, { kind: 'nothing' }],
  ['a rule', stoppedService(1, 'paused'), true, { kind: 'nothing' }],
  ['a rule during an update', stoppedService(1, 'updating'), true, { kind: 'serviceConverges' }],
] as const)('decides how to verify an unchanged service for %s', ([, service, isUnattended, plan]) => {
  expect(followUnchanged(service, 'No changes', isUnattended)).toMatchObject(plan)
})

test.for([true, false])(
  'quotes the task that caused a rollback only on request (%s)',
  async (withEvidence) => {
    const service = {
      ...stoppedService(1, ''),
      UpdateStatus: { State: 'rollback_completed', Message: 'rollback completed' },
    }
    const Status = { State: 'failed', Err: 'task: non-zero exit (1)', ContainerStatus: { ContainerID: 'c' } }
    const fake = await fakeEngine(({ path, url }) => {
      if (path === '/tasks/new/logs') return { body: Buffer.from('2001-01-01T00:00:00.000000000Z no key\n') }
      if (path !== '/tasks') return { body: service }
      return { body: url.includes('up-to-date') ? [] : [{ ID: 'new', ServiceID: 'web', Spec: {}, Status }] }
    })
    onTestFinished(() => fake.close())
    const poller = watchServiceUpdate('web', false, { withEvidence })
    const { state, detail, evidence } = await poller.poll(
      fake.engine,
      new Map(),
      new AbortController().signal,
    )

    expect([state, evidence]).toEqual(['rolledBack', withEvidence ? 'web | no key' : undefined])
    expect(detail).not.toContain('no key')
  },
)

test.for([
  [true, true, 'failed'],
  [true, false, 'converged'],
  [false, true, 'converged'],
] as const)(
  'interrupted: %s, container not healthy yet: %s, so the update has %s',
  async ([isCut, isStarting, state]) => {
    const task = { ID: 't', ServiceID: 'web', Slot: 1, DesiredState: 'running', Status: { State: 'running' } }
    const service = stoppedService(1, 'completed', { Replicated: { Replicas: 1 } })
    const fake = await fakeEngine(({ path }) => ({ body: path === '/tasks' ? [task] : service }))
    onTestFinished(() => fake.close())
    const poller = watchServiceUpdate('web', false)
    if (isCut) poller.resume()
    const history = { ...noHistory, isStarting: async () => isStarting }
    expect((await poller.poll(fake.engine, new Map(), new AbortController().signal, history)).state).toBe(
      state,
    )
  },
)
