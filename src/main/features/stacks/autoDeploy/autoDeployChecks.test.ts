// An automatic deploy must not rerun finished jobs or repeat updates that were rolled back.
import { describe, expect, it } from 'vitest'
import { sampleService, sampleTask } from '#testing/shared/samples.ts'
import type { Service, UpdateState } from '#shared/model/swarm/service.ts'
import { stackPlan } from '#shared/model/swarm/stack.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import { emptyClusterState } from '#core/state/clusterState.ts'
import type { PendingPlan } from '../plan/pendingPlans.ts'
import { parseLiveService } from '../model/readLiveSwarm.ts'
import { collectDigests, planServices } from '../plan/planServices.ts'
import { revisionFixture } from '#testing/stacks/revisionFixture.ts'
import type { Outcome } from '../revisions/revisionTable.ts'
import { checkUnattendedPlan } from './autoDeployChecks.ts'

const [GOOD, BROKEN, FIXED] = ['a', 'b', 'c'].map((digit) => `web:latest@sha256:${digit.repeat(64)}`)

const specOf = (image = '', more: { env?: string; isJob?: boolean } = {}) => ({
  Name: 'shop_web',
  Labels: {},
  Mode: more.isJob ? { ReplicatedJob: { TotalCompletions: 1 } } : { Replicated: { Replicas: 1 } },
  TaskTemplate: { ContainerSpec: { Image: image, Env: [more.env ?? 'A=1'] }, ForceUpdate: 0 },
})
type Spec = ReturnType<typeof specOf>

function plan(
  wanted: Spec,
  running: Spec,
  update: UpdateState,
  task: Partial<Task>,
  isUnattended = true,
  fields: Partial<Service> = {},
) {
  const live = parseLiveService({
    ID: 's1',
    Version: { Index: 1 },
    Spec: running,
    UpdateStatus: { State: update },
    ...(fields.running === 0 && { ServiceStatus: { RunningTasks: 0, DesiredTasks: 1 } }),
    ...('ReplicatedJob' in running.Mode && { JobStatus: { JobIteration: { Index: 1 } } }),
  })
  const service = sampleService({
    id: 's1',
    running: 1,
    ...('ReplicatedJob' in running.Mode && { mode: { kind: 'replicated-job', total: 1, concurrent: 1 } }),
    update: { ...sampleService().update, state: update },
    ...fields,
  })
  const state = {
    ...emptyClusterState({ state: 'idle' }),
    services: new Map([['s1', service]]),
    tasks: new Map([['t1', sampleTask({ serviceId: 's1', ...task })]]),
  }
  const requests = {
    services: [{ key: 'web', name: 'shop_web', spec: wanted }],
    networks: [],
    externalNetworks: [],
    secrets: [],
    configs: [],
    externalSecrets: [],
    externalConfigs: [],
  }
  const swarm = { services: [live], networks: [], secrets: [], configs: [] }
  const planned = planServices({
    requests,
    live: swarm,
    imageLookups: new Map(),
    deployed: {},
    resolveModeFor: () => 'always',
    state,
    hasCredentials: () => null,
    isUnattended,
  })
  return { desired: planned, items: planned.map(({ item }) => item), digests: collectDigests(planned), state }
}

it.each([
  ['running', false],
  ['complete', false],
  ['paused', true],
] as const)(
  'if an unchanged service is %s, a manual deploy resumes Docker’s pause: %s',
  (health, resumes) => {
    const spec = specOf(GOOD)
    expect(plan(spec, spec, 'paused', {}, false, { health }).desired[0]?.changes).toBe(resumes)
  },
)

it.each([
  ['complete', false, false],
  ['degraded', false, true],
  ['complete', true, true],
] as const)(
  'an unchanged service without tasks is %s (job: %s), and redeployed: %s',
  (health, isJob, changes) => {
    const spec = specOf(GOOD, { isJob })
    expect(plan(spec, spec, 'none', {}, false, { health, running: 0 }).desired[0]?.changes).toBe(changes)
  },
)

describe('an unchanged job', () => {
  const job = specOf(GOOD, { isJob: true })
  it.each([
    ['complete', true, false],
    ['running', true, false],
    ['failed', true, true],
    ['complete', false, true],
  ] as const)('that is %s, deployed by a rule: %s, runs again: %s', (phase, isUnattended, runsAgain) => {
    expect(plan(job, job, 'none', { phase }, isUnattended).desired[0]?.changes).toBe(runsAgain)
  })
})

const check =
  (wanted: Spec, deployed: Spec, outcome: Outcome, update: UpdateState, ...earlier: Array<[Spec, Outcome]>) =>
  () => {
    const planOf = (spec: Spec) =>
      plan(spec, specOf(GOOD, { isJob: 'ReplicatedJob' in spec.Mode }), update, {
        phase: 'failed',
        image: BROKEN ?? '',
      })
    const { desired: services, digests, items, state } = planOf(wanted)
    const revisionOf = (spec: Spec, result: Outcome) =>
      revisionFixture(
        1,
        { digests: planOf(spec).digests, images: { shop_web: spec.TaskTemplate.ContainerSpec.Image } },
        result,
      )
    const pending: PendingPlan = {
      plan: stackPlan.parse({
        id: 'p',
        connectionId: 'c',
        stack: 'shop',
        items,
        findings: [],
        blocked: false,
        prune: true,
        resolveImage: 'always',
        commands: [],
        revision: null,
        asOf: '2026-01-01T00:00:00.000Z',
      }),
      swarmId: '',
      source: revisionFixture(1).document.source,
      secretFiles: [],
      networks: [],
      listedNetworks: [],
      objects: [],
      services,
      removed: [],
      removedFirst: new Set(),
      digests,
    }
    checkUnattendedPlan(
      pending,
      [revisionOf(deployed, outcome), ...earlier.map((each) => revisionOf(...each))],
      state,
    )
  }

it('a running job is stopped only by a commit that changes it', () => {
  const job = (image?: string, env = 'A=1') => specOf(image, { env, isJob: true })
  expect(check(job(FIXED), job(GOOD), 'converged', 'none')).toThrow(
    expect.objectContaining({ code: 'stack.jobRunning' }),
  )
  expect(check(job(GOOD, 'A=2'), job(GOOD), 'converged', 'none')).not.toThrow()
})

describe('after a rollback', () => {
  const badSetting = specOf(GOOD, { env: 'A=bad' })

  it.each([
    ['the last deploy tried the digest', specOf(BROKEN), specOf(BROKEN), 'rolledBack', 'none'],
    ['the last deploy tried the settings', badSetting, badSetting, 'rolledBack', 'rollback_completed'],
    ['an image rule tried the digest', specOf(BROKEN), specOf(GOOD), 'converged', 'rollback_completed'],
  ] as const)('the update is held back if %s', (_, wanted, deployed, outcome, update) => {
    expect(check(wanted, deployed, outcome, update)).toThrow(
      expect.objectContaining({ code: 'stack.blocked', details: { reason: 'rolledBack' } }),
    )
  })

  it.each([
    ['a new digest', specOf(FIXED)],
    ['new settings', specOf(BROKEN, { env: 'A=2' })],
    ['a revert', specOf(GOOD)],
  ])('%s can be deployed', (_, wanted) => {
    expect(check(wanted, specOf(BROKEN), 'rolledBack', 'rollback_completed')).not.toThrow()
  })
})

describe.each([
  ['an image', specOf(BROKEN)],
  ['a setting', specOf(GOOD, { env: 'A=bad' })],
])('%s from an earlier revision that was rolled back', (_, spec) => {
  const after = (...outcomes: Outcome[]) =>
    check(
      spec,
      specOf(GOOD),
      'converged',
      'completed',
      ...outcomes.map((each): [Spec, Outcome] => [spec, each]),
    )
  it('blocks a repeat of the update that was rolled back', () => {
    expect(after('rolledBack')).toThrow('was rolled back')
  })
  it('allows the update if a later attempt converged', () => {
    expect(after('converged', 'rolledBack')).not.toThrow()
  })
  it('allows the update if the rolled-back revision did not change the service', () => {
    expect(after('rolledBack', 'converged')).not.toThrow()
  })
})
