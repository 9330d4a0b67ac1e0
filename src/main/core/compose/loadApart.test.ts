// Large files are loaded in a thread: the answer is the same, and a broken signal is heard.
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

it('a large file is loaded apart as it is here, also twice at once', async () => {
  const { signal } = new AbortController()
  const [loaded, check] = await Promise.all([loadApart(source, signal), checkApart(source, signal)])
  const here = loadStack(source)
  expect(here.file?.services).toHaveLength(400)
  expect(loaded).toEqual(structuredClone(here))
  expect(check).toEqual(here.check)
})

it('what nobody waits for any more is not loaded', async () => {
  const stop = new AbortController()
  const first = checkApart(source, stop.signal)
  const second = checkApart(source, stop.signal)
  stop.abort(new Error('typed on'))
  await expect(second).rejects.toThrow('typed on')
  await expect(first).resolves.toMatchObject({ problems: [] })
})
