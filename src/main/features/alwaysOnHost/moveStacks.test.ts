import { expect, it, vi } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { stub } from '#testing/stub.ts'
import { owners } from '#core/store/secrets.ts'
import * as stacksFeature from '../stacks/index.ts'
import { findBranchTrackingProblem, moveStacks, planStacks, publishStacks } from './moveStacks.ts'

const revisionAt = (at: string, outcome = 'converged') => ({
  revision: { at, outcome },
  document: { images: { web: 'new.invalid/web', db: 'known.invalid/db' }, source: {} },
})
const history = [revisionAt('4', 'running'), revisionAt('3'), revisionAt('2'), revisionAt('1')]
const deps = {
  clusters: { snapshot: () => null },
  stacks: { revisions: { newest: () => [{ stack: 'shop' }], list: () => history } },
  savedCredentials: () => ({ username: 'ops', password: 'secret' }),
}

const deploy = { kind: 'stack.deployNewest', stack: 'shop' }
const scale = { kind: 'service.scale', service: 'shop_web' }
const services = ['shop', 'manual'].map((stack) => ({ name: `${stack}_web`, stack, labels: {} }))
const clusters = { snapshot: () => ({ services, nodes: [] }) }

it.each([
  ['no rule needs its files', scale, {}, []],
  ['a rule edits its files', { ...scale, stackFile: true }, {}, ['shop']],
  ['the source is uninstalled', scale, { copiesAllStacks: true }, ['shop']],
  [
    'its newer revisions came from the swarm',
    deploy,
    {
      stacks: {
        revisions: { ...deps.stacks.revisions, list: () => [{ ...revisionAt('2'), isImported: true }] },
      },
    },
    [],
  ],
])('decides whether to copy a stack if %s', async (_, action, overrides, copied) => {
  const client = {
    alwaysOn: { newestRevisions: async () => [{ stack: 'shop', at: '1' }] },
    apps: { logins: async () => [] },
    registries: { list: async () => [] },
  }
  const plan = await planStacks(
    stub({ id: 'a' }),
    stub([{ actions: [action] }]),
    stub({ client }),
    stub({ ...deps, clusters, ...overrides }),
  )
  expect([...plan.outdatedOnHost.keys()]).toEqual(copied)
})

it('publishes the local history of running stacks', async () => {
  const publish = vi.fn<() => Promise<void>>()
  const plan = { newest: new Set(['shop', 'removed']) }
  await publishStacks(
    stub(plan),
    'a',
    stub({ clusters, stacks: { history: { publish } } }),
    new AbortController().signal,
  )
  expect(publish.mock.calls).toEqual([['a', 'shop']])
})

it('copies only the finished revisions and the credentials that the host lacks, and reports a rejection', async () => {
  vi.spyOn(stacksFeature, 'exportRevision').mockImplementation(({ revision }) => stub(revision.at))
  const takeRevisions = vi
    .fn<() => Promise<void>>()
    .mockRejectedValue(new AppError('store.failed', 'Disk full.'))
  const takeRegistryLogin = vi.fn<() => Promise<void>>()
  const client = {
    alwaysOn: { newestRevisions: async () => [{ stack: 'shop', at: '1' }], takeRevisions, takeRegistryLogin },
    apps: { logins: async () => [] },
    registries: { list: async () => [{ server: 'known.invalid' }] },
  }
  const plan = await planStacks(
    stub({ id: 'a' }),
    stub([{ actions: [deploy] }]),
    stub({ client }),
    stub(deps),
  )
  expect((await moveStacks(plan, 'b', stub({ client }), stub(deps))).get('shop')).toContain('Disk full.')
  expect(takeRevisions.mock.calls).toMatchObject([[{ revisions: ['2', '3'] }]])
  expect(takeRegistryLogin.mock.calls).toMatchObject([[{ server: 'new.invalid' }]])
})

it('copies Git credentials only if a stack needs them and the host has none for that server', async () => {
  const toUrl = (name: string): string => `https://${name}.invalid`
  const saved = new Map(
    ['needed', 'known', 'unrelated'].map((name) => [owners.gitServer(toUrl(name)), `ops:${name}:token`]),
  )
  const revisions = {
    newest: () => ['needed', 'known', 'public'].map((stack) => ({ stack })),
    list: (_: string, stack: string) => [
      {
        ...revisionAt('1', 'running'),
        document: { images: {}, source: { git: { url: `${toUrl(stack)}/shop` } } },
      },
    ],
  }
  const store = { secrets: { get: (owner: string) => saved.get(owner) ?? null } }
  const gitDeps = { ...deps, store, stacks: { revisions } }
  const saveLogin = vi.fn<() => Promise<void>>()
  const client = {
    alwaysOn: { newestRevisions: async () => [] },
    apps: { logins: async () => [{ server: toUrl('known') }], saveLogin },
    registries: { list: async () => [] },
  }
  const plan = await planStacks(stub({ id: 'a' }), [], stub({ client }), stub(gitDeps))
  await moveStacks(plan, 'b', stub({ client }), stub(gitDeps))
  expect(saveLogin.mock.calls).toEqual([[{ url: toUrl('needed'), username: 'ops', token: 'needed:token' }]])
})

it.each([
  ['/srv/shop', 'converged', 'is a folder on this computer'],
  ['https://git.invalid/shop', 'running', 'is being deployed'],
])('keeps the rule that deploys %s here if the last deploy is %s', (url, outcome, message) => {
  const plan = {
    newest: new Map([['shop', revisionAt('1', outcome)]]),
    repositories: new Map([['shop', url]]),
  }
  expect(findBranchTrackingProblem('shop', stub(plan))).toContain(message)
})
