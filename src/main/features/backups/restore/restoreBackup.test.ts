// Tests an in-place restore to a network share against a fake engine. Planning, loading and scripts are mocked.
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { AppError } from '#shared/errors.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import { consequence } from '#core/actions/previewText.ts'
import { runToEnd } from '#core/actions/steps.ts'
import { toolsWith } from '#testing/actions/actionDepsFixture.ts'
import { fakeEngine, type FakeEngine } from '#testing/engine/fakeEngine.ts'
import { emptyClusterState } from '#core/state/clusterState.ts'
import { rawSpec, replicasOf } from '#core/state/read/rawService.ts'
import { ScaledServices } from '../../operations/cleanupOnQuit.ts'
import { byId, manager, serviceOf } from '#testing/services/swarmFixtures.ts'
import { backupAt } from '#testing/backups/backupFixture.ts'
import * as diskSpace from '../diskSpace.ts'
import * as loading from './loadBackup.ts'
import { previewRestore } from './previewRestore.ts'
import { restoreBackup } from './restoreBackup.ts'
import * as planning from './restorePlan.ts'
import * as swapShare from '../../storage/replaceData/replaceShareContents.ts'
import * as swapHostPath from '../../storage/replaceData/replaceHostPath.ts'
import * as squashedShare from '../../storage/replaceData/squashedShare.ts'
import * as scriptImage from '../scriptImage.ts'
import * as verifyRestore from './verifyRestore.ts'

const node = manager('node1')
const state = { ...emptyClusterState({ state: 'idle' }), synced: true, nodes: byId([node]) }
const signal = new AbortController().signal
const action: planning.RestoreAction = {
  kind: 'backup.restore',
  destination: 'nas',
  copy: 'uploads.json',
  name: 'uploads',
  into: { kind: 'inPlace' },
  stackFile: true,
}

const idleJob = serviceOf('web', { restart: 'none', labels: { 'swarmdeck.run-once': 'true' }, running: 0 })

let fake: FakeEngine
let replicas: number
let scaled: ScaledServices

const planFor = (user: Service, changes: Partial<planning.RestorePlan> = {}) =>
  vi.spyOn(planning, 'planRestore').mockResolvedValue({
    backup: backupAt('2026-01-01T00:00:00.000Z'),
    node,
    volume: 'uploads',
    isInPlace: true,
    share: { address: 'nas:/uploads', volume: { driver: 'local', options: {} } },
    server: null,
    database: null,
    users: [user],
    uses: [],
    from: 'uploads',
    leftShare: null,
    mounted: [],
    ...changes,
  })

beforeEach(async () => {
  replicas = 1
  scaled = new ScaledServices()
  fake = await fakeEngine(({ method, path, body }) => {
    if (path === '/services/id-web/update') replicas = replicasOf(rawSpec.parse(body)) ?? 0
    const Spec = {
      Name: 'web',
      TaskTemplate: { ContainerSpec: { Image: 'web:1' } },
      Mode: { Replicated: { Replicas: replicas } },
    }
    if (path === '/containers/create') return { body: { Id: 'lock' } }
    if (method === 'POST') return { body: {} }
    if (path === '/services/id-web') return { body: { ID: 'id-web', Version: { Index: 1 }, Spec } }
    return ['/tasks', '/services', '/containers/json'].includes(path) ? { body: [] } : undefined
  })
  planFor(serviceOf('web'))
  vi.spyOn(loading, 'loadBackup').mockImplementation(async function* () {
    yield { detail: 'Loading' }
    return { summary: '1 file', expected: [] }
  })
  vi.spyOn(squashedShare, 'detectSquash').mockResolvedValue(null)
  vi.spyOn(scriptImage, 'findScriptImage').mockResolvedValue('web:1')
  vi.spyOn(verifyRestore, 'verifyVolume').mockResolvedValue()
  vi.spyOn(verifyRestore, 'verifyServicesStep').mockReturnValue({
    title: 'Check',
    async *run() {
      yield { detail: 'Checking' }
      return { state: 'done', detail: '' }
    },
  })
})
afterEach(async () => {
  // Restore the mocks, because modules are shared between test files.
  vi.restoreAllMocks()
  await fake.close()
})

function context() {
  const host = {
    address: 'root@node1',
    shell: () => Promise.reject(new Error('no shell')),
    engine: async () => fake.engine,
    close: async () => {},
  }
  const defaults = toolsWith({})
  const tools = toolsWith({
    clusterState: async () => state,
    nodeHost: async () => host,
    storedBackups: { ...defaults.storedBackups, recordLoad: async () => {} },
    replicaJournal: scaled.recording(defaults.replicaJournal),
  })
  return { engine: fake.engine, tools, signal }
}

describe('replacing the data on a network share', () => {
  const STAYS_STOPPED =
    /\.swarmdeck-before-.*\.swarmdeck-restoring-\w+\. web is still stopped.*docker service scale web=1/

  /** A null exit status simulates a lost connection. */
  async function restore(statuses: Record<string, number | null>) {
    const { follow, leftovers } = await restoreBackup(action, context())
    if (follow.kind !== 'steps') throw new Error('Expected a restore with steps')
    let duringSwap: object = {}
    vi.spyOn(swapShare, 'runShareScript').mockImplementation(async (_, script) => {
      if (script === 'swap')
        duringSwap = { journal: [...scaled.pending, ...scaled.restarted], leftovers: leftovers?.() }
      const { [script]: status = 0 } = statuses
      if (status === null) throw new AppError('link.lost', 'The connection was lost.')
      return { status, output: status === swapShare.EXIT_FOUND_INTERRUPTED ? '.swarmdeck-before-first/' : '' }
    })
    try {
      for await (const _ of follow.run({ engine: async () => fake.engine, state: () => state }, signal));
      return { duringSwap, error: '' }
    } catch (error) {
      return { duringSwap, error: String(error) }
    }
  }

  it.each([
    ['cannot be undone', { swap: swapShare.EXIT_SWAP_INCOMPLETE, check: swapShare.EXIT_SWAP_INCOMPLETE }],
    ['is killed', { swap: 137, check: swapShare.EXIT_SWAP_INCOMPLETE }],
    ['has an unknown result', { swap: null, check: null }],
  ])('leaves the services stopped if it %s', async (_, statuses) => {
    expect((await restore(statuses)).error).toMatch(STAYS_STOPPED)
    expect([replicas, scaled.pending.size]).toEqual([0, 0])
  })

  it.each([
    ['was undone', { swap: 1 }],
    ['did not start', { swap: null }],
  ])('starts the services if it %s', async (_, statuses) => {
    expect((await restore(statuses)).error).toMatch(/previous data is either in|was not changed/)
    expect(replicas).toBe(1)
  })

  it('names the original files of an earlier, interrupted restore', async () => {
    const { error } = await restore({
      findInterrupted: swapShare.EXIT_FOUND_INTERRUPTED,
      closeInterrupted: 1,
    })
    expect(error).toContain('an interrupted restore are in .swarmdeck-before-first')
  })

  it('names the omitted folders that an interrupted swap may have set aside', async () => {
    const path = '/srv/app'
    planFor(serviceOf('web'), { hostPath: { path, keep: [{ path: 'lib/media' }, { path: 'cache' }] } })
    vi.spyOn(swapHostPath, 'resolveHostTarget').mockResolvedValue({
      path,
      workFolder: '/srv',
      kind: 'folder',
    })
    vi.spyOn(swapHostPath, 'runHostScript').mockImplementation(async (_, script) => ({
      status: ['swap', 'check'].includes(script) ? swapShare.EXIT_SWAP_INCOMPLETE : 0,
      output: '',
    }))
    expect((await restore({})).error).toContain('The backup omits lib/media, so the only copy')
  })

  it.each([
    ['before the backup is loaded', 0, 0],
    ['after this restore has lost its lock', 1, 1],
  ])('changes nothing if another restore starts %s', async (_, freeChecks, loads) => {
    const Labels = {
      'swarmdeck.restore-lock': 'nas:/uploads',
      'swarmdeck.backup-scratch': 'other-computer 1 a',
    }
    const other = { Id: 'other', Names: ['/other'], Created: Date.now() / 1000, Labels }
    let checks = 0
    fake.intercept = ({ url }) =>
      url.includes('restore-lock') && (checks += 1) > freeChecks ? { body: [other] } : undefined
    expect((await restore({})).error).toMatch(/Another operation is restoring.*was not changed/)
    expect(loading.loadBackup).toHaveBeenCalledTimes(loads)
    expect(replicas).toBe(1)
    expect(fake.requests.at(-1)).toMatchObject({ method: 'DELETE', path: '/containers/lock' })
  })

  it('does not run an idle job', async () => {
    planFor(idleJob)
    expect((await restore({})).error).toBe('')
    expect(fake.requests.filter(({ path }) => path.startsWith('/services/'))).toEqual([])
  })

  it('does not restart the services after a crash', async () => {
    expect(await restore({})).toEqual({
      duringSwap: { journal: [], leftovers: [expect.stringMatching(STAYS_STOPPED)] },
      error: '',
    })
    expect([replicas, [...scaled.restarted.keys()]]).toEqual([1, ['id-web']])
  })
})

it.each([
  [undefined, true],
  [{ path: '/srv/app', keep: [] }, false],
])('previews the free space of Docker’s disk for the host path %j: %s', async (hostPath, isShown) => {
  planFor(serviceOf('web'), { share: null, hostPath })
  vi.spyOn(diskSpace, 'checkDiskSpace').mockReturnValue([consequence('ok', 'node1 has 1 TiB free.')])
  expect(JSON.stringify(await previewRestore(action, context())).includes('TiB free')).toBe(isShown)
})

it('does not wait for a job to keep running after the restore', async () => {
  planFor(idleJob)
  vi.mocked(verifyRestore.verifyServicesStep).mockRestore()
  const step = verifyRestore.verifyServicesStep(
    await planning.planRestore(action, context()),
    context().tools,
  )
  const tools = { engine: async () => fake.engine, state: () => ({ ...state, services: byId([idleJob]) }) }
  expect(await runToEnd(step.run(tools, signal))).toMatchObject({ state: 'done' })
})
