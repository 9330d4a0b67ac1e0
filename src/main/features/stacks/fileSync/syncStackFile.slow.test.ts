// These tests are slow because the demo engine takes time to complete a service update.
import { afterAll, beforeAll, beforeEach, expect, onTestFinished, test, vi } from 'vitest'
import { testApp, type TestApp } from '#testing/appFixture.ts'
import { createAuthority } from '#testing/apps/testCertificates.ts'
import * as secretValues from '#core/containers/readSecretValues.ts'
import { startFastClock } from '#testing/fastClock.ts'
import { testStack } from '#testing/stacks/testStack.ts'
import { TestRepository } from '#testing/stacks/repositoryFixture.ts'

beforeAll(startFastClock)

let app: TestApp
let connectionId: string
let stack: string
let service: string
let shop: ReturnType<typeof testStack>
let stackCount = 0

beforeAll(async () => {
  app = await testApp()
  const draft = { name: 'demo', readOnly: false, endpoint: { kind: 'demo', nodes: 1, services: 1 } } as const
  connectionId = (await app.handlers.connections.add(draft, app.context)).id
})
afterAll(() => app.close())
beforeEach(() => {
  stack = `shop${(stackCount += 1)}`
  service = `${stack}_web`
  shop = testStack(app, connectionId, stack)
})

const compose = (web = 'web:1', api = 'api:1', onFailure = 'pause'): string => `services:
  web:
    image: ${web} # The storefront
    secrets: [token]
    configs: [motd]
    deploy:
      update_config: {failure_action: ${onFailure}}
  api:
    image: ${api}
    secrets: [token]
    deploy: {replicas: 0}
secrets:
  # For the payment provider
  token:
    file: token.txt
configs:
  motd: {file: motd.txt}
`
const files = (text: string) => ({ 'compose.yml': text, 'token.txt': 'first', 'motd.txt': 'hello' })
const deploy = (text = compose(), env = {}) =>
  shop.deploy({
    files: Object.entries(files(text)).map(([path, content]) => ({ path, text: content })),
    compose: ['compose.yml'],
    env,
  })
const setImage = (image: string, stackFile = true) =>
  shop.run({ kind: 'service.image', service, image, stackFile })
const rollBack = (name = service) => shop.run({ kind: 'service.rollback', service: name })
const expectFile = async (text: string) => {
  expect(await shop.savedText()).toBe(text)
  expect(await shop.redeploy()).toEqual([])
}

test('a saved change creates a revision instead of drift, and can be undone', async () => {
  await deploy()
  const changes = [{ field: 'labels', name: 'team', to: 'blue' } as const]
  const edited = await shop.run({ kind: 'service.edit', service, changes, stackFile: true })
  await expectFile(compose().replace('pause}\n', 'pause}\n      labels:\n        team: blue\n'))
  await shop.run(edited.undo)
  await expectFile(compose())
  const scaled = await shop.run({ kind: 'service.scale', service, replicas: 2, stackFile: true })
  expect(await shop.savedText()).toMatch(/replicas: 2\n/)
  await shop.run(scaled.undo)
  await expectFile(compose())
  expect((await shop.revisions()).map(({ outcome }) => outcome)).toEqual(Array(5).fill('converged'))
})

test('a rollback takes a crashing image out of the file', async () => {
  await deploy()
  expect(await setImage('web:broken')).toMatchObject({ state: 'paused' })
  const { stackFile } = await shop.preview({ kind: 'service.rollback', service })
  expect(stackFile).toEqual({ path: 'compose.yml', now: compose('web:broken'), after: compose() })
  await rollBack()
  await expectFile(compose())
})

test('a rollback keeps later edits to other services, and can be undone', async () => {
  await deploy()
  await setImage('web:2')
  await shop.run({ kind: 'service.image', service: `${stack}_api`, image: 'api:2', stackFile: true })
  const { undo } = await rollBack()
  await expectFile(compose('web:1', 'api:2'))
  await shop.run(undo)
  await expectFile(compose('web:2', 'api:2'))
})

test('a rollback leaves the file alone if asked to, or if the file lacks the version', async () => {
  await deploy()
  await setImage('web:2', false)
  await setImage('web:3', false)
  const { undo } = await rollBack()
  expect(undo).toMatchObject({ stackFile: false })
  expect(await shop.revisions()).toHaveLength(1)
  await setImage('web:4')
  await shop.run({ kind: 'service.rollback', service, stackFile: false })
  expect(await shop.savedText()).toBe(compose('web:4'))
})

test('a rollback after a failed deploy restores a variable', async () => {
  await deploy(compose('web:${TAG}'), { TAG: '1' })
  expect((await deploy(compose('web:${TAG}'), { TAG: 'broken' })).state).not.toBe('converged')
  await rollBack()
  await expectFile(compose('web:${TAG}'))
})

test('Docker’s automatic rollback takes a saved edit out of the file, and a deploy’s files get a warning', async () => {
  const text = compose('web:1', 'api:1', 'rollback')
  await deploy(text)
  expect(await setImage('web:broken')).toMatchObject({ state: 'rolledBack' })
  await vi.waitFor(() => expectFile(text))
  expect(await deploy(text.replace('web:1', 'web:broken'))).toMatchObject({ state: 'rolledBack' })
  expect(await shop.redeploy()).toContain('plan.rolledBack')
})

test('rolling back a commit’s services does not block the commit that fixes them', async () => {
  const repository = new TestRepository()
  onTestFinished(() => repository.remove())
  repository.commit('Start', files(compose()))
  await shop.deploy(
    await app.handlers.stacks.readGit({ url: repository.url, ref: '', path: '' }, app.context),
  )
  const commit = (text: string) => {
    repository.commit('Release', files(text))
    return shop.run({ kind: 'stack.deployNewest', stack }, 'rule')
  }
  await commit(compose('web:2', 'api:2'))
  expect((await rollBack()).log.map(({ text }) => text).join()).toContain('comes from commit')
  await rollBack(`${stack}_api`)
  await expectFile(compose())
  await commit(compose('web:3', 'api:3'))
  await expectFile(compose('web:3', 'api:3'))
})

test('a rotation declares the new version, and its undo restores the declaration', async () => {
  await deploy()
  const data = { from: 'text', text: 'second' } as const
  const rotation = { kind: 'secret.rotate', secret: `${stack}_token`, data } as const
  const { stackFile, consequences } = await shop.preview(rotation)
  expect(stackFile?.after).toBe(`secrets:\n  token:\n    external: true\n    name: ${stack}_token_v2\n`)
  expect(consequences.at(-1)?.text).toBe('The next deploy of the stack will keep this change.')
  const { undo } = await shop.run(rotation)
  await expectFile(compose().replace('file: token.txt', `external: true\n    name: ${stack}_token_v2`))
  await shop.run(undo)
  await expectFile(compose())

  for (const version of ['v2', 'v3']) {
    await shop.run({
      kind: 'config.rotate',
      config: `${stack}_motd${version === 'v2' ? '' : '_v2'}`,
      data,
      keep: 0,
    })
    await expectFile(compose().replace('file: motd.txt', `external: true, name: ${stack}_motd_${version}`))
  }
  await shop.run({ ...rotation, stackFile: false })
  expect(await shop.redeploy()).toContain(`drift ${service}`)
})

test('a renewal saves the certificate and its key in one revision, as does its undo', async () => {
  const { issue } = createAuthority()
  const [old, next] = [issue(['shop.test']), issue(['shop.test'])]
  const read = vi.spyOn(secretValues, 'readSecretValues').mockImplementation(async (secrets) => ({
    values: new Map(secrets.map(({ id, name }) => [id, btoa(name.endsWith('_v2') ? next.key : old.key)])),
    problem: '',
  }))
  onTestFinished(() => read.mockRestore())
  const text = compose().replace('    secrets: [token]\n    deploy: {replicas', '    deploy: {replicas')
  const contents = { 'compose.yml': text, 'token.txt': old.key, 'motd.txt': old.chain }
  const sources = Object.entries(contents).map(([path, content]) => ({ path, text: content }))
  await shop.deploy({ files: sources, compose: ['compose.yml'], env: {} })
  const data = { from: 'text', text: next.chain } as const
  const { undo } = await shop.run({ kind: 'config.rotate', config: `${stack}_motd`, data, key: next.key })
  await expectFile(
    text
      .replace('file: token.txt', `external: true\n    name: ${stack}_token_v2`)
      .replace('file: motd.txt', `external: true, name: ${stack}_motd_v2`),
  )
  await shop.run(undo)
  await expectFile(text)
})
