import { expect, it } from 'vitest'
import type { StackSource } from '../../../shared/model/stack.ts'
import { checkApart, loadApart } from './loadApart.ts'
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
  const [loaded, check] = await Promise.all([loadApart(source, signal), checkApart(source, signal)])
  const here = loadStack(source)
  expect(here.file?.services).toHaveLength(400)
  expect(loaded).toEqual(structuredClone(here))
  expect(check).toEqual(here.check)
})

it('skips a request that is aborted while queued', async () => {
  const stop = new AbortController()
  const first = checkApart(source, stop.signal)
  const second = checkApart(source, stop.signal)
  stop.abort(new Error('typed on'))
  await expect(second).rejects.toThrow('typed on')
  await expect(first).resolves.toMatchObject({ problems: [] })
})
