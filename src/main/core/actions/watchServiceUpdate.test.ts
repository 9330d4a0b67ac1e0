import { expect, onTestFinished, test } from 'vitest'
import { fakeEngine } from '../../../testing/engine/fakeEngine.ts'
import { watchServiceUpdate } from './watchServiceUpdate.ts'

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
