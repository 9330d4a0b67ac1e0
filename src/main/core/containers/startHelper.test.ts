import { hostname } from 'node:os'
import { expect, onTestFinished, test } from 'vitest'
import { localImageName } from '#shared/apps/localImages.ts'
import { FakeNode } from '#testing/backups/fakeNode.ts'
import { errorResponse, fakeEngine, type FakeResponse } from '#testing/engine/fakeEngine.ts'
import { detectShell } from '../../features/images/healthCheckSupport.ts'
import { cleanUpScratch, scratchLabel } from './scratchContainers.ts'
import { startHelper, type HelperOptions } from './startHelper.ts'

const { signal } = new AbortController()
const options = { purpose: 'keep', needs: 'files', about: 'a test', image: 'web:1', logins: null } as const
const listNames = (node: FakeNode) => [...node.containers.keys()]

/** Starts a helper, and makes it look as if its process had crashed. */
async function abandonHelper(node: FakeNode, more: Partial<HelperOptions>): Promise<void> {
  const { id } = await startHelper(node.engine, { ...options, ...more }, signal)
  const labels = node.containers.get(id)?.config.Labels ?? {}
  if (scratchLabel in labels) labels[scratchLabel] = `${hostname()} ${process.pid} earlier-instance`
}

test('a helper has its purpose in its name and label, and survives a cleanup until its block ends', async () => {
  const node = new FakeNode()
  {
    await using helper = await startHelper(node.engine, options, signal)
    await cleanUpScratch(node.engine, signal)
    expect(node.containers.get(helper.id)).toMatchObject({
      name: expect.stringMatching(/^swarmdeck-keep-/),
      state: 'created',
      config: { Labels: { 'swarmdeck.helper': 'keep' } },
    })
  }
  expect(listNames(node)).toEqual([])
})

test.each<[Partial<HelperOptions>, boolean]>([
  [{ needs: 'files' }, true],
  [{ needs: 'shell' }, true],
  [{ needs: 'shell', afterCrash: 'letFinish' }, false],
  [{ needs: 'files', afterCrash: 'letFinish' }, true],
  [{ needs: 'files', afterCrash: 'keep' }, false],
])('after a crash, the cleanup removes a helper with %j: %s', async (more, isRemoved) => {
  const node = new FakeNode()
  await abandonHelper(node, more)
  await cleanUpScratch(node.engine, signal)
  expect(listNames(node)).toHaveLength(isRemoved ? 0 : 1)
})

test('an exclusive helper replaces its namesake, and removes the leftovers of a crash', async () => {
  const node = new FakeNode()
  await abandonHelper(node, {})
  node.addContainer('only', {})
  await startHelper(node.engine, { ...options, name: 'only', isExclusive: true }, signal)
  expect([...node.containers.values()]).toMatchObject([{ name: 'only', state: 'created' }])
})

test('a check for a shell removes only the leftovers of other such checks', async () => {
  const node = new FakeNode()
  await abandonHelper(node, { purpose: 'probe' })
  await abandonHelper(node, { name: 'other' })
  await detectShell(node.engine, 'web:1', signal)
  expect(listNames(node)).toEqual(['other'])
})

test.each([
  [`${localImageName('shop_build')}@sha256:${'5'.repeat(64)}`, 2],
  [`${localImageName('shop_build')}:555555555555`, 3],
])('only a successful check of a digest for a shell is reused: %s', async (image, creates) => {
  const fake = await fakeEngine(({ method, path }) => {
    if (fake.requests.length === 1) return errorResponse(500, 'the disk is full')
    return method === 'HEAD' ? { status: 404 } : { body: path.endsWith('/create') ? { Id: 'id' } : [] }
  })
  onTestFinished(() => fake.close())
  await expect(detectShell(fake.engine, image, signal)).rejects.toThrow('the disk is full')
  expect(await detectShell(fake.engine, image, signal)).toBe(false)
  expect(await detectShell(fake.engine, image, signal)).toBe(false)
  expect(fake.requests.filter(({ path }) => path.endsWith('/create'))).toHaveLength(creates)
})

test.each<[string, string, FakeResponse, number]>([
  ['cannot start', '/start', errorResponse(500, 'no such program'), 1],
  ['may exist after a lost connection', '/create', { disconnect: true }, 1],
  ['belongs to someone else', '/create', errorResponse(409, 'the name is in use'), 0],
])('removes a failed helper unless it is foreign: it %s', async (_, failing, response, count) => {
  const fake = await fakeEngine(({ path }) => (path.endsWith(failing) ? response : { body: { Id: 'id' } }))
  onTestFinished(() => fake.close())
  await expect(startHelper(fake.engine, { ...options, needs: 'shell' }, signal)).rejects.toThrow(/./)
  expect(fake.requests.filter(({ method }) => method === 'DELETE')).toHaveLength(count)
})
