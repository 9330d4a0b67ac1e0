import { beforeEach, expect, it, vi } from 'vitest'
import { stub } from '#testing/stub.ts'
import { runToEnd } from '#core/actions/steps.ts'
import * as revertFolder from '../folders/revertFolder.ts'
import type { DesiredService } from '../model/desiredObjects.ts'
import { orderSteps } from '../startOrder/orderSteps.ts'
import { createFolderPhase } from './folderPhase.ts'
import { RequestLog } from './requestLog.ts'

beforeEach(() => {
  vi.spyOn(revertFolder, 'trackFolderUpdate').mockImplementation((update) => {
    let hasChanged = true
    const revert = async () => {
      if ('isBroken' in update && update.isBroken) throw new Error('No route.')
      hasChanged = false
    }
    return stub({ ...update, hasChanged: () => hasChanged, revert })
  })
  return () => vi.restoreAllMocks()
})

const service = (key: string, labels: object, volume = 'shop_www') =>
  stub<DesiredService>({
    name: `shop_${key}`,
    changes: true,
    live: null,
    spec: {
      Name: `shop_${key}`,
      Labels: { 'com.docker.stack.namespace': 'shop', ...labels },
      Mode: { Replicated: {} },
      TaskTemplate: { RestartPolicy: { Condition: 'none' }, ContainerSpec: { Mounts: [{ Source: volume }] } },
    },
  })
const SERVICES = [
  service('db', {}, 'shop_rows'),
  service('setup', {}),
  service('migrate', { 'swarmdeck.run-once': 'true', 'swarmdeck.after': 'db:started,setup:started' }),
  service('web', { 'swarmdeck.after': 'migrate:completed' }),
  service('worker', {}),
]
const folderUpdates = [{ folder: 'www', volume: 'shop_www', isFilled: false, node: {} }]
const orderOf = (services = SERVICES, updates = folderUpdates) =>
  orderSteps({ services, removed: [], removedFirst: new Set(), folderUpdates: updates })

it('makes each service with the new files wait for the migration, unless the migration needs it', () => {
  const listGates = (name: string, updates = folderUpdates) =>
    orderOf(SERVICES, updates)
      .inOrder(name, stub({}))
      .gates?.map(({ id }) => id)
  expect(listGates('shop_worker')).toEqual(['shop_migrate'])
  expect([listGates('shop_worker', []), listGates('shop_setup'), listGates('shop_db')]).toEqual([[], [], []])
})

const [BACK, STAY] = [
  'The previous files of www are back',
  'The new files of www stay in place until you roll back',
]

it.each<[string, Record<string, string | undefined>, string, boolean?]>([
  ['a failed migration', { db: 'converged', migrate: 'failed' }, BACK],
  ['a migration that never started', { db: 'failed' }, BACK],
  ['a migration that still runs', { migrate: undefined }, STAY],
  ['a completed migration', { migrate: 'converged' }, STAY],
  ['an updated service with the folder', { setup: 'converged', migrate: 'failed' }, STAY],
  ['a failed revert', { migrate: 'failed' }, STAY, true],
])('decides about the files after %s', async (_, sent, note, isBroken = false) => {
  const requests = new RequestLog()
  const results = new Map<string, object>()
  for (const [key, state] of Object.entries(sent)) {
    requests.add(key, `shop_${key}`).status = 'accepted'
    if (state) results.set(`shop_${key}`, { state })
  }
  const onFilesReverted = vi.fn<() => void>()
  const pending = { folderUpdates: folderUpdates.map((each) => ({ ...each, isBroken })) }
  const phase = createFolderPhase(
    stub({ pending, order: orderOf(), requests, results, callbacks: { onFilesReverted } }),
  )

  for (const step of phase.afterFailure?.() ?? [])
    await runToEnd(step.run(stub({}), new AbortController().signal)).catch(() => {})

  expect(await phase.explainFailure?.(stub({ detail: 'Failed' }))).toEqual({ detail: `Failed. ${note}` })
  expect(onFilesReverted).toHaveBeenCalledTimes(note === BACK ? 1 : 0)
})

it('does not say that nothing was applied if a transfer was interrupted', () => {
  const requests = new RequestLog()
  const request = requests.add('Update the files')
  expect(requests.summarize()).toBe('Nothing was applied. Not started: update the files')
  request.status = 'unknown'
  expect(requests.summarize()).toBe('Possibly applied: update the files')
})
