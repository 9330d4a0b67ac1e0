import { expect, it, onTestFinished } from 'vitest'
import { stackPlan, stackSource, type StackRevision } from '#shared/model/swarm/stack.ts'
import { getPath, withPath } from '#shared/util/json.ts'
import { fakeEngine } from '#testing/engine/fakeEngine.ts'
import { revisionFixture } from '#testing/stacks/revisionFixture.ts'
import { stackRequests } from '#core/compose/buildDeployRequests.ts'
import { loadStack } from '#core/compose/loadStack.ts'
import { emptyClusterState } from '#core/state/clusterState.ts'
import { planServices } from './planServices.ts'
import { parseLiveService } from '../model/readLiveSwarm.ts'
import { planMigrations } from './planMigrations.ts'

const FORCE_UPDATE = ['TaskTemplate', 'ForceUpdate']
const toFile = (after: string, mount: string): string => `services:
  migrate:
    image: tool:1
    volumes: [${mount && `'${mount}:/mounted'`}]
    deploy: { restart_policy: { condition: none }, labels: { swarmdeck.run-once: 'true' } }
  web: { image: web:1, deploy: { labels: { swarmdeck.after: '${after}' } } }
`

function toRequests(after: string, mount = '') {
  const { file } = loadStack(
    stackSource.parse({ files: [{ path: 'a.yml', text: toFile(after, mount) }], compose: ['a.yml'] }),
  )
  return stackRequests(file ?? expect.fail('invalid file'), 'shop', '1.47')
}

function revisionWith(verb: string, outcome: StackRevision['outcome']) {
  const item = { kind: 'service', name: 'shop_migrate', id: 'm', verb, restarts: false, tasks: 0, note: '' }
  const plan = stackPlan.parse({
    id: 'p',
    connectionId: 'c',
    stack: 'shop',
    findings: [],
    blocked: false,
    prune: false,
    commands: [],
    resolveImage: 'never',
    revision: null,
    asOf: '2026-01-01T00:00:00Z',
    items: [{ ...item, fields: [], fieldCount: 0 }],
  })
  return revisionFixture(1, { plan }, outcome)
}

interface Options {
  /** The states of the migration's tasks, oldest first. */
  readonly states: readonly string[]
  readonly history?: Array<ReturnType<typeof revisionFixture>>
  readonly after?: string
  readonly liveAfter?: string
  readonly isRollback?: boolean
  /** The host path that the migration mounts. */
  readonly mount?: string
  readonly record?: string
  readonly input?: Partial<Parameters<typeof planServices>[0]>
}

/** Plans files that are already deployed. The cluster state has no tasks, as for any finished service. */
async function plan({
  states,
  history = [],
  after = 'migrate:completed',
  liveAfter = after,
  ...options
}: Options) {
  const tasks = states.map((State, index) => ({
    ID: `t${index}`,
    ServiceID: 'shop_migrate',
    Slot: 1,
    CreatedAt: `2026-01-01T00:00:0${index}Z`,
    DesiredState: State === 'running' ? 'running' : 'shutdown',
    Status: { State },
  }))
  const fake = await fakeEngine(() => ({ body: tasks }))
  onTestFinished(() => fake.close())
  const services = toRequests(liveAfter, options.mount).services.map(({ name, spec }) =>
    parseLiveService({
      ID: name,
      Version: { Index: 40 },
      Spec: withPath(spec, FORCE_UPDATE, 2),
      ServiceStatus: { RunningTasks: 0, DesiredTasks: 1 },
    }),
  )
  const live = { services, networks: [], secrets: [], configs: [] }
  const planned = planServices({
    requests: toRequests(after, options.mount),
    live,
    imageLookups: new Map(),
    deployed: {},
    resolveModeFor: () => 'never',
    state: emptyClusterState({ state: 'idle' }),
    hasCredentials: () => null,
    ...options.input,
  })
  const source = stackSource.parse({
    files: [{ path: 'a.yml', text: `x-swarmdeck: { ${options.record ?? 'origin: folder, local: true'} }` }],
    compose: ['a.yml'],
    origin: { folder: '/home/ada/shop/deploy', home: '/home/ada' },
  })
  const request = {
    source,
    ...(options.isRollback && { rollbackTarget: revisionFixture(1) }),
  }
  const deps = { engine: fake.engine, live, history }
  const { services: desired } = await planMigrations(planned, request, deps, new AbortController().signal)
  return { planned: planned[0], migration: desired[0] }
}

it.each([
  [['failed', 'complete'], false],
  [['complete', 'running'], false],
  [['complete', 'failed'], true],
  [['complete', 'shutdown'], true],
])('after the tasks %j, an unchanged migration runs: %s', async (states, runs) => {
  for (const input of [{}, { isUnattended: true }, { imagesToRenew: new Set(['tool:1']) }])
    expect((await plan({ states, input })).migration?.changes).toBe(runs)
})

it.each([
  [[revisionWith('leave', 'failed'), revisionWith('update', 'converged')], false],
  [[revisionWith('leave', 'converged')], false],
  [[revisionWith('leave', 'converged'), revisionWith('update', 'failed')], true],
  [[], true],
])('without tasks, the deploy that ran the migration decides (%#)', async (history, runs) => {
  expect((await plan({ states: [], history })).migration?.changes).toBe(runs)
})

it.each([
  [{ mount: '/home/ada/shop/deploy/sql' }, true],
  [{ mount: '/home/ada/shop/deploy/sql', isRollback: true }, false],
  [{ mount: '/home/ada/shop/deploy/sql', record: 'origin: conversion' }, false],
  [{ mount: '/home/ada/shop/deploy/sql', record: 'origin: folder' }, false],
  [{ mount: '/home/ada/shop/deploy/db.sock' }, false],
  [{ mount: '/etc/localtime' }, false],
  [{ mount: '/home/ada/.aws' }, false],
])('a completed migration with %j runs again: %s', async (options, runs) => {
  expect((await plan({ states: ['complete'], ...options })).migration?.changes).toBe(runs)
})

it('does not reuse the restart counter of a run that Docker rolled back', async () => {
  expect(getPath((await plan({ states: ['failed'] })).migration?.spec, ...FORCE_UPDATE)).toBe(40)
})

it('leaves the plan of a run-once service alone if no service waits for it to complete', async () => {
  for (const after of ['', 'migrate:started']) {
    const { planned, migration } = await plan({ states: ['failed'], after })
    expect(migration).toBe(planned)
  }
})

it('skips a migration in a rollback to files without a start order', async () => {
  const options = { states: ['complete'], after: '', liveAfter: 'migrate:completed', isRollback: true }
  expect((await plan(options)).migration).toMatchObject({ changes: false, migration: 'skipped' })
})
