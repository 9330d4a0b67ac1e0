// Runs swarm setup with its real dependencies, for tests against real servers.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { FreshLab } from '../../../e2e/lab/freshLab.ts'
import type { Operation } from '#shared/state/operation.ts'
import type { SetupChoices } from '#shared/model/setup/setup.ts'
import { actionRegistry } from '../actions/runAction.ts'
import { toolsWith } from '../actions/actionDepsFixture.ts'
import { localDeps } from '../docker/hostFixture.ts'
import { openHost } from '#core/hosts/openHost.ts'
import { AllNodeConnections } from '#core/nodeConnections/nodeConnectionManager.ts'
import { Clusters } from '#core/state/clusters.ts'
import { Operations } from '../../main/features/operations/operations.ts'
import { WorkTracker } from '#core/jobs/runningWork.ts'
import { openStore } from '#core/store/store.ts'
import { createProbes } from '../../main/features/setup/probe/createProbes.ts'
import { createCheckedDraft, type SetupApp } from '../setup/appFixture.ts'
import { setupTable } from '../../main/features/setup/setupTable.ts'
import { SetupManager } from '../../main/features/setup/setupManager.ts'
import { getSshPool } from '#core/ssh/sshPool.ts'

export interface SetupInstance extends SetupApp {
  readonly clusters: Clusters
  readonly nodeConnections: AllNodeConnections
  end(): Promise<void>
}

/**
 * @param folder pass the folder of an earlier instance to simulate a restart
 * @param onStep called synchronously when a step starts (before it sends any request) and when it finishes
 */
export async function startSetupInstance(
  folder: string,
  onStep: (operation: Operation) => void = () => {},
): Promise<SetupInstance> {
  const dataDir = join(folder, 'data')
  const store = await openStore({
    dataDir,
    secrets: {
      persistent: false,
      reason: 'tests',
      seal: () => Promise.reject(new Error('Unexpected call.')),
      open: () => Promise.reject(new Error('Unexpected call.')),
    },
    log: () => {},
  })
  const transportDeps = { ...localDeps(folder), dataDir }
  const clusters = new Clusters(store, transportDeps)
  const open = openHost(transportDeps)
  const nodeConnections = new AllNodeConnections({ clusters, store, openHost: open, transportDeps })
  const setups = new SetupManager({
    table: setupTable(store.database, () => {}),
    secrets: store.secrets,
    run: (connectionId, action, by) => operations.run(connectionId, action, by),
    log: () => {},
    openHost: open,
    probes: createProbes({ now: Date.now }),
    clusters,
    nodeConnections,
  })
  const operations = new Operations({
    clusters,
    audit: store.audit,
    log: () => {},
    tools: (connection, caller) =>
      toolsWith({ connection, caller, setup: (id) => setups.session(id).runner }),
    unfinished: { note: onStep, forget: () => {} },
    work: new WorkTracker(),
    actions: actionRegistry,
    guard: actionRegistry,
  })
  let isEnded = false
  return {
    setups,
    operations,
    clusters,
    nodeConnections,
    store,
    isDead: () => isEnded,
    end: async () => {
      isEnded = true
      operations.close()
      await setups.close()
      await Promise.all([nodeConnections.close(), clusters.close()])
      getSshPool(transportDeps).close()
      store.close()
    },
  }
}

export const freshFolder = (): string => mkdtempSync(join(tmpdir(), 'swarmdeck-setup-'))
export const removeFolder = (folder: string): void => rmSync(folder, { recursive: true, force: true })

/** The servers of a setup draft, each with its own SSH settings. */
export const labServers = (
  lab: FreshLab,
  nodes: readonly string[],
  user: 'root' | 'admin' = 'root',
): SetupChoices['machines'] =>
  nodes.map((node) => ({ id: node, way: { kind: 'own', endpoint: lab.ssh(node, user) } }))

/** Creates a setup draft and runs its server checks. `managers` is how many of the nodes become managers. */
export const labDraft = (
  instance: SetupApp,
  lab: FreshLab,
  nodes: readonly string[],
  managers: number,
  overrides: Partial<SetupChoices> = {},
  connectionId?: string,
): Promise<string> => {
  // The network test needs an image with sh, nc and httpd. This one comes from the local test registry.
  const defaults = { machines: labServers(lab, nodes), verifyImage: 'registry.lab:5000/web:1.0' }
  return createCheckedDraft(instance, nodes, managers, { ...defaults, ...overrides }, connectionId)
}

/** Starts and reconnects the nodes, so that a failed test does not break the next one. */
export async function powerOn(lab: FreshLab, nodes: readonly string[]): Promise<void> {
  for (const node of nodes) {
    await lab.lab('start', node).catch(() => {})
    await lab.lab('heal', node).catch(() => {})
  }
}

/** Formats each failed step as `title: detail`. */
export const failedSteps = ({ steps }: Operation): string[] =>
  steps.filter(({ state }) => state === 'failed').map(({ title, detail }) => `${title}: ${detail}`)
