import { expect, it, vi } from 'vitest'
import { AppError } from '../../../shared/errors.ts'
import { stub } from '../../../testing/stub.ts'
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
