import { expect, it, vi } from 'vitest'
import { AppError } from '../../../shared/errors.ts'
import { stub } from '../../../testing/stub.ts'
import { owners } from '../../core/store/secrets.ts'
import * as stacksFeature from '../stacks/index.ts'
import { findBranchTrackingProblem, moveStacks, planStacks } from './moveStacks.ts'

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
  const plan = await planStacks(stub({ id: 'a' }), [], stub({ client }), stub(deps))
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
