// Runs automation rules with a real database and fake actions. Each action runs until the test calls `finish`.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { onTestFinished } from 'vitest'
import type { Action } from '#shared/actions/index.ts'
import type { Operation } from '#shared/state/operation.ts'
import { sampleOperation } from '../shared/samples.ts'
import { openStore } from '#core/store/store.ts'
import { Automation } from '../../main/features/automation/automation.ts'
import { createRuleStore } from '../../main/features/automation/ruleStore.ts'
import type { AutomationDeps } from '../../main/features/automation/deps.ts'

export const testCaller = { via: 'browser', user: 'ada' } as const

/** Sets up one cluster with the ID `c1`. Must be called inside a test, because it registers a cleanup hook. */
export async function testAutomation(overrides: Partial<AutomationDeps> = {}) {
  const dataDir = mkdtempSync(join(tmpdir(), 'automation-'))
  const unused = (): Promise<never> => Promise.reject(new Error('Not used by these tests.'))
  const secrets = { persistent: false, reason: 'tests', seal: unused, open: unused } as const
  const store = await openStore({ dataDir, secrets, log: () => {} })
  onTestFinished(() => {
    store.close()
    rmSync(dataDir, { recursive: true, force: true })
  })
  const endpoint = { kind: 'local', socket: join(dataDir, 'none.sock') } as const
  store.connections.insert({ id: 'c1', name: 'lab', readOnly: false, endpoint, createdAt: '2026-01-01' })
  const ruleStore = createRuleStore(store.database)
  const started: Action[] = []
  const pending: Array<(result: Partial<Operation> | Error) => void> = []
  const deps: AutomationDeps = {
    ruleStore,
    run: (_, action, __, signal) =>
      new Promise((resolve, reject) => {
        const settle = (result: Partial<Operation> | Error): void =>
          result instanceof Error
            ? reject(result)
            : resolve(sampleOperation({ state: 'converged', action, log: [], ...result }))
        started.push(action)
        pending.push(settle)
        signal.addEventListener('abort', () => settle({ state: 'detached' }))
      }),
    track: (_, run) => run(),
    loadOf: () => null,
    listAutoscaled: () => [],
    isJobRunning: () => false,
    isStackStopped: () => false,
    hasStack: () => true,
    hasDeployRecovered: () => false,
    getStallReason: () => null,
    isConnected: () => true,
    isSettling: () => false,
    backups: {
      findNewestTime: () => undefined,
      isBackedUp: async () => false,
      findObstacle: async () => null,
      describeLastBackup: () => 'Last good backup: 2 days ago.',
    },
    alertsAfter: () => [],
    alertRules: () => [{ id: 'disk', name: 'Disk filling' }],
    newestAlertId: () => 0,
    commits: unused,
    tokens: () => [],
    audit: () => {},
    caller: testCaller,
    log: () => {},
    ...overrides,
  }
  return {
    automation: new Automation(deps),
    deps,
    ruleStore,
    database: store.database,
    started,
    /**
     * Finishes the most recently started action. Resolves after the rule has started its next action or, if there
     * is none, has saved its result.
     */
    finish: async (result: Partial<Operation> | Error = {}): Promise<void> => {
      pending.pop()?.(result)
      await new Promise((resolve) => setImmediate(resolve))
    },
  }
}
