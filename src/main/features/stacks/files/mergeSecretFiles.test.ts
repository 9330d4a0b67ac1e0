import { expect, it } from 'vitest'
import { stackSource, type MergeChoices } from '#shared/model/swarm/stack.ts'
import { mergeSecretFiles } from './mergeSecretFiles.ts'

function toSource(value: string | null, { key = 'db', path = 'db.txt', commit = 'a' } = {}) {
  const text = `services:\n  web: { image: web }\nsecrets:\n  ${key}: { file: ./${path} }\n`
  return stackSource.parse({
    compose: ['compose.yml'],
    files: [{ path: 'compose.yml', text }, ...(value === null ? [] : [{ path, text: value }])],
    kept: value === null ? [path] : [],
    git: { url: 'shop', ref: '', path: '', commit },
  })
}

type Source = ReturnType<typeof toSource>

async function merge(base: Source | null, live: string, theirs: Source, choices?: MergeChoices) {
  const { source, conflicts } = await mergeSecretFiles(base, toSource(null), theirs, {
    stack: 'shop',
    choices,
    variables: {},
    signal: new AbortController().signal,
    mayDiffer: async (name, data) => name === 'shop_db' && atob(data) !== live,
  })
  return { value: source.files[1]?.text, kept: source.kept, conflicts }
}

it.each([
  ['was not edited', toSource('old'), 'old'],
  ['was edited to the same value', toSource('old'), 'new'],
  ['has the deployed value, and the deployed commit is gone', null, 'new'],
])('uses the repository’s file if it %s', async (_, base, live) => {
  expect(await merge(base, live, toSource('new'))).toEqual({ value: 'new', kept: [], conflicts: [] })
})

it.each([
  ['leaves the file unchanged', {}, 'db.txt'],
  ['moves the file', { path: 'keys/db' }, 'keys/db'],
  ['renames the secret', { key: 'password' }, 'db.txt'],
])('keeps an edit if the commit %s', async (_, change, path) => {
  const result = await merge(toSource('old'), 'edited', toSource('old', change))
  expect(result).toEqual({ value: undefined, kept: [path], conflicts: [] })
})

it.each([
  ['changes the file', toSource('old')],
  ['adds the file', toSource(null)],
  ['replaces the deployed commit', null],
])('reports a conflict without values if the commit %s', async (_, base) => {
  const conflict = { id: expect.any(String), file: 'db.txt', key: '', ours: '••••••', theirs: '••••••' }
  const result = await merge(base, 'edited', toSource('new'))
  expect(result).toEqual({ value: undefined, kept: ['db.txt'], conflicts: [conflict] })
})

it('applies a choice only to the commit that it was made for', async () => {
  const { conflicts } = await merge(toSource('old'), 'edited', toSource('new'))
  const choices = { [conflicts[0]?.id ?? '']: 'theirs' } as const
  const choose = (theirs: Source) => merge(toSource('old'), 'edited', theirs, choices)
  expect(await choose(toSource('new'))).toMatchObject({ value: 'new', kept: [] })
  expect(await choose(toSource('newer', { commit: 'b' }))).toMatchObject({ value: undefined })
})
