// Tests an automation rule that deploys a real Git repository to the demo cluster. Most services have no
// replicas, so that deploys finish immediately.
import { join } from 'node:path'
import { afterAll, afterEach, beforeAll, beforeEach, expect, it, onTestFinished } from 'vitest'
import { action, type ActionInput } from '#shared/actions/index.ts'
import { toBeforeChoice } from '#shared/compose/beforeCommands.ts'
import type { AdaptChoices, StackSource } from '#shared/model/swarm/stack.ts'
import { testApp, type TestApp } from '#testing/appFixture.ts'
import { testStack } from '#testing/stacks/testStack.ts'
import { TestRepository } from '#testing/stacks/repositoryFixture.ts'
import { limitDemoPulls } from '#testing/engine/limitDemoPulls.ts'
import { startFastClock } from '#testing/fastClock.ts'
import { openDatabase } from '#core/store/database.ts'
import { createReplicaChangeStore } from '../../operations/replicaChangeStore.ts'

beforeAll(startFastClock)

let app: TestApp
let connectionId: string
let repository: TestRepository
let stack: string
let stackCount = 0

beforeAll(async () => {
  app = await testApp()
  const draft = { name: 'demo', readOnly: false, endpoint: { kind: 'demo', nodes: 1, services: 1 } } as const
  connectionId = (await app.handlers.connections.add(draft, app.context)).id
})
afterAll(() => app.close())
beforeEach(() => {
  repository = new TestRepository()
  stack = `followed${(stackCount += 1)}`
})
afterEach(() => repository.remove())

const compose = (image: string, more = ''): string =>
  `services:\n  main:\n    image: ${image}\n    deploy: { replicas: 0 }\n${more}`

const run = (input: ActionInput, ruleId?: string) => testStack(app, connectionId, stack).run(input, ruleId)
const runRule = () => run({ kind: 'stack.deployNewest', stack }, 'rule')

async function deployFirst(files: Record<string, string>, edit = (source: StackSource) => source) {
  repository.commit('Start', files)
  await deployBranch('always', edit)
}

async function deployBranch(resolveImage: 'always' | 'never', edit = (source: StackSource) => source) {
  const location = { url: repository.url, ref: '', path: 'shop' }
  const source = edit(await app.handlers.stacks.readGit(location, app.context))
  const request = { connectionId, stack, source, prune: false, resolveImage, prepareStorage: true } as const
  const { id: plan } = await app.handlers.stacks.plan(request, app.context)
  expect(await run({ kind: 'stack.deploy', stack, plan })).toMatchObject({ state: 'converged' })
}
const revisions = () => app.handlers.stacks.revisions({ connectionId, stack }, app.context)
const liveFile = async (): Promise<string | undefined> =>
  (await app.handlers.stacks.export({ connectionId, stack }, app.context)).source.files[0]?.text

it.each([
  [
    'an unset variable',
    compose('postgres:16', '    environment: ["DB_PASSWORD=${NEW_PW}", OPTIONAL, "A=${B:-c}"]\n'),
    {
      code: 'stack.blocked',
      details: { reason: 'variableUnset' },
      message: expect.stringMatching(/ NEW_PW\.$/),
    },
  ],
  ['an image that cannot be looked up', compose('postgres:16-missing'), { code: 'image.unresolved' }],
  [
    'another major version of a database',
    compose('postgres:17'),
    { code: 'stack.blocked', details: { reason: 'majorVersion' } },
  ],
])('holds back a commit with %s, which a person can still deploy', async (subject, file, error) => {
  await deployFirst({ 'shop/compose.yml': compose('postgres:16') })
  const before = await liveFile()
  repository.commit(subject, { 'shop/compose.yml': file })
  await expect(runRule()).rejects.toMatchObject(error)
  expect(await liveFile()).toBe(before)
  await run({ kind: 'stack.deployNewest', stack })
  expect(await liveFile()).not.toBe(before)
})

it('waits while another operation has stopped a service of the stack', async () => {
  await deployFirst({ 'shop/compose.yml': compose('web:1') })
  repository.commit('Update', { 'shop/compose.yml': compose('web:2') })
  const { id, name } = await app.handlers.services.get(
    { connectionId, service: `${stack}_main` },
    app.context,
  )
  const database = openDatabase(join(app.home, 'data'))
  onTestFinished(() => database.close())
  const journal = createReplicaChangeStore(database)
  // An entry with this PID and another instance ID would count as abandoned.
  journal.save(connectionId, { id, name, from: 1, to: 0 })
  database.prepare('UPDATE second_tasks SET program = ?').run(`${process.ppid} other`)
  await expect(runRule()).rejects.toMatchObject({ code: 'engine.conflict' })
  expect(await liveFile()).toContain('web:1')
  journal.remove(connectionId, id)
  await runRule()
  expect(await liveFile()).toContain('web:2')
})

it('deploys images that exist only on the nodes, and explains how to deploy a new tag', async () => {
  await deployFirst({ 'shop/compose.yml': compose('web:1-missing') })
  repository.commit('Rename', { 'shop/compose.yml': compose('web:1-missing', '    hostname: renamed\n') })
  await runRule()
  expect(await liveFile()).toContain('renamed')
  expect((await revisions()).map(({ subject }) => subject)).toEqual(['Rename', 'Start'])

  repository.commit('Update', { 'shop/compose.yml': compose('web:2-missing') })
  await expect(runRule()).rejects.toMatchObject({ hint: expect.stringContaining('Do not resolve images') })
  await deployBranch('never')
  repository.commit('Update again', { 'shop/compose.yml': compose('web:3-missing') })
  await runRule()
  expect(await liveFile()).toContain('web:3-missing')
})

it('looks images up again after a deploy that kept the running images', async () => {
  await deployFirst({ 'shop/compose.yml': compose('web:1') })
  limitDemoPulls()
  repository.commit('Rename', { 'shop/compose.yml': compose('web:1', '    hostname: one\n') })
  const source = await app.handlers.stacks.readGit(
    { url: repository.url, ref: '', path: 'shop' },
    app.context,
  )
  const request = { connectionId, stack, source, prune: false, resolveImage: 'always' } as const
  const plan = await app.handlers.stacks.plan({ ...request, keepImages: true }, app.context)
  expect(plan.findings.map(({ code }) => code)).toEqual(['plan.imagesKept'])
  await run({ kind: 'stack.deploy', stack, plan: plan.id })
  repository.commit('Rename again', { 'shop/compose.yml': compose('web:1', '    hostname: two\n') })
  await expect(runRule()).rejects.toMatchObject({
    code: 'image.unresolved',
    hint: expect.stringContaining('will retry'),
  })
})

it('does not restart a database whose tag the nodes could resolve to another major version', async () => {
  repository.commit('Start', { 'shop/compose.yml': compose('postgres:latest') })
  await deployBranch('never')
  repository.commit('Add', {
    'shop/compose.yml': compose('postgres:latest', '  web: { image: web:1, deploy: { replicas: 0 } }\n'),
  })
  await runRule()
  repository.commit('Rename', {
    'shop/compose.yml': compose(
      'postgres:latest',
      '    hostname: renamed\n  web: { image: web:1, deploy: { replicas: 0 } }\n',
    ),
  })
  await expect(runRule()).rejects.toMatchObject({ details: { reason: 'majorVersion' } })
})

it('fails with the exit code of a job that the commit adds', async () => {
  await deployFirst({ 'shop/compose.yml': compose('web:1') })
  const job =
    '  migrate:\n    image: migrate:broken\n    deploy: { mode: replicated-job, restart_policy: { condition: none } }\n'
  repository.commit('Add a migration', { 'shop/compose.yml': compose('web:1', job) })
  expect(await runRule()).toMatchObject({ state: 'failed', exitCode: 1 })
}, 30_000)

it('deploys rewritten history, and adds no revision if nothing differs', async () => {
  await deployFirst({ 'shop/compose.yml': compose('web:1') })
  repository.commit('Update', { 'shop/compose.yml': compose('web:2') })
  repository.squash('Squash')
  await runRule()
  expect(await liveFile()).toContain('web:2')
  expect(await runRule()).toMatchObject({ state: 'converged', steps: [] })
  expect(await revisions()).toHaveLength(2)
})

const withLocalEdit = (source: StackSource): StackSource => ({
  ...source,
  files: source.files.map((file) =>
    file.path === 'compose.yml' ? { ...file, text: `${file.text}    hostname: edited\n` } : file,
  ),
})

it('does not deploy rewritten history if edits made in Swarmdeck would be lost', async () => {
  await deployFirst({ 'shop/compose.yml': compose('web:1') }, withLocalEdit)
  repository.squash('Squash')
  await expect(runRule()).rejects.toMatchObject({ details: { reason: 'editsUnknown' } })
})

it('keeps edits next to the lines that a commit changes, and holds back a conflict until it is resolved', async () => {
  const file = (image: string, signups: string, theme: string): string =>
    compose(image, `    environment:\n      SIGNUPS: "${signups}"\n      THEME: ${theme}\n`)
  const withVolume = (text: string): string =>
    `${text.replace('    deploy', '    volumes: [files:/data]\n    deploy')}volumes: { files: {} }\n`
  const { savedText } = testStack(app, connectionId, stack)
  await deployFirst({ 'shop/compose.yml': file('web:1', 'true', 'light') }, (source) => ({
    ...source,
    files: [{ path: 'compose.yml', text: withVolume(file('web:1', 'false', 'light')), encoding: 'utf8' }],
  }))
  repository.commit('Update', { 'shop/compose.yml': file('web:2', 'true', 'dark') })
  await runRule()
  expect(await savedText()).toBe(withVolume(file('web:2', 'false', 'dark')))

  repository.commit('Invite', { 'shop/compose.yml': file('web:2', 'invite', 'blue') })
  const conflict = {
    file: 'compose.yml',
    key: 'services.main.environment.SIGNUPS',
    ours: 'false',
    theirs: 'invite',
  }
  for (const attempt of [runRule, () => run({ kind: 'stack.deployNewest', stack })])
    await expect(attempt()).rejects.toMatchObject({
      code: 'stack.blocked',
      details: { reason: 'conflict', conflicts: [conflict] },
    })
  const { conflicts } = await app.handlers.stacks.newestFiles({ connectionId, stack }, app.context)
  expect(conflicts).toMatchObject([conflict])
  const { log } = await run({ kind: 'stack.deployNewest', stack, onConflict: 'keepEdits' })
  expect(log.map(({ text }) => text)).toContain(`Kept the conflicting edit to ${conflict.key} in compose.yml`)
  repository.commit('Theme', { 'shop/compose.yml': file('web:2', 'invite', 'red') })
  await runRule()
  expect(await savedText()).toBe(withVolume(file('web:2', 'false', 'red')))
})

it('follows a moved file, and keeps variables, secrets and edits', async () => {
  const file = (image: string): string =>
    `secrets: { key: { file: ./key.txt } }\n${compose(image, '    secrets: [key]\n    environment: ["COLOR=${COLOR}"]\n')}`
  await deployFirst({ 'shop/compose.yml': file('web:1'), 'shop/key.txt': 'key' }, (source) => ({
    ...withLocalEdit(source),
    env: { COLOR: 'teal' },
  }))
  const before = await liveFile()
  const [first] = await revisions()
  repository.commit('Move', { shop: null, 'apps/stack.yml': file('web:1'), 'apps/key.txt': 'key' })
  await expect(runRule()).rejects.toMatchObject({ code: 'input.invalid', field: 'path' })

  await run({ kind: 'stack.deployNewest', stack, from: { path: 'apps' } })
  expect(await liveFile()).toBe(before)
  // A rollback restores the old files, but the stack keeps tracking the new path in the repository.
  await run({ kind: 'stack.restore', stack, revision: first?.id ?? '' })
  repository.commit('Update', { 'apps/stack.yml': file('web:2') })
  await runRule()
  expect(await liveFile()).toMatch(/web:2/)
  expect(await liveFile()).toMatch(/teal/)
  expect(await liveFile()).toMatch(/edited/)
})

it('keeps an edited secret file, and holds back a commit that changes it', async () => {
  const file = (image: string): string =>
    `${compose(image, '    secrets: [key]\n')}secrets: { key: { file: ./key.txt } }\n`
  await deployFirst({ 'shop/compose.yml': file('web:1'), 'shop/key.txt': 'hush-1' }, (source) => ({
    ...source,
    files: source.files.map((each) => (each.path === 'key.txt' ? { ...each, text: 'hush-edited' } : each)),
  }))
  repository.commit('Update', { 'shop/compose.yml': file('web:2') })
  await runRule()
  expect(await testStack(app, connectionId, stack).savedText()).toBe(file('web:2'))

  repository.commit('Change the key', { 'shop/key.txt': 'hush-2' })
  await expect(runRule()).rejects.toMatchObject({
    details: { reason: 'conflict', conflicts: [{ file: 'key.txt', ours: '••••••', theirs: '••••••' }] },
  })
  await run({ kind: 'stack.deployNewest', stack, onConflict: 'useRepository' })
  expect(await liveFile()).toContain(`${stack}_key_v2`)
  expect(app.logged.join()).not.toContain('hush')
})

it('removes the config versions that it named, once no kept revision needs them', async () => {
  const file = compose('nginx:1', '    configs: [page]\nconfigs: { page: { file: page.txt } }\n')
  await deployFirst({ 'shop/compose.yml': file, 'shop/page.txt': '1' })
  let last
  for (const page of ['2', '3', '4', '5', '6', '7']) {
    repository.commit(page, { 'shop/page.txt': page })
    last = await runRule()
  }
  expect(last?.log.map(({ text }) => text).filter((text) => text.includes('unused'))).toEqual([
    `Removed the unused config ${stack}_page_v2`,
  ])
}, 60_000)

it('moves a stack to Git with its variables', async () => {
  const file = (image: string): string => compose(image, '    environment: ["COLOR=${COLOR}"]\n')
  await deployFirst({ 'shop/compose.yml': file('web:1') }, (source) => ({
    ...source,
    git: undefined,
    env: { COLOR: 'teal' },
  }))
  await expect(runRule()).rejects.toMatchObject({ code: 'stack.revisionNotFound' })
  repository.commit('Update', { 'shop/compose.yml': file('web:2') })
  await run({ kind: 'stack.deployNewest', stack, from: { url: repository.url, path: 'shop' } })
  expect(await liveFile()).toMatch(/web:2[^]*teal/)
})

it('does not bring back a stack that was removed', async () => {
  await deployFirst({ 'shop/compose.yml': compose('web:1') })
  await run({ kind: 'service.remove', service: `${stack}_main` })
  await expect(runRule()).rejects.toMatchObject({ code: 'engine.notFound' })
})

it('rejects a new repository URL that contains credentials', () => {
  const from = { url: 'https://mia:token@127.0.0.1/shop.git' }
  expect(action.safeParse({ kind: 'stack.deployNewest', stack, from }).success).toBe(false)
})

it('keeps the storage node when a commit changes the service', async () => {
  const file = 'services:\n  main:\n    image: nginx:1.26\n    volumes: [data:/data]\nvolumes:\n  data:\n'
  await deployFirst({ 'shop/compose.yml': file })
  const changed = file.replace('1.26', '1.27\n    deploy:\n      labels: { tier: front }')
  repository.commit('Update', { 'shop/compose.yml': changed })
  expect(await runRule()).toMatchObject({ state: 'converged' })
  for (const text of ['nginx:1.27', 'tier', 'node.hostname==']) expect(await liveFile()).toContain(text)
})

it('runs a project’s command before each release, also after a rollback to a revision without it', async () => {
  const target = { connectionId, stack }
  const commit = (tag: string) =>
    repository.commit(tag, {
      'shop/compose.yml': `services:\n  main: { image: "web:${tag}", restart: always }`,
    })
  async function deployProject(choices: AdaptChoices) {
    const read = await app.handlers.stacks.readGit(
      { url: repository.url, ref: '', path: 'shop' },
      app.context,
    )
    const { source } = await app.handlers.stacks.adapt({ ...target, source: read, choices }, app.context)
    await deployBranch('always', () => source)
  }
  async function expectRun(tag: string) {
    commit(tag)
    const { steps } = await runRule()
    expect(steps.flatMap(({ facts }) => facts?.outcome ?? [])).toEqual(['completed', 'updated'])
  }
  commit('1')
  await deployProject({})
  await deployProject(toBeforeChoice('main', 'migrate'))
  await expectRun('2')

  const revision = (await revisions()).at(-1)?.id ?? ''
  const plan = await app.handlers.stacks.planRevision({ ...target, revision, prune: true }, app.context)
  await run({ kind: 'stack.restore', stack, revision, plan: plan.id })
  expect(await liveFile()).not.toContain('main-before')
  await expectRun('3')
  await expectRun('4')
})
