import { expect, it } from 'vitest'
import type { StackSource } from '#shared/model/swarm/stack.ts'
import { checkInWorker, createStackLoader, loadInWorker } from './loadInWorker.ts'
import { loadStack } from './loadStack.ts'

const service = (index: number): string =>
  `  web${index}:\n    image: nginx:\${TAG:-1}\n    secrets: [key]\n    environment: { A: 'b' }\n`
const source: StackSource = {
  files: [
    {
      path: 'a.yml',
      text: `services:\n${Array.from({ length: 400 }, (_, index) => service(index)).join('')}secrets:\n  key: { file: ./key }\n`,
      encoding: 'utf8',
    },
    { path: 'key', text: 'hush', encoding: 'utf8' },
  ],
  compose: ['a.yml'],
  env: {},
  profiles: [],
}

it('gives the same result as loading directly, including for concurrent requests', async () => {
  const { signal } = new AbortController()
  const [loaded, check] = await Promise.all([loadInWorker(source, signal), checkInWorker(source, signal)])
  const direct = loadStack(source)
  expect(direct.file?.services).toHaveLength(400)
  expect(loaded).toEqual(structuredClone(direct))
  expect(check).toEqual(direct.check)
})

it('skips a request that is aborted while queued', async () => {
  const stop = new AbortController()
  const first = checkInWorker(source, stop.signal)
  const second = checkInWorker(source, stop.signal)
  stop.abort(new Error('typed on'))
  await expect(second).rejects.toThrow('typed on')
  await expect(first).resolves.toMatchObject({ problems: [] })
})

it('a loader reuses a result only for equal files and variables', async () => {
  const [load, { signal }] = [createStackLoader(), new AbortController()]
  const first = await load(source, signal)
  expect(await load(structuredClone(source), signal)).toBe(first)
  expect((await load({ ...source, env: { TAG: '2' } }, signal)).file?.services[0]?.image).toBe('nginx:2')
})
