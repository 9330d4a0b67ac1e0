// Tests removing a stack when services outside the stack use some of its objects.
import { afterEach, expect, it } from 'vitest'
import { emptyClusterState } from '#core/state/clusterState.ts'
import type { StepStatus } from '#core/actions/acceptedAction.ts'
import { fakeEngine, type FakeEngine } from '#testing/engine/fakeEngine.ts'
import { toolsWith } from '#testing/actions/actionDepsFixture.ts'
import { removeStack, type RemoveStackAction } from './removeStack.ts'
import { stackRemovalPreview } from './stackRemovalPreview.ts'

const { signal } = new AbortController()
const action: RemoveStackAction = {
  kind: 'stack.remove',
  stack: 'shop',
  volumes: [{ node: 'n1', name: 'shop_data' }],
}
const state = async () => emptyClusterState({ state: 'idle' })
let fake: FakeEngine | undefined
afterEach(() => fake?.close())

const stackLabels = { 'com.docker.stack.namespace': 'shop' }
const stackObject = (name: string, more = {}) => ({
  ID: `id-${name}`,
  Version: { Index: 1 },
  Spec: { Name: `shop_${name}`, Labels: stackLabels, ...more },
})

/**
 * @param users the names of services outside the `shop` stack. Each uses that stack's `key` secret and
 * `front` network.
 */
async function swarm(users: readonly string[], secrets = ['key', 'pin'], configs = ['motd']) {
  const uses = {
    Networks: [{ Target: 'id-front' }],
    ContainerSpec: { Secrets: [{ SecretID: 'id-key' }], Mounts: [{ Type: 'volume', Source: 'media' }] },
  }
  const responses: Record<string, unknown[]> = {
    '/services': [
      stackObject('web', { TaskTemplate: uses }),
      ...users.map((Name) => ({ ...stackObject(Name), Spec: { Name, TaskTemplate: uses } })),
    ],
    '/secrets': secrets.map((name) => stackObject(name)),
    '/configs': configs.map((name) => stackObject(name)),
    '/networks': ['front', 'back'].map((name) => ({
      Id: `id-${name}`,
      Name: `shop_${name}`,
      Labels: stackLabels,
    })),
    '/tasks': [],
  }
  let hasRemoved = false
  fake = await fakeEngine(({ method, path, query }) => {
    // After deleting the networks, the removal polls until they are gone. Report them as gone immediately.
    if (method === 'GET' && query.has('filters') && hasRemoved) return { body: [] }
    if (method === 'GET') return { body: responses[path] ?? [] }
    if (users.length > 0 && /id-(?:key|front)$/.test(path)) {
      return {
        status: 500,
        body: { message: `rpc error: code = FailedPrecondition desc = ${path} is in use` },
      }
    }
    hasRemoved = true
    return { status: 204, body: null }
  })
  return fake
}

async function remove({ engine }: FakeEngine) {
  const tools = toolsWith({
    clusterState: state,
    nodeHost: async () => ({
      address: 'root@n1',
      shell: () => Promise.reject(new Error('no shell here')),
      engine: async () => engine,
      close: async () => {},
    }),
  })
  const { follow } = await removeStack(engine, action, tools, signal)
  if (follow.kind !== 'steps') throw new Error('expected a multi-step operation')
  const updates: StepStatus[] = []
  let error: unknown = null
  try {
    const steps = { engine: async () => engine, state: () => emptyClusterState({ state: 'idle' }) }
    for await (const each of follow.run(steps, signal)) updates.push(each)
  } catch (thrown) {
    error = thrown
  }
  return { error, last: updates.at(-1) }
}

it('skips objects in use, and reports them with their users', async () => {
  const engine = await swarm(['mail_web', 'cron'])
  const { error, last } = await remove(engine)
  expect(error).toMatchObject({ code: 'engine.conflict' })
  expect(String(error)).toContain(
    'Part of this stack is still in use. Removed: 1 service, 1 secret, 1 config, network shop_back and volume shop_data on n1; ' +
      'the rest of the stack remains. In use: secret shop_key (used by mail_web and cron); network shop_front (used by mail_web and cron).',
  )
  expect(last?.steps.map((step) => [step.title, step.state])).toEqual([
    ['Remove 1 service', 'done'],
    ['Remove 2 secrets', 'failed'],
    ['Remove 1 config', 'done'],
    ['Wait for tasks to stop', 'done'],
    ['Remove 2 networks', 'failed'],
    ['Remove volume shop_data on n1', 'done'],
  ])
})

it('succeeds if nothing is in use', async () => {
  const { error, last } = await remove(await swarm([]))
  expect(error).toBeNull()
  expect(last).toMatchObject({ state: 'converged', detail: 'shop was removed' })
})

const preview = async ({ engine }: FakeEngine, { volumes } = action) => {
  const result = await stackRemovalPreview(engine, state, { ...action, volumes }, toolsWith({}), signal)
  return { note: result.note, texts: result.consequences.map(({ text }) => text) }
}

it('previews objects in use, and does not count them as removed', async () => {
  const { texts } = await preview(await swarm(['mail_web']))
  expect(texts).toEqual(
    expect.arrayContaining([
      '1 secret, 1 config and 1 network will also be removed.',
      'The value of 1 secret will be lost.',
      'Secret shop_key will be kept because mail_web uses it.',
      'Network shop_front will be kept because mail_web uses it.',
    ]),
  )
})

it('uses the singular if only one network is removed with the services', async () => {
  const { texts } = await preview(await swarm(['mail_web'], ['key'], []))
  expect(texts).toContain('1 network will also be removed.')
})

it('previews other users of a selected volume, and does not count it as removed', async () => {
  const volumes = [...action.volumes, { node: 'n1', name: 'media' }]
  const { texts } = await preview(await swarm(['mail_web']), { ...action, volumes })
  expect(texts).toContain('Volume media will be kept because mail_web uses it.')
  expect(texts).toContain('1 volume will be removed, including all data.')
})

it('says that unselected volumes are kept, without counting them', async () => {
  const engine = await swarm([])
  const none = await preview(engine, { ...action, volumes: [] })
  expect(none.texts).toContain('Volumes and their data will stay on the nodes.')
  const { texts } = await preview(engine)
  expect(texts).toContain('1 volume will be removed, including all data.')
  expect(texts).toContain('All other volumes and their data will stay on the nodes.')
})

it('offers a rollback only if no secret is lost', async () => {
  const lost = await preview(await swarm([]))
  expect(lost.texts).toContain('The values of 2 secrets will be lost.')
  expect(lost.note).toContain('add the secret files')
  await fake?.close()
  const kept = await preview(await swarm([], []))
  expect(kept.texts.join()).not.toContain('lost')
  expect(kept.note).toContain('redeploy the stack with a rollback')
})
