// Merges new commits and new choices into a project's translated files.
import { assert, expect, onTestFinished, test } from 'vitest'
import type { Role } from '#shared/access/access.ts'
import { addConstraints } from '#shared/compose/addConstraint.ts'
import { readProjectRecord, UNBUILT_IMAGE } from '#shared/compose/projectRecord.ts'
import { contract } from '#shared/contract/index.ts'
import { localClient } from '#shared/rpc/localClient.ts'
import { testApp } from '#testing/appFixture.ts'
import { createProjectFolder } from '#testing/stacks/projectFolder.ts'
import { TestRepository } from '#testing/stacks/repositoryFixture.ts'
import { loadStack } from '#core/compose/loadStack.ts'
import { nameBuilds } from '../build/nameBuilds.ts'
import { fetchNewestFiles } from './fetchNewestFiles.ts'
import { readRepository, type GitSource } from './readRepository.ts'
import { translateProject } from './translateProject.ts'

const { signal } = new AbortController()
const git = { env: process.env, fetch, gitLogin: () => null }
const project = (web: string, more = '  db: { image: postgres, volumes: [data:/data] }\n') =>
  `volumes: { data: {} }\nservices:\n  web:\n    ${web}\n${more}`

/** Deploys the first commit with a pin for each service, and returns the merge with the second. */
async function merge(second: string, { isSquashed = false } = {}) {
  const repository = new TestRepository()
  onTestFinished(() => repository.remove())
  const location = { url: repository.url, ref: '', path: '' }
  const translate = (committed: GitSource): GitSource => {
    const { source } = translateProject(committed, {
      stack: 'shop',
      choices: {},
      env: {},
      shares: [],
      isLocal: false,
    })
    return { ...source, git: source.git ?? committed.git }
  }
  repository.commit('Start', { 'compose.yaml': project('build: .'), Dockerfile: 'FROM scratch' })
  const { source } = await nameBuilds(
    translate((await readRepository(location, git, signal)).source),
    { stack: 'shop', git },
    signal,
  )
  const pins = new Map(['web', 'db'].map((service) => [service, 'node.hostname == node2']))
  const pinned = addConstraints(source, pins)
  assert(pinned?.git)
  const deployed = { ...pinned, git: pinned.git }
  repository.commit('Change', { 'compose.yaml': second })
  if (isSquashed) repository.squash('Squash')
  const options = { stack: 'shop', variables: {}, git, signal, translate, mayDiffer: async () => false }
  const merged = await fetchNewestFiles(deployed, location, options)
  const services = loadStack(merged.source).file?.services ?? []
  return [
    ...merged.conflicts,
    ...services.map(({ name, image, deploy }) =>
      [name, image, ...(deploy?.placement?.constraints ?? [])].join(', '),
    ),
  ]
}

test.each([false, true])(
  'a built image’s name and a pin cause no conflict (after a force push: %s)',
  async (isSquashed) => {
    expect(await merge(project('image: nginx', ''), { isSquashed })).toEqual([
      'web, nginx, node.hostname == node2',
    ])
  },
)

test('a service is built again, and a committed pin replaces the generated one', async () => {
  const pinned = 'build: .\n    deploy: { placement: { constraints: [node.hostname == node3] } }'
  expect((await merge(project(pinned))).map(String).toSorted()).toEqual([
    'db, postgres, node.hostname == node2',
    `web, ${UNBUILT_IMAGE}, node.hostname == node3`,
  ])
})

test('a new choice keeps the edits to the translated files, but not the names of built images', async () => {
  const app = await testApp()
  onTestFinished(async () => void (await app.close()))
  const client = localClient(contract, app.handlers, app.context.caller)
  const { id: connectionId } = await client.connections.add({
    name: 'demo',
    endpoint: { kind: 'demo', nodes: 1, services: 1 },
  })
  const text = project('image: nginx:1', '  vpn: { image: vpn, privileged: true }\n  api: { build: . }\n')
  const request = {
    connectionId,
    stack: 'shop',
    source: { files: [{ path: 'compose.yaml', text }], compose: ['compose.yaml'] },
  }
  const { source } = await client.stacks.adapt(request)
  const edited = {
    ...source,
    files: source.files.map((file) => ({
      ...file,
      text: file.text.replace('nginx:1', 'nginx:2').replace(UNBUILT_IMAGE, 'shop_build:0123456789ab'),
    })),
  }
  const chosen = await client.stacks.adapt({
    ...request,
    edited: { base: source, source: edited },
    choices: { 'services.vpn': { way: 'omit' } },
  })
  expect(loadStack(chosen.source).check.services).toMatchObject([
    { name: 'web', image: 'nginx:2' },
    { name: 'api', image: UNBUILT_IMAGE },
  ])
})

test('an operator cannot build from a folder on this computer', async () => {
  const app = await testApp()
  onTestFinished(async () => void (await app.close()))
  const client = localClient(contract, app.handlers, app.context.caller)
  const { id: connectionId } = await client.connections.add({
    name: 'demo',
    endpoint: { kind: 'demo', nodes: 1, services: 1 },
  })
  const { folder: path } = createProjectFolder('shop', {
    'compose.yaml': project('build: .'),
    Dockerfile: 'FROM scratch',
  })
  const target = { connectionId, stack: 'shop' }
  const { source } = await client.stacks.adapt({
    ...target,
    source: await client.stacks.readFolder({ path }),
  })
  const planAs = (role: Role, clusters: ReadonlySet<string> | null = null) => {
    const access = { id: 'token', role, clusters, stacks: null, find: () => ({}), checkSource: () => {} }
    const caller = { ...app.context.caller, access }
    return app.handlers.stacks.plan(
      { ...target, source, prune: false, resolveImage: 'always', adopt: true },
      { signal, caller },
    )
  }
  await expect(planAs('operator')).rejects.toMatchObject({ code: 'access.denied' })
  await expect(planAs('admin', new Set([connectionId]))).rejects.toMatchObject({ code: 'access.denied' })
  expect((await planAs('admin')).builds).toMatchObject([{ services: ['web'] }])
})

test.each([
  ['./themes/dark:/theme', true],
  ['./themes:/themes:ro', true],
  ['./themes/light:/theme:ro', false],
])('from Git, the mount %s warns about a submodule: %s', async (mount, warns) => {
  const repository = new TestRepository()
  onTestFinished(() => repository.remove())
  const compose = `services: { web: { image: nginx, volumes: ['${mount}'] } }`
  const commit = repository.commit('Start', { 'compose.yaml': compose, 'themes/light/a.css': 'a' })
  repository.git('update-index', '--add', '--cacheinfo', `160000,${commit},themes/dark`)
  repository.git('commit', '-qm', 'Add a submodule')
  const { source } = await readRepository({ url: repository.url, ref: '', path: '' }, git, signal)
  const options = { stack: 'shop', choices: {}, env: {}, shares: [], isLocal: false }
  const notes = readProjectRecord(translateProject(source, options).source)?.notes
  expect(notes?.flatMap(({ severity, message }) => (severity === 'warning' ? message : []))).toEqual(
    warns ? [expect.stringMatching(/^web: themes\/dark is left out, .* submodule/)] : [],
  )
})

test('a commit that renames a service keeps its folder’s path', async () => {
  const repository = new TestRepository()
  onTestFinished(() => repository.remove())
  const location = { url: repository.url, ref: '', path: '' }
  const commit = (name: string) =>
    repository.commit(name, {
      'compose.yaml': `services: { ${name}: { image: nginx, volumes: [./uploads:/up] } }`,
    })
  const translate = (committed: GitSource, deployed?: GitSource): GitSource => {
    const first = { 'services.web.volumes./up': { way: 'bind', text: '/srv/files' } }
    const choices = (deployed && readProjectRecord(deployed)?.choices) ?? first
    return { ...committed, ...translateProject(committed, { stack: 'shop', choices, deployed }).source }
  }
  commit('web')
  let deployed = translate((await readRepository(location, git, signal)).source)
  for (const name of ['app', 'site']) {
    commit(name)
    const last = deployed
    const options = { stack: 'shop', variables: {}, git, signal, mayDiffer: async () => false }
    const { source, conflicts } = await fetchNewestFiles(last, location, {
      ...options,
      translate: (committed) => translate(committed, last),
    })
    expect([conflicts, loadStack(source).file?.services]).toMatchObject([
      [],
      [{ name, volumes: [{ source: '/srv/files' }] }],
    ])
    deployed = { ...source, git: source.git ?? last.git }
  }
})
