import { chmodSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import type { StackSource } from '#shared/model/swarm/stack.ts'
import { createProjectFolder, type Files } from '#testing/stacks/projectFolder.ts'
import { TestRepository } from '#testing/stacks/repositoryFixture.ts'
import { loadStack } from '#core/compose/loadStack.ts'
import { readDockerfile } from '../../images/index.ts'
import { readRepository } from '../files/readRepository.ts'
import { readStackFolder } from '../files/readStackFolder.ts'
import { translateProject } from '../files/translateProject.ts'
import { toStoredSource } from '../revisions/stripSecretsFromFiles.ts'
import { withContexts } from './buildContexts.ts'
import { nameBuilds } from './nameBuilds.ts'
import { withoutBuildNames } from '../files/builtImages.ts'

const { signal } = new AbortController()
const git = { env: process.env, fetch, gitLogin: () => null }
const files = {
  'compose.yaml': 'services: { web: { build: ./web } }',
  'web/Dockerfile': 'FROM scratch',
  'web/a.txt': 'a',
}

const translate = (source: StackSource) =>
  translateProject(source, { stack: 'Shop.1', choices: {}, env: source.env, shares: [], isLocal: false })
    .source
const name = (source: StackSource, mayReadFolder = true) =>
  nameBuilds(translate(source), { stack: 'Shop.1', git, mayReadFolder }, signal)
const nameFolder = async (folder: string, env = {}) =>
  name({ ...(await readStackFolder(folder, signal)), env })
const imageOf = async (changes: Files, env = {}) =>
  (await nameFolder(createProjectFolder('shop', { ...files, ...changes }).folder, env)).builds[0]?.image
const upload = (uploaded: Files): StackSource => ({
  files: Object.entries(uploaded).map(([path, text]) => ({ path, text, encoding: 'utf8' })),
  compose: ['compose.yaml'],
  env: {},
  profiles: [],
})
const withBuild = (build: string) => ({ 'compose.yaml': `services: { web: { build: ${build} } }` })

test('writes the name into the files, where a later plan leaves it', async () => {
  const { source, builds } = await name(upload(files))
  expect(builds[0]?.image).toMatch(/^127\.0\.0\.1:47271\/shop-1_build:[0-9a-f]{12}$/)
  expect(loadStack(source).check.services[0]?.image).toBe(builds[0]?.image)
  expect(await nameBuilds(source, { stack: 'other', git }, signal)).toEqual({ source, builds: [] })
  expect(withoutBuildNames(source)).toEqual(translate(upload(files)))
})

test('a rebuild includes the images that already have a name', async () => {
  const { source, builds } = await name(upload(files))
  const again = await nameBuilds(source, { stack: 'Shop.1', git, rebuild: true }, signal)
  expect(again.builds).toMatchObject([{ image: builds[0]?.image }])
})

test('named files do not need the variables of their builds', async () => {
  const project = upload({ ...files, ...withBuild('{ context: web, args: ["TOKEN=${TOKEN:?}"] }') })
  expect(loadStack(translate(project)).problems).toMatchObject([{ code: 'compose.variableMissing' }])
  const { source } = await name({ ...project, env: { TOKEN: 'a' } })
  expect(loadStack({ ...source, env: {} }).problems).toEqual([])
})

test.each<[string, Files]>([
  ['content', { 'web/a.txt': 'b' }],
  ['a new file', { 'web/b.txt': '' }],
  ['the Dockerfile', { 'web/Dockerfile': 'FROM scratch\nUSER 1' }],
  ['the target', withBuild('{ context: web, target: final }')],
  ['an argument', withBuild('{ context: web, args: [A=1] }')],
  ['an inline Dockerfile', withBuild('{ context: web, dockerfile_inline: FROM scratch }')],
])('the name changes with %s', async (_, changes) => {
  expect(await imageOf(changes)).not.toBe(await imageOf({}))
})

test('the name changes with a variable of an argument, and with a Dockerfile outside the context', async () => {
  const args = withBuild('{ context: web, args: [TOKEN] }')
  expect(await imageOf(args, { TOKEN: 'a' })).not.toBe(await imageOf(args, { TOKEN: 'b' }))
  const outside = withBuild('{ context: web, dockerfile: ../Dockerfile }')
  expect(await imageOf({ ...outside, Dockerfile: 'FROM a' })).not.toBe(
    await imageOf({ ...outside, Dockerfile: 'FROM b' }),
  )
})

test('the name ignores other folders, ignored files and .git', async () => {
  const ignore = { 'web/.dockerignore': '*.log' }
  const others = { 'README.md': 'x', 'web/debug.log': 'x', 'web/.git/index': 'x' }
  expect(await imageOf({ ...ignore, ...others })).toBe(await imageOf(ignore))
})

test('the name follows the executable bit, but not the umask', { tags: 'posix' }, async () => {
  const { folder } = createProjectFolder('shop', files)
  const withMode = async (mode: number) => {
    chmodSync(join(folder, 'web/a.txt'), mode)
    return (await nameFolder(folder)).builds[0]?.image
  }
  expect(await withMode(0o664)).toBe(await withMode(0o644))
  expect(await withMode(0o755)).not.toBe(await withMode(0o644))
})

test('services with the same inputs share a build', async () => {
  const text =
    'services: { web: { build: ./web }, jobs: { build: web/ }, api: { build: { context: web, target: api } } }'
  const { builds } = await name(upload({ ...files, 'compose.yaml': text }))
  expect(builds.map(({ services }) => services)).toEqual([['web', 'jobs'], ['api']])
})

test.each([
  ['./api', 'web cannot be built. The build context ./api was not found.'],
  ['{ context: web, dockerfile: Other }', 'web cannot be built. The build context has no file named Other.'],
  ['{ context: web, dockerfile: ../Other }', 'web cannot be built. The Dockerfile ../Other was not found.'],
])('names the service whose files are missing: %s', async (build, message) => {
  await expect(imageOf(withBuild(build))).rejects.toThrow(message)
  await expect(name(upload({ ...files, ...withBuild(build) }))).rejects.toThrow(message)
})

test('reads a folder on this computer only for an admin', async () => {
  const source = await readStackFolder(createProjectFolder('shop', files).folder, signal)
  await expect(name(source, false)).rejects.toMatchObject({ code: 'access.denied' })
  expect((await name(upload(files), false)).builds).toHaveLength(1)
})

test(
  'a commit can build from anywhere in its repository, but not from outside',
  { tags: 'posix' },
  async () => {
    const outside = join(createProjectFolder('private', files).folder, 'web')
    const repository = new TestRepository()
    onTestFinished(() => repository.remove())
    const nameCommit = async (build: string) => {
      repository.commit('Build', {
        ...files,
        link: { link: outside },
        'deploy/compose.yaml': withBuild(build)['compose.yaml'],
      })
      return name(
        (await readRepository({ url: repository.url, ref: '', path: 'deploy' }, git, signal)).source,
      )
    }
    expect((await nameCommit('../web')).builds).toHaveLength(1)
    for (const build of [
      outside,
      '../link',
      '../..',
      `{ context: ../web, dockerfile: ${outside}/Dockerfile }`,
    ])
      await expect(nameCommit(build)).rejects.toThrow('is outside the repository')
  },
)

test('a secret variable stays hidden in an argument with another name', async () => {
  const project = upload({ ...files, ...withBuild('{ context: web, args: ["NPM=x-${TOKEN}-${MODE}"] }') })
  const { builds } = await name({ ...project, env: { TOKEN: 'abc123', MODE: 'production' } })
  expect(builds[0]?.settings.hidden).toEqual(['abc123'])
})

const withSecret = (file: string) => ({
  ...files,
  'compose.yaml': `services: { web: { build: { context: web, secrets: [a] } } }\nsecrets: { a: { file: "${file}" } }`,
})
async function readSecret(source: StackSource): Promise<Buffer | undefined> {
  const { origin, settings } = (await name(source)).builds[0] ?? expect.fail('no build')
  return (await withContexts(origin, signal, (_, readSecrets) => readSecrets(settings)))['a']
}

test('a build secret arrives unchanged, and does not affect the image’s name', async () => {
  const project = createProjectFolder('shop', { ...withSecret('../token'), '../token': 'a\r\n' })
  const source = await readStackFolder(project.folder, signal)
  expect(String(await readSecret(source))).toBe('a\r\n')
  expect(await imageOf({ ...withSecret('token'), token: 'a' })).toBe(await imageOf({}))
  expect(String(await readSecret(upload({ ...withSecret('token'), token: 'b' })))).toBe('b')
  await expect(readSecret(upload(withSecret(join(project.folder, '../token'))))).rejects.toThrow(
    'cannot be read',
  )
})

test('a commit cannot read a build secret from outside its repository', { tags: 'posix' }, async () => {
  const outside = join(createProjectFolder('private', { token: 'private' }).folder, 'token')
  const repository = new TestRepository()
  onTestFinished(() => repository.remove())
  const readCommitted = async (file: string, added: Files = {}) => {
    repository.commit('Build', { ...withSecret(file), token: 'committed', link: { link: outside } })
    const { source } = await readRepository({ url: repository.url, ref: '', path: '' }, git, signal)
    return String(await readSecret({ ...source, files: [...source.files, ...upload(added).files] }))
  }
  expect(await readCommitted('token')).toBe('committed')
  expect(await readCommitted('untracked', { untracked: 'added' })).toBe('added')
  for (const file of [outside, 'link', '~/.npmrc'])
    await expect(readCommitted(file)).rejects.toThrow('is outside the repository')
})

test('the hash of a COPY follows only its sources, and is unknown for another stage', async () => {
  const copiesOf = async (changes: Files) => {
    const dockerfile = 'FROM a AS tools\nFROM b\nWORKDIR /app\nCOPY public public/\nCOPY --from=tools /x /x'
    const project = { ...files, 'web/Dockerfile': dockerfile, 'web/public/a.css': 'a', ...changes }
    return Object.fromEntries((await name(upload(project))).builds[0]?.copies ?? [])
  }
  const before = await copiesOf({})
  expect(before).toEqual({ '/app/public': expect.any(String), '/x': null })
  expect(await copiesOf({ 'web/a.txt': 'b' })).toEqual(before)
  expect(await copiesOf({ 'web/public/a.css': 'b' })).not.toEqual(before)
})

test('a revision has no build secret, except in the encrypted variables of a project from Git', async () => {
  const text = `services: { web: { build: { context: web, secrets: [a, b, c] } } }
secrets: { a: { file: a.txt }, b: { environment: B }, c: { environment: C } }`
  const project = upload({ ...files, 'compose.yaml': text, 'a.txt': 'value-a', '.env': 'B=value-b\nTAG=1' })
  const { source } = await name({ ...project, env: { C: 'value-c' } })
  const store = (each: StackSource) => toStoredSource(each, loadStack(each).file ?? expect.fail('invalid'))
  expect(JSON.stringify(store(source))).not.toContain('value-')
  const fromGit = store({
    ...source,
    files: source.files.map((file) => ({
      ...file,
      text: file.text.replace('origin: "files"', 'origin: "git"'),
    })),
  })
  expect(JSON.stringify(fromGit.files)).not.toContain('value-')
  expect(fromGit.env).toEqual({ B: 'value-b', C: 'value-c' })
})

test.for(['docker/prod', '../prod'])(
  'follows a Dockerfile that links to %s',
  { tags: 'posix' },
  async (target) => {
    const { 'web/Dockerfile': _, ...others } = files
    const project = { ...others, [`web/${target}`]: 'FROM prod', 'web/.dockerignore': 'docker' }
    const { folder } = createProjectFolder('shop', project)
    symlinkSync(target, join(folder, 'web/Dockerfile'))
    const source = translate(await readStackFolder(folder, signal))
    const texts = await withContexts({ source, kind: 'folder', git }, signal, (read) =>
      Promise.all(
        [...loadStack(source).builds.values()].map(async (build) => {
          const { context, dockerfile } = await read(build)
          return readDockerfile(context, dockerfile)
        }),
      ),
    )
    expect(texts).toEqual(['FROM prod'])
  },
)
