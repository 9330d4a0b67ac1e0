// Tests rotation against a stateful fake engine. It covers concurrent changes and updates that cannot be
// verified.
import { afterEach, beforeAll, describe, expect, it } from 'vitest'
import { z } from 'zod'
import { emptyClusterState } from '#core/state/clusterState.ts'
import type { StepStatus } from '#core/actions/acceptedAction.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { shouldRollBack, type GuardedDeploy, type SiteVerdict } from '#core/actions/siteCheckAfterDeploy.ts'
import { toolsWith } from '#testing/actions/actionDepsFixture.ts'
import { fakeEngine, type FakeEngine } from '#testing/engine/fakeEngine.ts'
import { rotateSecretOrConfig } from './rotateSecretOrConfig.ts'
import type { RotateAction } from './rotationPlan.ts'
import { startFastClock } from '#testing/fastClock.ts'

beforeAll(startFastClock)

const { signal } = new AbortController()
let fake: FakeEngine | undefined
afterEach(() => fake?.close())

const specBody = z.record(z.string(), z.unknown())
interface StoredService {
  readonly ID: string
  Spec: Record<string, unknown>
  Version: { Index: number }
  readonly tasks?: ReadonlyArray<{ readonly DesiredState: string }>
  UpdateStatus?: { State: string; Message: string }
}
const specUsing = (name: string, secret: string, mode: object = { Replicated: { Replicas: 0 } }) => ({
  Name: name,
  Mode: mode,
  TaskTemplate: {
    ContainerSpec: {
      Image: 'web:1',
      Secrets: [{ SecretID: `id-${secret}`, SecretName: secret, File: { Name: 'pw', Mode: 292 } }],
    },
  },
})
const service = (name: string, secret: string, overrides: Partial<StoredService> = {}): StoredService => ({
  ID: `id-${name}`,
  Version: { Index: 1 },
  Spec: specUsing(name, secret),
  ...overrides,
})
const secret = (Name: string, Labels = {}) => ({ ID: `id-${Name}`, Spec: { Name, Labels } })

/** @param onPoll called with the poll count each time a service is polled after its update */
async function rotate(
  {
    data,
    keep = 0,
    ...siteTools
  }: { readonly data: RotateAction['data']; readonly keep?: number } & Pick<ActionTools, 'guardSites'>,
  secrets: ReadonlyArray<ReturnType<typeof secret>>,
  services: StoredService[],
  onPoll: (service: StoredService, polls: number) => void = () => {},
) {
  const polls = new Map<string, number>()
  fake = await fakeEngine(({ method, path, url, body }) => {
    if (method === 'DELETE') return { status: 204, body: '' }
    if (path === '/secrets/create') return { status: 201, body: { ID: 'id-db_v2' } }
    if (path === '/secrets') return { body: secrets }
    if (path === '/services') return { body: services }
    if (path === '/tasks')
      return {
        body: services
          .flatMap(({ tasks = [] }) => tasks)
          .filter(({ DesiredState }) => url.includes(`"${DesiredState}"`)),
      }
    const stored = services.find(({ ID }) => path.startsWith(`/services/${ID}`))
    if (stored === undefined) return undefined
    if (method === 'POST') {
      stored.Spec = specBody.parse(body)
      stored.Version = { Index: stored.Version.Index + 1 }
      stored.UpdateStatus = { State: 'updating', Message: 'update in progress' }
      polls.set(stored.ID, 0)
      return { body: {} }
    }
    const seen = polls.get(stored.ID)
    if (seen !== undefined) {
      polls.set(stored.ID, seen + 1)
      onPoll(stored, seen + 1)
    }
    return services.includes(stored) ? { body: stored } : undefined
  })
  const { engine, requests } = fake
  const action: RotateAction = { kind: 'secret.rotate', secret: 'db', data, keep }
  const { follow, undo } = await rotateSecretOrConfig(action, { engine, tools: toolsWith(siteTools), signal })
  if (follow.kind !== 'steps') throw new Error('no steps')
  const tools = { engine: async () => engine, state: () => emptyClusterState({ state: 'idle' }) }
  let last: StepStatus | undefined
  for await (const progress of follow.run(tools, signal)) last = progress
  const changes = requests.filter(({ method }) => method !== 'GET')
  return { last, undo, sent: changes.map(({ method, path }) => `${method} ${path}`), changes }
}
const completeUpdate = (stored: StoredService): void => {
  stored.UpdateStatus = { State: 'completed', Message: 'update completed' }
}
const fresh = { data: { from: 'text', text: 'new' } } as const
const toSecond = { data: { from: 'version', name: 'db_v2' } } as const
const first = secret('db')
const second = secret('db_v2', { 'swarmdeck.version-of': 'db' })
const deleteOldRequest = 'DELETE /secrets/id-db'

it('omits the stack label from the new version, so removing the stack does not delete it', async () => {
  const labels = { 'com.docker.stack.namespace': 'shop', team: 'blue' }
  const { changes } = await rotate(fresh, [secret('db', labels)], [])
  expect(changes[0]?.body).toMatchObject({ Labels: { team: 'blue', 'swarmdeck.version-of': 'db' } })
  expect(changes[0]?.body).not.toHaveProperty(['Labels', 'com.docker.stack.namespace'])
})

it('keeps waiting for a service that is scaled during the rotation, and keeps the old version if it fails', async () => {
  const rotated = rotate(fresh, [first], [service('web', 'db')], (web, polls) => {
    if (polls === 2) web.Spec = { ...web.Spec, Labels: { scaled: 'yes' } }
    if (polls === 4) web.UpdateStatus = { State: 'paused', Message: 'update paused due to failure' }
  })
  await expect(rotated).rejects.toThrow(/^web failed to update to the new version.*paused due to failure/)
  expect(fake?.requests.map(({ method }) => method)).not.toContain('DELETE')
})

it('stops before removing anything if someone moves a service back to the old version', async () => {
  const services = [service('web', 'db'), service('worker', 'db')]
  const { last, sent } = await rotate(fresh, [first], services, (web, polls) => {
    if (polls === 2) web.Spec = specUsing('web', 'db')
  })
  expect(last).toMatchObject({
    state: 'superseded',
    detail: expect.stringMatching(
      /^During the rotation, someone else changed web so that it no longer uses db_v2\. No service uses db_v2/,
    ),
  })
  expect(sent).toEqual(['POST /secrets/create', 'POST /services/id-web/update'])
})

it('skips a service that is removed during the rotation', async () => {
  const services = [service('web', 'db')]
  const { last, sent } = await rotate(fresh, [first], services, (_, polls) => {
    if (polls === 2) services.pop()
  })
  expect(last?.steps).toMatchObject([{ state: 'skipped', detail: 'Someone else removed the service' }, {}])
  expect(sent).toContain(deleteOldRequest)
})

it('resumes a paused update to the new version without changing the spec', async () => {
  const paused = { UpdateStatus: { State: 'paused', Message: 'update paused due to failure' } }
  const services = [service('stuck', 'db_v2', paused), service('web', 'db_v2')]
  const { last, changes } = await rotate(toSecond, [first, second], services, completeUpdate)
  expect(last?.steps[0]).toMatchObject({ title: 'Resume the update of stuck to db_v2', state: 'done' })
  expect(changes[0]).toMatchObject({ path: '/services/id-stuck/update', body: specUsing('stuck', 'db_v2') })
  expect(changes[1]?.path).toBe('/secrets/id-db')
})

it('does not wait for a global service with no eligible node', async () => {
  const agent = service('agent', 'db', { Spec: specUsing('agent', 'db', { Global: {} }) })
  const { last, sent } = await rotate(fresh, [first], [agent])
  expect(last).toMatchObject({ state: 'converged', detail: '1 service uses db_v2' })
  expect(sent).toEqual(['POST /secrets/create', 'POST /services/id-agent/update', deleteOldRequest])
})

it('waits for a global timer between its runs, and keeps the old version if it fails', async () => {
  const next = { ID: 't1', ServiceID: 'id-prune', DesiredState: 'ready', Status: { State: 'ready' } }
  const timer = service('prune', 'db', { Spec: specUsing('prune', 'db', { Global: {} }), tasks: [next] })
  const rotated = rotate(fresh, [first], [timer], (stored) => {
    stored.UpdateStatus = { State: 'paused', Message: 'update paused due to failure' }
  })
  await expect(rotated).rejects.toThrow('prune failed to update')
  expect(fake?.requests.map(({ method }) => method)).not.toContain('DELETE')
})

it('offers undo only if no other service would move to the old version', async () => {
  const stored = { ...toSecond, keep: 1 }
  const alone = await rotate(stored, [first, second], [service('web', 'db')], completeUpdate)
  expect(alone.undo).toMatchObject({ secret: 'db_v2', data: { name: 'db' } })
  await fake?.close()
  const others = [service('web', 'db'), service('there', 'db_v2')]
  expect((await rotate(stored, [first, second], others, completeUpdate)).undo).toBeNull()
})

describe('the site check', () => {
  const listChanges = () =>
    fake?.requests.flatMap(({ method, path }) => (method === 'GET' ? [] : `${method} ${path}`))
  const updates = ['POST /secrets/create', 'POST /services/id-api/update', 'POST /services/id-web/update']

  function rotateWith(verdict: SiteVerdict) {
    const seen: { deploy?: GuardedDeploy; before?: unknown; after?: unknown } = {}
    const guardSites: ActionTools['guardSites'] = async (deploy) => {
      Object.assign(seen, { deploy, before: listChanges() })
      return async function* () {
        seen.after = listChanges()
        yield 'Checking'
        return verdict
      }
    }
    const services = [service('api', 'db'), service('web', 'db')]
    return { seen, rotated: rotate({ ...fresh, guardSites }, [first], services, completeUpdate) }
  }

  it('runs before any change, and again between the last update and the removal of old versions', async () => {
    const { seen, rotated } = rotateWith({ state: 'converged', detail: 'Not verified', isUnverified: true })
    const { last, sent } = await rotated
    expect(seen).toMatchObject({ deploy: { services: ['id-api', 'id-web'] }, before: [], after: updates })
    expect(sent).toEqual([...updates, deleteOldRequest])
    expect(last).toMatchObject({ state: 'converged', detail: '2 services use db_v2. Not verified' })
  })

  it('fails the rotation if a site is down, and keeps the old version', async () => {
    const { rotated } = rotateWith({ state: 'failed', detail: 'The site is down' })
    await expect(rotated).rejects.toThrow('The site is down. api and web use db_v2.')
    expect(listChanges()).toEqual(updates)
  })

  it('keeps the old version if the check is stopped', async () => {
    const { last, sent } = await rotateWith({ state: 'stopped', detail: 'Stopped' }).rotated
    expect([last?.state, sent]).toEqual(['stopped', updates])
  })

  it('does not roll back a rotation that a rule started', async () => {
    const { seen, rotated } = rotateWith({ state: 'converged', detail: 'Passed' })
    await rotated
    const deploys = [seen.deploy ?? expect.fail('no site check'), { services: ['id-web'] }]
    expect(deploys.map((deploy) => shouldRollBack(deploy, { ruleId: 'rule' }))).toEqual([false, true])
  })
})
