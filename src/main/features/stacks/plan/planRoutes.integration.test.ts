// Domains of a project from Git, and of one that is too large to share. upDomain.integration.test.ts has the rest.
import { randomBytes } from 'node:crypto'
import { expect, onTestFinished, test, vi } from 'vitest'
import type { Access } from '#shared/access/access.ts'
import { action } from '#shared/actions/index.ts'
import { readRoute, type DomainOptions } from '#shared/compose/projectDomains.ts'
import { stackSource, type StackSource } from '#shared/model/swarm/stack.ts'
import { TestRepository } from '#testing/stacks/repositoryFixture.ts'
import { startSharedSwarm } from '#testing/stacks/sharedSwarm.ts'

vi.setConfig({ testTimeout: 90_000 })

type User = Awaited<ReturnType<Awaited<ReturnType<typeof startSharedSwarm>>['connect']>>
const compose = (port: number, more = '') =>
  `services:\n  web:\n    image: nginx:1.27\n    ports: ["8080:${port}"]\n    deploy: { replicas: 0 }\n${more}`
const address = { domains: ['shop.test'], path: '/shop', user: 'mia', headers: { A: '$b' } }
const withDomain = { domains: { web: { ...address, password: 'pa$$word' } }, email: 'ops@shop.test' }

async function plan(
  { app: { handlers, context }, connectionId }: User,
  files: StackSource,
  options: DomainOptions,
) {
  const target = { connectionId, stack: 'shop' }
  const { source } = await handlers.stacks.adapt({ ...target, source: files, choices: {} }, context)
  const request = { ...target, source, prune: false, resolveImage: 'always', ...options } as const
  return {
    kind: 'stack.deploy',
    stack: 'shop',
    plan: (await handlers.stacks.plan(request, context)).id,
  } as const
}

async function readWebRoute({ app: { handlers, context }, connectionId }: User) {
  const { members } = await handlers.stacks.get({ connectionId, stack: 'shop' }, context)
  return readRoute('shop_web', members[0]?.labels ?? {})
}

test('a new commit keeps the address, also after a force push', async () => {
  const ada = await (await startSharedSwarm()).connect('ada')
  const repository = new TestRepository()
  onTestFinished(() => repository.remove())
  repository.commit('Start', { 'compose.yaml': compose(80) })
  const { handlers, context } = ada.app
  const files = await handlers.stacks.readGit({ url: repository.url, ref: '', path: '' }, context)
  const deploy = await plan(ada, files, withDomain)
  const access: Access = {
    id: 'scoped',
    role: 'admin',
    clusters: null,
    stacks: { names: new Set(['shop']), check: async () => {}, has: () => true },
    find: () => ({}),
    checkSource: () => {},
  }
  const scoped = { ...context, caller: { ...context.caller, access } }
  await expect(
    handlers.actions.run({ connectionId: ada.connectionId, action: action.parse(deploy) }, scoped),
  ).rejects.toThrow('Setting up Traefik needs access to all stacks.')
  expect(await ada.run(deploy)).toMatchObject({ state: 'converged' })
  expect(await ada.redeploy()).toEqual([])

  for (const port of [81, 82]) {
    repository.commit('Move', { 'compose.yaml': compose(port) })
    if (port === 82) repository.squash('Rewrite')
    expect(await ada.run({ kind: 'stack.deployNewest', stack: 'shop' })).toMatchObject({ state: 'converged' })
    expect(await readWebRoute(ada)).toMatchObject({ ...address, port })
  }
})

test.each([
  ['a new name', { web: { domains: ['memo.test'] } }],
  ['a new port', { web: { domains: ['shop.test'], port: 81 } }],
  ['a new password', { web: { password: 'other' } }],
  ['a removed password', { web: { user: '' } }],
  ['a removal', { web: { domains: [] } }],
])(
  'the undo of %s brings the address back, and the undo of the first domain removes it',
  async (_, domains) => {
    const ada = await (await startSharedSwarm()).connect('ada')
    const files = stackSource.parse({
      files: [{ path: 'compose.yaml', text: compose(80) }],
      compose: ['compose.yaml'],
    })
    await ada.run(await plan(ada, files, {}))
    const first = await ada.run(await plan(ada, files, withDomain))
    const route = await readWebRoute(ada)
    const change = await ada.run(await plan(ada, files, { domains }))
    expect(await readWebRoute(ada)).not.toEqual(route)
    expect(JSON.stringify(change)).not.toContain('$2b$')
    expect(await ada.run(change.undo)).toMatchObject({ state: 'converged' })
    expect(await readWebRoute(ada)).toEqual(route)
    await ada.run(first.undo)
    expect(await readWebRoute(ada)).toBeNull()
  },
)

test('the undo of a new name says which name returns and which one ends', async () => {
  const ada = await (await startSharedSwarm()).connect('ada')
  const files = stackSource.parse({
    files: [{ path: 'compose.yaml', text: compose(80) }],
    compose: ['compose.yaml'],
  })
  await ada.run(await plan(ada, files, withDomain))
  const { undo } = await ada.run(await plan(ada, files, { domains: { web: { domains: ['memo.test'] } } }))
  const { intro } = await ada.app.handlers.actions.preview(
    { connectionId: ada.connectionId, action: undo! },
    ada.app.context,
  )
  expect(intro).toMatch(/^Traefik will route shop\.test.* memo\.test\/shop will no longer be routed there\. /)
})

test('another installation keeps the address of a revision whose files it cannot read', async () => {
  const { connect } = await startSharedSwarm()
  const configs = ['a', 'b'].map((path) => ({ path, text: randomBytes(600_000).toString('base64') }))
  const toSource = (text: string, others: typeof configs = []) =>
    stackSource.parse({ files: [{ path: 'compose.yaml', text }, ...others], compose: ['compose.yaml'] })
  const ada = await connect('ada')
  await ada.run(
    await plan(ada, toSource(compose(80, 'configs: {a: {file: a}, b: {file: b}}'), configs), withDomain),
  )
  const route = await readWebRoute(ada)
  const bob = await connect('bob')
  expect(await bob.revisions()).toMatchObject([{ filesUnavailable: true }])
  expect(await bob.run(await plan(bob, toSource(compose(81)), {}))).toMatchObject({ state: 'converged' })
  expect(await readWebRoute(bob)).toEqual({ ...route, port: 81 })
})
