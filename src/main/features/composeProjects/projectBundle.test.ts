import { chmodSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterEach, expect, it } from 'vitest'
import { mountsFile, createProjectBundle, keepListFile } from './projectBundle.ts'

const { signal } = new AbortController()
const folders: string[] = []
afterEach(() => folders.splice(0).forEach((each) => rmSync(each, { recursive: true, force: true })))

function folderWith(paths: readonly string[], ignore: string): string {
  const dir = mkdtempSync(join(tmpdir(), 'project-'))
  folders.push(dir)
  for (const path of paths) {
    mkdirSync(dirname(join(dir, path)), { recursive: true })
    writeFileSync(join(dir, path), 'x')
  }
  writeFileSync(join(dir, '.dockerignore'), ignore)
  return dir
}

const source = (files: Readonly<Record<string, string>>, compose: string[]) => ({
  files: Object.entries(files).map(([path, text]) => ({ path, text, encoding: 'utf8' as const })),
  compose,
  env: {},
  profiles: [],
})
const mounting = (...mounts: string[]): string =>
  `services: { web: { image: nginx, env_file: web.env, volumes: ${JSON.stringify(mounts)} } }`

async function listSentFiles(input: ReturnType<typeof source>, folder: string): Promise<string[]> {
  const { entries } = await createProjectBundle(input, folder, signal)
  return entries
    .filter(({ path, content }) => content.kind === 'file' && path !== mountsFile && path !== keepListFile)
    .map(({ path }) => path)
}

async function readMountList(input: ReturnType<typeof source>): Promise<string> {
  const { entries } = await createProjectBundle(input, undefined, signal)
  const content = entries.find(({ path }) => path === mountsFile)?.content
  let text = ''
  if (content?.kind === 'file')
    for await (const chunk of content.read()) text += Buffer.from(chunk).toString()
  return text
}

it('sends read-only mounts despite .dockerignore, and skips other ignored files', async () => {
  const dir = folderWith(
    [
      'data/CURRENT',
      'data/seed/a',
      'html/index.html',
      'html/uploads/a',
      'app.sqlite',
      'node_modules/a.js',
      'web.env',
      'src/a.js',
    ],
    'data\nhtml\nnode_modules\n*.sqlite\n*.env\n',
  )
  const mounts = ['./data/:/data', './data/seed:/seed:ro,z', './html:/html:ro', './html/uploads:/up']
  const yaml = mounting(...mounts, './app.sqlite:/app.sqlite', '.:/all', '/srv:/srv')
  // Include data/CURRENT in the source, as importing the folder would.
  const input = source({ 'compose.yaml': yaml, 'data/CURRENT': 'x', 'data/new': 'by hand' }, ['compose.yaml'])
  expect((await listSentFiles(input, dir)).sort()).toEqual([
    '.dockerignore',
    'app.sqlite',
    'compose.yaml',
    'data/new',
    'data/seed/a',
    'html/index.html',
    'src/a.js',
    'web.env',
  ])
  expect(await createProjectBundle(input, dir, signal)).toMatchObject({ ignored: 3, files: 8 })
})

it('sends a writable folder that is not in .dockerignore', async () => {
  const dir = folderWith(['data/a'], '')
  const input = source({ 'compose.yaml': mounting('./data:/data') }, ['compose.yaml'])
  expect(await listSentFiles(input, dir)).toContain('data/a')
})

it('lists writable mounts by project path, with variables substituted', async () => {
  const long = (extra: string): string => `{ type: bind, source: long, target: /x, ${extra} }`
  const yaml = `services:
  a: { volumes: ["\${DB:-./no}:/db", "$PWD/b c:/b", "./ro:/ro:ro", "named:/n", "../out:/o", ".:/all", "/srv:/s", "/anonymous"] }
  b: { volumes: [${long('read_only: true')}, "./ro/in:/in:rw"] }`
  const files = { 'compose.yaml': yaml, '.env': 'DB=./db' }
  expect(await readMountList(source(files, ['compose.yaml']))).toBe('./db\n./b c\n./ro/in\n')
  const both = { 'compose.yaml': `${yaml}\n  c: { volumes: [${long('read_only: false')}] }` }
  expect(await readMountList(source(both, ['compose.yaml']))).toBe('./no\n./b c\n./ro/in\n./long\n')
})

it('resolves mounts relative to the first Compose file, or to the included file', async () => {
  const dir = folderWith(['run/data/a', 'more/data/b', 'data/c', 'run/part/data/d'], '**/data')
  const files = {
    './run/compose.yaml': `include: [part/compose.yaml]\n${mounting('./data:/data:ro')}`,
    'more/compose.yaml': mounting('../data:/more:ro'),
    'run/part/compose.yaml': mounting('./data:/data:ro'),
  }
  const found = await listSentFiles(source(files, ['./run/compose.yaml', 'more/compose.yaml']), dir)
  expect(found.filter((path) => path.includes('data')).sort()).toEqual([
    'data/c',
    'run/data/a',
    'run/part/data/d',
  ])
})

// Permissions do not apply to root.
it('skips unreadable files in an ignored folder', { tags: 'nonRoot' }, async () => {
  const dir = folderWith(['data/db/a', 'certs/key', 'certs/open', 'src/a'], '*\n!src')
  chmodSync(join(dir, 'data/db'), 0)
  chmodSync(join(dir, 'certs/key'), 0)
  const input = source({ 'c.yml': mounting('./data:/data', './data/db/a:/a:ro', './certs:/certs:ro') }, [
    'c.yml',
  ])
  const found = await listSentFiles(input, dir)
  chmodSync(join(dir, 'data/db'), 0o700)
  expect(found.sort()).toEqual(['.dockerignore', 'c.yml', 'certs/open', 'src/a'])
})

it('rejects a file name with a line break', { tags: 'posix' }, async () => {
  const dir = folderWith(['a\nb'], '')
  await expect(listSentFiles(source({ 'c.yml': '' }, ['c.yml']), dir)).rejects.toMatchObject({
    code: 'input.invalid',
  })
})

it('keeps referenced files that are not sent, and all files if only the Compose file is sent', async () => {
  const yaml = mounting('./redis.conf:/etc/redis.conf', './html:/html:ro', './tls:/tls:ro')
  const files = { 'compose.yaml': yaml, 'html/new': 'x' }
  const { keptPaths } = await createProjectBundle(source(files, ['compose.yaml']), undefined, signal)
  expect([...keptPaths].sort()).toEqual(['.env', 'redis.conf', 'tls', 'web.env'])
  const alone = await createProjectBundle(
    source({ 'compose.yaml': yaml }, ['compose.yaml']),
    undefined,
    signal,
  )
  expect(alone.keptPaths).toEqual(['.'])
})

it('lists variables that have neither a value nor a default', async () => {
  const yaml = 'services: { a: { image: "$A:${B:-1}", command: "${C} ${D:?needed} $E $$F" } }'
  const input = { ...source({ 'c.yml': yaml, '.env': 'A=1' }, ['c.yml']), env: { E: '' } }
  expect((await createProjectBundle(input, undefined, signal)).unset).toEqual(['C', 'D'])
})
