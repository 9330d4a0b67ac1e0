import { expect, test } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { listKeptImages } from './keptImages.ts'

test('fails if one stack’s history cannot be read, because its revisions could need any image', async () => {
  const error = new AppError('link.lost', 'The connection was lost.')
  const history = {
    sync: async (_: string, stack: string) => (stack === 'shop' ? Promise.reject(error) : undefined),
  }
  const list = (...stacks: string[]) =>
    listKeptImages(
      { history, revisions: { listAll: () => [] } },
      { connectionId: 'c1', swarmId: 's1' },
      stacks,
      new AbortController().signal,
    )
  await expect(list('blog', 'shop')).rejects.toBe(error)
  expect(await list('blog')).toEqual([])
})
