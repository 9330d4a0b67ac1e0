import { hostname } from 'node:os'
import { expect, onTestFinished, test } from 'vitest'
import { fakeEngine } from '#testing/engine/fakeEngine.ts'
import { DockerApiError } from '../../../demo/dockerApiError.ts'
import { FakeNode } from '#testing/backups/fakeNode.ts'
import {
  cleanUpScratch,
  pauseContainer,
  removeScratch,
  scratchLabel,
  scratchLabels,
  uninterruptibleLabel,
  pausedLabel,
} from './scratchContainers.ts'

test('the cleanup removes a container that was left during an outage, but not one that is in use', async () => {
  const containers = ['left', 'busy'].map((name) => ({
    Id: `${name}-id`,
    Names: [`/${name}`],
    Created: Date.now() / 1000,
    State: 'running',
    Labels: scratchLabels(),
  }))
  const fake = await fakeEngine(({ method }) => (method === 'GET' ? { body: containers } : { status: 204 }))
  onTestFinished(() => fake.close())

  await removeScratch({ engine: () => Promise.reject(new Error('unreachable')) }, 'left')
  await cleanUpScratch(fake.engine, new AbortController().signal)

  const removed = fake.requests.filter(({ method }) => method === 'DELETE').map(({ path }) => path)
  expect(removed).toEqual([expect.stringContaining('/containers/left-id')])
})

const { signal } = new AbortController()
const crashed = { [scratchLabel]: `${hostname()} ${process.pid} earlier-instance` }

test.each([
  ['a crashed process', crashed, ['running']],
  [
    'a swap that a crashed process started',
    { ...crashed, [uninterruptibleLabel]: '' },
    ['paused', 'running'],
  ],
  ['another computer', { [scratchLabel]: `other-computer ${2 ** 30} a` }, ['paused', 'running']],
])('the cleanup ends a pause only if its helper is abandoned: %s', async (_, labels, states) => {
  const node = new FakeNode()
  node.addContainer('web', {}, 'paused')
  node.addContainer('helper', { Labels: { ...scratchLabels(), [pausedLabel]: 'web', ...labels } })
  await cleanUpScratch(node.engine, signal)
  expect([...node.containers.values()].map(({ state }) => state)).toEqual(states)
})

test.each([
  ['Container web is already paused', 'done'],
  ['cannot pause container web: cgroup freezer is not available', 'failed'],
])('a pause that ends with “%s” is %s', async (message, result) => {
  const node = new FakeNode()
  node.intercept = () => {
    throw new DockerApiError(409, message)
  }
  expect(
    await pauseContainer(node.engine, 'web', signal).then(
      () => 'done',
      () => 'failed',
    ),
  ).toBe(result)
})

test('the cleanup continues if Docker is already removing a helper', async () => {
  const node = new FakeNode()
  for (const name of ['removing', 'other']) node.addContainer(name, { Labels: crashed })
  node.intercept = ({ line }) => {
    if (line === 'DELETE /containers/removing')
      throw new DockerApiError(409, 'removal of container removing is already in progress')
  }
  await cleanUpScratch(node.engine, signal)
  expect([...node.containers.keys()]).toEqual(['removing'])
})
