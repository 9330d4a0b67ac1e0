// Reads the mounted folders of a project in a real Git checkout.
import { symlinkSync } from 'node:fs'
import { join, parse } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { createProjectFolder, writeFiles, type Files } from '#testing/stacks/projectFolder.ts'
import { TestRepository } from '#testing/stacks/repositoryFixture.ts'
import { readProjectRecord } from '#shared/compose/projectRecord.ts'
import { stackSource } from '#shared/model/swarm/stack.ts'
import { adaptStack } from '#core/compose/adaptToSwarm/adaptStack.ts'
import { readComposeFiles, readStackFolder } from './readStackFolder.ts'

const many = (folder: string, count: number): Files =>
  Object.fromEntries(Array.from({ length: count }, (_, index) => [`${folder}/${index}.txt`, 'text']))
const compose = (keys: string, ...mounts: string[]) => ({
  'compose.yaml': `services: { web: { ${keys}, volumes: ${JSON.stringify(mounts)} } }`,
})

async function read(committed: Parameters<TestRepository['commit']>[1], untracked: Files = {}) {
  const repository = new TestRepository()
  onTestFinished(() => repository.remove())
  repository.commit('Start', committed)
  writeFiles(repository.url, untracked)
  const source = await readStackFolder(repository.url, new AbortController().signal)
  const { files, listings = {} } = source
  const count = (folder: string) => files.filter(({ path }) => path.startsWith(`${folder}/`)).length
  return { source, files, listings, count }
}

test('separates tracked files from untracked files', { tags: 'git' }, async () => {
  const { listings } = await read(
    { ...compose('image: web', './db:/db', './app.conf:/app.conf'), 'db/ä/schema.sql': 'a' },
    { 'db/app.db': 'b', 'app.conf': 'c' },
  )
  expect(listings).toMatchObject({
    db: { tracked: ['db/ä/schema.sql'], untracked: ['db/app.db'], read: 'all' },
    'app.conf': { tracked: [], untracked: ['app.conf'] },
  })
})

test('counts all files as tracked if Git tracks none', { tags: 'git' }, async () => {
  const { listings } = await read({}, { ...compose('image: web', './db:/db'), 'db/a.sql': 'a' })
  expect(listings['db']?.tracked).toEqual(['db/a.sql'])
})

test('reads a large folder only as far as a deploy sends it', { tags: 'git' }, async () => {
  const { count } = await read(
    {
      ...compose('build: .', './src:/app/src', './site:/www:ro', './media:/media', './uploads:/uploads'),
      Dockerfile: 'FROM python\nCOPY src /app/src',
      ...many('src', 60),
      'media/logo.svg': 'a',
    },
    { ...many('site', 60), ...many('media', 60), ...many('uploads', 60) },
  )
  expect(['src', 'site', 'media', 'uploads'].map(count)).toEqual([0, 60, 1, 0])
})

test.for([
  [400, 'all'],
  [401, 'none'],
] as const)('reads %i files of a folder: %s', { tags: 'git' }, async ([files, expected]) => {
  const { listings } = await read(compose('image: web', './site:/www:ro'), many('site', files))
  expect(listings['site']?.read).toBe(expected)
})

test('finds a folder and a Dockerfile through variables', { tags: 'git' }, async () => {
  const { count } = await read({
    ...compose('build: "${APP:-./app}"', '${SITE}:/www:ro'),
    '.env': 'SITE=./site',
    'app/Dockerfile': 'FROM nginx',
    'site/index.html': 'a',
  })
  expect([count('site'), count('app')]).toEqual([1, 1])
})

test('follows a link only inside the project', { tags: ['git', 'posix'] }, async () => {
  const { files, listings } = await read({
    ...compose('image: web', './site:/www:ro'),
    'shared/logo.svg': 'logo',
    'site/assets': { link: '../shared' },
    'site/loop': { link: '.' },
    'site/outside': { link: import.meta.filename },
  })
  expect(files.filter(({ path }) => path.startsWith('site/'))).toMatchObject([
    { path: 'site/assets/logo.svg', text: 'logo' },
  ])
  expect(listings['site']?.skippedLinks.toSorted()).toEqual(['site/loop', 'site/outside'])
})

test('follows no link out of the project, although `up` may read any path', { tags: 'posix' }, async () => {
  const { folder } = createProjectFolder('shop', {
    ...compose('image: web', './site:/www:ro'),
    'site/index.html': 'page',
    '../.ssh/id_ed25519': 'key',
  })
  symlinkSync('../../.ssh', join(folder, 'site/keys'))
  const { signal } = new AbortController()
  const { files, listings } = await readComposeFiles(folder, ['compose.yaml'], signal, parse(folder).root)
  expect(files.map(({ path }) => path)).toEqual(['compose.yaml', 'site/index.html'])
  expect(listings?.['site']?.skippedLinks).toEqual(['site/keys'])
})

test.for([
  ['a link to a missing path in the mount', { 'www/files': { link: 'uploads' } }, []],
  ['a link out of the project', { 'www/files': { link: '/srv/uploads' } }, ['linkLeftOut']],
  ['a name that ends with a space', { 'www/notes ': 'text' }, ['fileLeftOut']],
] as const)('warns only if a file is not sent: %s', { tags: ['git', 'posix'] }, async ([, files, codes]) => {
  const { source } = await read({ ...compose('image: web', './www:/www'), 'www/a.php': 'a', ...files })
  const translated = adaptStack(stackSource.parse(source), { stack: 'shop', choices: {} }).source
  expect(
    readProjectRecord(translated)?.notes.flatMap(({ code }) => (code.endsWith('LeftOut') ? code : [])),
  ).toEqual(codes)
})
