import { expect, it } from 'vitest'
import type { StackSource } from '../../../shared/model/swarm/stack.ts'
import { checkInWorker, loadInWorker } from './loadInWorker.ts'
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
