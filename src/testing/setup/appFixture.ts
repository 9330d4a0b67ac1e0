// Runs swarm setup with fake servers and a real database. Tests can simulate a crash at any database write.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { onTestFinished } from 'vitest'
import type { Operation, OperationStep } from '#shared/state/operation.ts'
import type { Setup, SetupChoices } from '#shared/model/setup/setup.ts'
import { actionRegistry } from '../actions/runAction.ts'
import { toolsWith } from '../actions/actionDepsFixture.ts'
import { localDeps } from '../docker/hostFixture.ts'
import { fakeNodeConnections } from '../docker/fakeNodeConnections.ts'
import { resolveJumpHosts } from '#core/ssh/sshRoute.ts'
import { Clusters } from '#core/state/clusters.ts'
import { FakeMachines } from '../engine/fakeMachines.ts'
import type { FakeNode } from '../engine/fakeSwarmJoinApi.ts'
import { eventually } from '../lab/eventually.ts'
import { initSwarm, joinSwarm, readJoinToken } from '#core/docker/membership/swarmMembership.ts'
import { Operations } from '../../main/features/operations/operations.ts'
import { WorkTracker } from '#core/jobs/runningWork.ts'
import { createOperationJournal } from '../../main/features/operations/operationJournal.ts'
import { openStore, type Store } from '#core/store/store.ts'
import type { Probes } from '../../main/features/setup/probe/probes.ts'
import { fakeProbes, healthyFacts } from './probesFixture.ts'
import { setupTable } from '../../main/features/setup/setupTable.ts'
import type { SetupDeps } from '../../main/features/setup/setupDeps.ts'
import { SetupManager } from '../../main/features/setup/setupManager.ts'

export const caller = { via: 'desktop', user: 'ana' } as const

/**
 * Simulates a crash just before or after the setup is saved to the database. `at` is 1 for the next save, 2
 * for the save after that, and so on.
 */
export interface CrashPoint {
  readonly at: number
  readonly when: 'before' | 'after'
}

/** An app instance that runs setups on fake or real servers. */
export interface SetupApp {
  readonly setups: SetupManager
  readonly operations: Operations
  readonly store: Store
  /** True once the instance has crashed or closed and its work has stopped. */
  isDead(): boolean
}

export interface FakeSetupApp extends SetupApp {
  readonly clusters: SetupDeps['clusters']
  readonly links: ReturnType<typeof fakeNodeConnections>
  crashAt(point: CrashPoint): void
  close(): Promise<void>
}

const secrets = {
  persistent: true,
  reason: null,
  seal: async (secret: string) => Buffer.from(secret).map((byte) => byte ^ 0x5a),
  open: async (sealed: Uint8Array) => Buffer.from(sealed.map((byte) => byte ^ 0x5a)).toString(),
}

interface AppOptions {
  readonly probes?: Probes
  readonly connected?: string
  readonly gossipMs?: number
  readonly saveOverlayTest?: NonNullable<SetupDeps['saveOverlayTest']>
}

export interface SetupTestEnv {
  readonly machines: FakeMachines
  readonly folder: string
  /** Starts the app. Call this a second time to simulate a restart. */
  readonly start: (options?: AppOptions) => Promise<FakeSetupApp>
}

/** Creates servers `m1`, `m2`, … and an empty data folder. Both are cleaned up when the test ends. */
export async function createSetupEnv(machineCount: number): Promise<SetupTestEnv> {
  const machines = await FakeMachines.of(machineCount)
  const folder = mkdtempSync(join(tmpdir(), 'setup-'))
  const open: FakeSetupApp[] = []
  onTestFinished(async () => {
    for (const app of open) await app.close()
    await machines.close()
    rmSync(folder, { recursive: true, force: true })
  })
  return {
    machines,
    folder,
    start: async (options = {}) => {
      const app = await openFakeApp(machines, folder, options)
      open.push(app)
      return app
    },
  }
}

const { signal } = new AbortController()

/** Joins a server to m1's swarm directly through the Docker API, bypassing Swarmdeck's setup. */
export async function joinManually(
  { machines }: SetupTestEnv,
  name: string,
  role: 'manager' | 'worker',
): Promise<FakeNode> {
  const joinToken = await readJoinToken(await machines.host('m1').engine(signal), role, signal)
  const joinOptions = { remoteAddrs: ['10.0.0.1:2377'], joinToken }
  const nodeId = await joinSwarm(await machines.host(name).engine(signal), joinOptions, signal)
  const node = machines.machine('m1').swarm?.nodes.get(nodeId)
  if (node === undefined) throw new Error(`${name} did not join`)
  return node
}

/** Creates a swarm on m1 with the given workers, then starts the app with that swarm saved as a cluster. */
export async function startWithSwarm(
  env: SetupTestEnv,
  workers: readonly string[] = [],
  { autolock = false, ...options }: AppOptions & { readonly autolock?: boolean } = {},
): Promise<{ readonly app: FakeSetupApp; readonly connectionId: string }> {
  const { machines, start } = env
  await initSwarm(await machines.host('m1').engine(signal), { advertiseAddr: '10.0.0.1', autolock }, signal)
  for (const name of workers) await joinManually(env, name, 'worker')
  machines.changes.length = 0
  const app = await start({ ...options, connected: 'm1' })
  const endpoint = { kind: 'local', socket: '/nothing' } as const
  const { id } = await app.clusters.add({ name: 'old', readOnly: false, endpoint })
  return { app, connectionId: id }
}

async function openFakeApp(
  machines: FakeMachines,
  folder: string,
  options: AppOptions,
): Promise<FakeSetupApp> {
  const store = await openStore({ dataDir: folder, secrets, log: () => {} })
  const realClusters = new Clusters(store, localDeps(folder))
  const links = fakeNodeConnections(
    Object.fromEntries(
      [...machines.machines.values()].flatMap(({ name, nodeId }) =>
        nodeId === null ? [] : [[nodeId, machines.host(name)]],
      ),
    ),
  )
  let writes = 0
  let dead = false
  let closed = false
  let crashPoint: (CrashPoint & { readonly from: number }) | null = null
  const alive = (): boolean => !dead
  const table = setupTable(store.database, () => {})
  const connected = options.connected
  const clusters: SetupDeps['clusters'] = {
    all: () => realClusters.all(),
    connection: (id) => realClusters.connection(id),
    get: (id) => realClusters.get(id),
    snapshot: (id) => realClusters.snapshot(id),
    add: (draft) => realClusters.add(draft),
    update: (id, patch) => realClusters.update(id, patch),
    remove: (id) => realClusters.remove(id),
    savedAs: (endpoint) => realClusters.savedAs(endpoint),
    findOtherConnections: (id, swarmId) => realClusters.findOtherConnections(id, swarmId),
    // Do not connect, because the fake servers' addresses do not exist.
    connect: () => {},
    disconnect: (id) => realClusters.disconnect(id),
    engine: (id, signal) =>
      connected === undefined
        ? realClusters.engine(id, signal)
        : machines.host(connected, alive).engine(signal),
  }
  const setups = new SetupManager({
    table: {
      ...table,
      change: (id, patch) => {
        if (dead) throw new Error('the process has exited')
        writes += 1
        const crashTiming =
          crashPoint !== null && writes === crashPoint.from + crashPoint.at ? crashPoint.when : null
        if (crashTiming !== 'before') table.change(id, patch)
        if (crashTiming === null) return
        dead = true
        throw new Error('the process has exited')
      },
    },
    secrets: store.secrets,
    run: (connectionId, action, by) => operations.run(connectionId, action, by),
    log: () => {},
    openHost: (endpoint) => machines.host(endpoint.kind === 'ssh' ? endpoint.host : 'm1', alive),
    resolveJumpHosts: (endpoint) => resolveJumpHosts(endpoint, localDeps(folder)),
    probes:
      options.probes ??
      fakeProbes(async (id) => {
        const nodes = [...machines.machines.values()]
        const { name, address } = nodes.find(({ nodeId }) => id === `node:${nodeId}`) ?? machines.machine(id)
        return { facts: healthyFacts(name, address), findings: [] }
      }),
    clusters,
    nodeConnections: links,
    electionMs: 0,
    gossipMs: options.gossipMs ?? 0,
    saveOverlayTest: options.saveOverlayTest ?? (() => {}),
  })
  const operations = new Operations({
    clusters: realClusters,
    audit: store.audit,
    log: () => {},
    tools: (connection, by) =>
      toolsWith({ connection, caller: by, setup: (id) => setups.session(id).runner }),
    unfinished: createOperationJournal(store.database),
    work: new WorkTracker(),
    actions: actionRegistry,
    guard: actionRegistry,
  })
  return {
    setups,
    operations,
    store,
    clusters,
    links,
    isDead: () => dead,
    crashAt: (point) => {
      crashPoint = { ...point, from: writes }
    },
    close: async () => {
      if (closed) return
      closed = true
      operations.close()
      await setups.close()
      await realClusters.close()
      store.close()
    },
  }
}

export const sharedLoginMachine = (name: string): SetupChoices['machines'][number] => ({
  id: name,
  way: { kind: 'shared', host: name },
})

export async function createDraft(
  { setups }: SetupApp,
  names: readonly string[],
  connectionId?: string,
): Promise<string> {
  const { id } = await setups.create(connectionId)
  await setups.change(id, { machines: names.map(sharedLoginMachine) })
  return id
}

/** Creates a setup draft and runs its server checks. `managers` is how many of the servers become managers. */
export async function createCheckedDraft(
  app: SetupApp,
  names: readonly string[],
  managers: number,
  overrides: Partial<SetupChoices> = {},
  connectionId?: string,
): Promise<string> {
  const { setups } = app
  const id = await createDraft(app, names, connectionId)
  const roles = names.map((name, index) => [name, index < managers ? 'manager' : 'worker'] as const)
  const plans = Object.fromEntries(roles.map(([name, role]) => [name, { role, advertise: null }]))
  await setups.change(id, { name: 'prod', plans, ...overrides })
  setups.session(id).check(undefined)
  await eventually(() => {
    const { notReady } = setups.get(id)
    if (notReady !== null) throw new Error(notReady.message)
  })
  return id
}

export interface RunResult {
  readonly id: string
  readonly setup: Setup
  readonly operation: Operation
}

/** Starts or resumes a setup, and waits until it finishes or the app crashes. */
export async function runSetup(
  app: SetupApp,
  id: string,
  skippedIds: readonly string[] = [],
): Promise<RunResult> {
  return waitForRun(app, await app.setups.session(id).runner.run(skippedIds, caller), id)
}

export async function undoSetup(app: SetupApp, id: string): Promise<RunResult> {
  return waitForRun(app, await app.setups.session(id).runner.undo(caller), id)
}

/** A long timeout is safe, because the wait also ends when the test closes the app. */
const RUN_TIMEOUT_MS = 1_800_000

export async function waitForRun(app: SetupApp, operation: Operation, id: string): Promise<RunResult> {
  const { setups, operations } = app
  await eventually(() => {
    if (!app.isDead() && operations.get(operation.id).state === 'running')
      throw new Error('the operation is still running')
  }, RUN_TIMEOUT_MS)
  return { id, setup: setups.get(id), operation: operations.get(operation.id) }
}

export function findStep({ operation }: Pick<RunResult, 'operation'>, text: string): OperationStep {
  const step = operation.steps.find(({ title }) => title.includes(text))
  if (step === undefined)
    throw new Error(`There is no step “${text}”: ${operation.steps.map(({ title }) => title).join(', ')}`)
  return step
}
