// Tests image update rules and their stored state. The fake Docker engine has one service and a registry.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, afterEach, beforeEach, describe, expect, test } from 'vitest'
import { z } from 'zod'
import { action, type ActionOf } from '#shared/actions/index.ts'
import { automationRule } from '#shared/state/automation.ts'
import type { OperationState } from '#shared/state/operation.ts'
import { imageOf } from '#shared/services/dockerSpec.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { runAction } from '#testing/actions/runAction.ts'
import { toolsWith } from '#testing/actions/actionDepsFixture.ts'
import { fakeEngine, type FakeEngine } from '#testing/engine/fakeEngine.ts'
import { rawSpec, type RawSpec } from '#core/state/read/rawService.ts'
import { createRuleStore, type RuleStore } from './ruleStore.ts'
import { imageRuleTools, MAX_REJECTED_IMAGES, withImageState } from './imageRuleState.ts'
import { openStore, type Store } from '#core/store/store.ts'
import { rulePreflight } from '#testing/actions/preflightFixture.ts'

const digest = (build: string): string => `sha256:${build.padStart(64, '0')}`
const pinned = (tag: string, build: string): string => `${tag}@${digest(build)}`
const caller = { via: 'rest', user: 'rule', ruleId: 'rule' } as const
const { signal } = new AbortController()

let dataDir: string
let store: Store
let engine: FakeEngine
let ruleStore: RuleStore
let service: { Spec: RawSpec; PreviousSpec: RawSpec | null; UpdateStatus: { State: string } | null }
let tasks: Array<{ image: string; state: string }>
/** Maps each tag to a build number, or to the error that the registry returns. */
let registry: Record<string, string | { status: number; message: string }>
let duringLookup: () => void

const current = (): string => imageOf(service.Spec)
const updates = (): number => engine.requests.filter(({ path }) => path.endsWith('/update')).length

function deploy(image: string, state = 'completed'): void {
  const Spec = { ...service.Spec, TaskTemplate: { ContainerSpec: { Image: image } } }
  service = { Spec, PreviousSpec: service.Spec, UpdateStatus: { State: state } }
}

/** Simulates scaling the service. Like any change, this erases Docker's record of the previous update. */
function scale(): void {
  service = { ...service, PreviousSpec: service.Spec, UpdateStatus: null }
}

beforeAll(async () => {
  dataDir = mkdtempSync(join(tmpdir(), 'image-rules-'))
  const unused = (): Promise<never> => Promise.reject(new Error('not used'))
  const secrets = { persistent: false, reason: 'tests', seal: unused, open: unused } as const
  store = await openStore({ dataDir, secrets, log: () => {} })
  const endpoint = { kind: 'local', socket: join(dataDir, 'unused.sock') } as const
  store.connections.insert({ id: 'c', name: 'lab', readOnly: false, endpoint, createdAt: '2026-01-01' })
  ruleStore = createRuleStore(store.database)
})
afterAll(() => {
  store.close()
  rmSync(dataDir, { recursive: true, force: true })
})

beforeEach(async () => {
  ruleStore.remove('rule')
  const TaskTemplate = { ContainerSpec: { Image: pinned('web:1.0', 'a') } }
  service = {
    Spec: { Name: 'web', TaskTemplate, Mode: { Replicated: {} } },
    PreviousSpec: null,
    UpdateStatus: null,
  }
  tasks = []
  registry = { 'web:1.0': 'a', 'web:2.0': '2a' }
  duringLookup = () => {}
  engine = await fakeEngine(({ path, body }) => {
    if (path.endsWith('/update')) {
      deploy(imageOf(rawSpec.parse(body)))
      return { body: {} }
    }
    if (path.startsWith('/services/')) return { body: { ID: 'id-web', Version: { Index: 1 }, ...service } }
    if (path === '/tasks')
      return {
        body: tasks.map(({ image, state }, index) => ({
          ID: `task${index}`,
          ServiceID: 'id-web',
          DesiredState: 'complete',
          Status: { State: state },
          Spec: { ContainerSpec: { Image: image } },
        })),
      }
    duringLookup()
    const found = registry[decodeURIComponent(path.split('/')[2] ?? '')] ?? {
      status: 404,
      message: 'manifest unknown',
    }
    if (typeof found !== 'string') return { status: found.status, body: { message: found.message } }
    return { body: { Descriptor: { digest: digest(found) } } }
  })
})
afterEach(() => engine.close())

type Fields = Partial<ActionOf<'service.image'>>
const imageAction = (fields: Fields) =>
  action.parse({ kind: 'service.image', service: 'web', image: 'web:1.0', ...fields })
const storedActions = () => ruleStore.find('rule')?.rule.actions ?? []

/** Creates or edits the rule. With `isLegacy`, stores it without image state, as earlier releases did. */
function saveRule(fields: Fields, { isLegacy = false, once = false } = {}): void {
  const given = [imageAction(fields)]
  const actions = isLegacy ? given : withImageState(given, storedActions(), current)
  const when = { kind: 'schedule', words: '', cron: '0 3 * * *', timeZone: 'UTC', once }
  ruleStore.save(
    automationRule.parse({ id: 'rule', connectionId: 'c', name: 'r', on: true, by: 'ada', when, actions }),
    null,
  )
}

/** @param finalState null if Swarmdeck stops before the update finishes */
async function runRule(finalState: OperationState | null = 'converged', more: Partial<ActionTools> = {}) {
  const tools = toolsWith({
    caller,
    preflight: rulePreflight,
    logins: async () => null,
    ...imageRuleTools(ruleStore, caller),
    ...more,
  })
  const accepted = await runAction(action.parse(storedActions()[0]), { engine: engine.engine, tools, signal })
  if (finalState !== null) accepted.onEnd?.(finalState, '')
  return accepted.follow.kind
}

async function expectRejection(code: string): Promise<void> {
  const before = updates()
  await expect(runRule()).rejects.toMatchObject({ code })
  expect(updates()).toBe(before)
}

async function expectNothingSent(): Promise<void> {
  const before = updates()
  expect(await runRule()).toBe('nothing')
  expect(updates()).toBe(before)
}

describe.each<Fields>([{ newest: 'build' }, {}])('a rule with %j', (fields) => {
  beforeEach(() => saveRule(fields))

  test('does not update the service if the digest is unchanged, and rolls out a new digest', async () => {
    await expectNothingSent()
    registry['web:1.0'] = 'b'
    await runRule()
    expect(current()).toBe(pinned('web:1.0', 'b'))
  })

  test('uses up a Docker Hub pull only for an update', async () => {
    let lookups = 0
    duringLookup = () => void (lookups += 1)
    const runWithBuild = (build: string) => {
      registry['web:1.0'] = build
      return runRule('converged', { readHubDigest: async () => digest(build) })
    }
    await runWithBuild('a')
    expect(lookups).toBe(0)
    await runWithBuild('b')
    expect(current()).toBe(pinned('web:1.0', 'b'))
    deploy(pinned('web:1.0', 'a'))
    await runWithBuild('b')
    expect([lookups, updates()]).toEqual([1, 1])
  })

  test('explains the pull limit', async () => {
    registry['web:1.0'] = { status: 429, message: 'toomanyrequests: Too Many Requests' }
    await expect(runRule()).rejects.toMatchObject({ hint: expect.stringContaining('pull limit') })
  })

  test.each([
    [500, 'connection refused'],
    [404, 'manifest unknown'],
    [401, 'unauthorized'],
  ])('changes nothing if the lookup fails with %i', async (status, message) => {
    registry['web:1.0'] = { status, message }
    await expectRejection('image.unresolved')
  })

  test.each([
    ['automatically', 'rolledBack'],
    ['by a person', 'converged'],
    ['after it paused', 'paused'],
    ['while Swarmdeck was stopped', null],
  ] as const)(
    'does not retry a digest that was rolled back %s, even after an edit',
    async (_, finalState) => {
      registry['web:1.0'] = 'bad'
      await runRule(finalState)
      deploy(pinned('web:1.0', 'a'))
      scale()
      saveRule({ ...fields, withRegistryAuth: true })
      await expectNothingSent()
      registry['web:1.0'] = 'c'
      await runRule()
      registry['web:1.0'] = 'bad'
      await expectNothingSent()
      expect(current()).toBe(pinned('web:1.0', 'c'))
    },
  )
})

describe('a rule that follows the tag of the service', () => {
  beforeEach(() => saveRule({ newest: 'build' }))

  test('follows a release', async () => {
    deploy(pinned('web:2.0', '2a'))
    await expectNothingSent()
    registry['web:2.0'] = '2b'
    await runRule()
    expect(current()).toBe(pinned('web:2.0', '2b'))
  })

  test('does not overwrite a release that arrives during the lookup, or one in progress', async () => {
    registry = { 'web:1.0': 'b', 'web:2.0': '2b' }
    duringLookup = () => deploy(pinned('web:2.0', '2a'), 'updating')
    await expectRejection('engine.conflict')
    duringLookup = () => {}
    await expectRejection('engine.conflict')
  })

  test('still notices a rollback after it is edited to name the tag', async () => {
    registry['web:1.0'] = 'b'
    await runRule()
    deploy(pinned('web:1.0', 'a'))
    scale()
    saveRule({})
    await expectNothingSent()
  })

  test('follows a tag that its publisher moves back', async () => {
    for (const build of ['b', 'a']) {
      registry['web:1.0'] = build
      await runRule()
    }
    expect(current()).toBe(pinned('web:1.0', 'a'))
  })

  test('does not retry an update by someone else that was rolled back', async () => {
    registry['web:1.0'] = 'b'
    service.UpdateStatus = { State: 'rollback_completed' }
    tasks = [{ image: pinned('web:1.0', 'b'), state: 'failed' }]
    await expectNothingSent()
    deploy(pinned('web:1.0', 'c'))
    deploy(pinned('web:1.0', 'a'), 'rollback_completed')
    registry['web:1.0'] = 'c'
    await expectNothingSent()
  })

  test('keeps failing while its update is paused', async () => {
    registry['web:1.0'] = 'bad'
    await runRule('paused')
    service.UpdateStatus = { State: 'paused' }
    await expectRejection('operation.failed')
  })

  test('does not fail if a timer’s quick run has paused its update', async () => {
    Object.assign(service.Spec.TaskTemplate, { RestartPolicy: { Condition: 'any', Delay: 3600e9 } })
    service.UpdateStatus = { State: 'paused' }
    await expectNothingSent()
  })

  test('does not restart a service that has no digest', async () => {
    deploy('web:1.0')
    await expectRejection('image.unresolved')
  })

  test('does not move a service that is pinned by digest alone to latest', async () => {
    deploy(`web@${digest('a')}`)
    registry = { [current()]: 'a', 'web:latest': 'b' }
    await expectNothingSent()
  })

  test('leaves a running job alone, and runs a finished one only for a new image', async () => {
    service.Spec.Mode = { ReplicatedJob: {} }
    tasks = [{ image: current(), state: 'complete' }]
    await expectNothingSent()
    registry['web:1.0'] = 'b'
    tasks = [{ image: current(), state: 'running' }]
    await expectNothingSent()
    tasks = [{ image: current(), state: 'complete' }]
    await runRule()
    expect(current()).toBe(pinned('web:1.0', 'b'))
  })

  test('does not follow a floating database tag', async () => {
    deploy(pinned('postgres:latest', '17'))
    registry['postgres:latest'] = '18'
    await expectRejection('input.invalid')
  })

  test('checks for risks to data before it changes anything', async () => {
    registry['web:1.0'] = 'b'
    const preflight = () => Promise.reject(new Error('at risk'))
    await expect(runRule('converged', { preflight })).rejects.toThrow('at risk')
    expect(updates()).toBe(0)
  })

  test('remembers only the most recent rejected images', () => {
    const images = Array.from({ length: MAX_REJECTED_IMAGES + 1 }, (_, index) =>
      pinned('web:1.0', `${index}`),
    )
    for (const rejected of images) imageRuleTools(ruleStore, caller).imageRule?.remember('web', { rejected })
    expect(z.object({ except: z.unknown() }).parse(storedActions()[0]).except).toEqual(images.slice(1))
  })
})

describe('a rule that names a tag', () => {
  test.each([false, true])('does not revert a release, even after an edit (legacy: %s)', async (isLegacy) => {
    saveRule({}, { isLegacy })
    deploy(pinned('web:2.0', '2a'))
    scale()
    await expectRejection('engine.conflict')
    saveRule({ withRegistryAuth: true })
    await expectRejection('engine.conflict')
    saveRule({ newest: 'build' })
    await expectNothingSent()
  })

  test.each([
    ['web:stable', {}],
    ['web:0.9', {}],
    ['web:2.0', { isLegacy: true }],
    ['web:stable', { isLegacy: true, once: true }],
  ])('moves the service to %s once (%j)', async (image, options) => {
    registry[image] = 'b'
    saveRule({ image }, options)
    await runRule()
    expect(current()).toBe(pinned(image, 'b'))
    deploy(pinned('web:1.0', 'a'))
    await expectRejection('engine.conflict')
  })

  test('from an earlier release does not repeat an upgrade that a person reverted', async () => {
    saveRule({ image: 'web:2.0' }, { isLegacy: true })
    const { rule } = ruleStore.find('rule')!
    ruleStore.startRun(rule, { trigger: 'schedule', why: 'schedule' }, null, {
      outcome: 'done',
      detail: '',
      log: [],
    })
    await expectRejection('engine.conflict')
  })

  test('fails until the tag has a fixed image, if its update was rolled back', async () => {
    saveRule({ image: 'web:2.0' })
    await runRule('rolledBack')
    deploy(pinned('web:1.0', 'a'))
    await expectRejection('operation.failed')
    registry['web:2.0'] = '2b'
    await runRule()
    expect(current()).toBe(pinned('web:2.0', '2b'))
  })
})

describe('a database without a digest', () => {
  const scaleUp = { kind: 'service.scale', replicas: 2 }
  const run = (
    fields: object,
    image: string,
    more: Partial<ActionTools> = { caller, preflight: rulePreflight },
  ) => {
    deploy(image)
    service.Spec.Mode = { Replicated: { Replicas: 1 } }
    const tools = toolsWith(more)
    return runAction(action.parse({ service: 'web', ...fields }), { engine: engine.engine, tools, signal })
  }

  test.each([scaleUp, { kind: 'service.restart' }])(
    'is protected from $kind by a rule if its tag floats',
    async (fields) => {
      await expect(run(fields, 'postgres:latest')).rejects.toMatchObject({
        code: 'input.invalid',
        hint: expect.stringContaining('postgres:17'),
      })
      expect(updates()).toBe(0)
      await run(fields, 'postgres:latest', {})
      for (const image of ['postgres:17', pinned('postgres:latest', 'a'), 'web:latest'])
        await run(fields, image)
      expect(updates()).toBe(4)
    },
  )

  test('can be restarted by a rule if it is a job, such as a dump', async () => {
    deploy('postgres:latest')
    service.Spec.Mode = { ReplicatedJob: { TotalCompletions: 1 } }
    const restart = action.parse({ kind: 'service.restart', service: 'web' })
    await runAction(restart, {
      engine: engine.engine,
      tools: toolsWith({ caller, preflight: rulePreflight }),
      signal,
    })
    expect(updates()).toBe(1)
  })

  test('can be scaled down by a rule', async () => {
    await run({ ...scaleUp, replicas: 0 }, 'postgres:latest')
    expect(updates()).toBe(1)
  })
})

describe('a manual update', () => {
  const update = (fields: Fields) =>
    runAction(imageAction(fields), {
      engine: engine.engine,
      tools: toolsWith({ logins: async () => null }),
      signal,
    })

  test.each([
    ['web:1.0', 401, 'unauthorized'],
    ['web:2.0', 500, 'connection refused'],
    [pinned('web:0.9', '9'), 500, 'connection refused'],
  ])('to %s is sent after %i, because the nodes may still get the image', async (image, status, message) => {
    registry[image] = { status, message }
    await update({ image })
    expect(current()).toBe(image)
  })

  test('to the newest build sends nothing for the same digest, except new credentials', async () => {
    await update({ newest: 'build' })
    expect(updates()).toBe(0)
    await update({ newest: 'build', withRegistryAuth: true })
    expect(updates()).toBe(1)
  })
})
