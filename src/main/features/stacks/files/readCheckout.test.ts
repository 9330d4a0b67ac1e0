import { existsSync, utimesSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { TestRepository } from '#testing/stacks/repositoryFixture.ts'
import { readCheckout } from './readCheckout.ts'

test.each(['clean', 'process'])('does not run a folder’s own %s filter', async (kind) => {
  const repository = new TestRepository()
  onTestFinished(() => repository.remove())
  const commit = repository.commit('Start', { '.gitattributes': 'page filter=a=b', page: 'one' })
  const [page, marker] = [join(repository.url, 'page'), join(repository.url, '.git', 'ran')]
  repository.git('config', `filter.a=b.${kind}`, `touch ${marker}`)
  repository.git('config', 'filter.a=b.required', 'true')
  const read = () => readCheckout(repository.url, new AbortController().signal)
  utimesSync(page, 1, 1)
  expect(await read()).toEqual({ commit, firstCommit: commit, subject: 'Start' })
  writeFileSync(page, 'two')
  expect(await read()).toMatchObject({ commit, isDirty: true })
  expect(existsSync(marker)).toBe(false)
})

test('finds an edit in a submodule without running its filter', async () => {
  const repository = new TestRepository()
  onTestFinished(() => repository.remove())
  const theme = new TestRepository(join(repository.url, 'theme'))
  theme.commit('Start', { '.gitattributes': 'page filter=a', page: 'one' })
  repository.commit('Start', { readme: 'one' })
  const [page, marker] = [join(theme.url, 'page'), join(theme.url, '.git', 'ran')]
  theme.git('config', 'filter.a.clean', `touch ${marker}`)
  const read = () => readCheckout(repository.url, new AbortController().signal)
  utimesSync(page, 1, 1)
  expect(await read()).toEqual(expect.not.objectContaining({ isDirty: true }))
  writeFileSync(page, 'two')
  expect(await read()).toMatchObject({ isDirty: true })
  expect(existsSync(marker)).toBe(false)
})
