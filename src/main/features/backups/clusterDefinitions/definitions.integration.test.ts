// Saves, lists, tests and prunes cluster definitions of the demo swarm, through the whole application.
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { afterAll, assert, beforeAll, expect, onTestFinished, test, vi } from 'vitest'
import { getRequiredRole } from '#shared/actions/index.ts'
import { AppError } from '#shared/errors.ts'
import type { DefinitionSummary } from '#shared/storage/clusterDefinitionManifest.ts'
import { decodeDefinition } from '#testing/decodeClusterDefinition.ts'
import { startFastClock } from '#testing/fastClock.ts'
import { connectTestApp, formatOperation, type LabApp } from '#testing/lab/labApp.ts'
import * as containerExec from '#core/docker/containerExec.ts'
import * as requests from '#core/docker/engineRequest.ts'
import { createReplicaChangeStore } from '../../operations/replicaChangeStore.ts'
import { DEMO_PASSPHRASE } from '../encryption/demoEncryption.ts'
import { isDataPath, isManifestPath } from '../manifests.ts'
import { contentPath } from './definitionPaths.ts'
import { findExpiredDefinitions } from './definitionRetention.ts'
import { getPath, textOf } from '#shared/util/json.ts'

const TIMEOUT_MS = 120_000
const root = mkdtempSync(join(tmpdir(), 'swarmdeck-definitions-'))
let demo: LabApp
beforeAll(startFastClock)
beforeAll(async () => {
  demo = await connectTestApp(
    () => ({ kind: 'demo', nodes: 5, services: 12 }),
    () => [],
  )
})
afterAll(async () => {
  await demo.close()
  rmSync(root, { recursive: true })
})

const saveDestination = (name: string, path: string, passphrase?: string) =>
  demo.app.handlers.backups.saveDestination(
    { name, place: { kind: 'folder', path }, passphrase, isNew: true },
    demo.context,
  )

async function setUp(destination: string, stack: string) {
  const folder = mkdtempSync(join(root, 'folder-'))
  await saveDestination(destination, folder, DEMO_PASSPHRASE)
  const action = { kind: 'backup.create' as const, sources: [], stack, destination }
  const list = () =>
    demo.app.handlers.backups.definitions({ connectionId: demo.connectionId, destination }, demo.context)
  const backUp = async (options = {}) => {
    const operation = await demo.runToEnd({ ...action, ...options })
    expect(operation.state, formatOperation(operation)).toBe('converged')
    const [newest] = await list()
    assert(newest)
    return newest
  }
  const runTest = (path: string) =>
    demo.runToEnd({ kind: 'backup.testDefinition', destination, path, name: stack })
  return { folder, action, list, backUp, runTest }
}

function flipLastByte(path: string): void {
  writeFileSync(
    path,
    readFileSync(path).map((byte, index, { length }) => (index === length - 1 ? byte ^ 1 : byte)),
  )
}

test(
  'saves secret values only on request, and a test finds damaged files',
  async () => {
    const { folder, list, backUp, runTest } = await setUp('secrets', 'auth')
    const readValues = async (path: string) =>
      (await decodeDefinition(join(folder, path), DEMO_PASSPHRASE)).secrets.map(
        ({ value }) => value && atob(value),
      )
    const without = await backUp()
    expect(without.needsSecrets).toBe(true)
    expect(await readValues(without.path)).toEqual([null])
    const { path, backups } = await backUp({ secretValues: true })
    expect(await readValues(path)).toEqual(['value of auth_db-password'])
    expect((await runTest(path)).detail).toBe('auth can be rebuilt from this backup')

    flipLastByte(join(folder, backups.join().replace(/json$/, 'sql.zst.age')))
    expect((await runTest(path)).error?.message).toContain(
      'is incomplete. The backup of auth_db is damaged or missing.',
    )
    flipLastByte(join(folder, contentPath(without.path)))
    await expect(runTest(without.path)).rejects.toMatchObject({ code: 'backup.damaged' })
    expect(await list()).toMatchObject([
      { lostCount: 1, tested: { missingCount: 1 } },
      { tested: { missingCount: 1 } },
    ])
  },
  TIMEOUT_MS,
)

test(
  'saves the original replica count of a service that another operation has scaled',
  async () => {
    const { folder, backUp } = await setUp('scaled', 'auth')
    const { app, connectionId, context } = demo
    const service = (await app.handlers.services.list({ connectionId }, context)).find(
      ({ name }) => name === 'auth_db',
    )
    assert(service)
    const database = new DatabaseSync(join(app.home, 'data', 'swarmdeck.db'))
    const journal = createReplicaChangeStore(database)
    journal.save(connectionId, { id: service.id, name: service.name, from: 7, to: 0 })
    const { path } = await backUp()
    journal.remove(connectionId, service.id)
    database.close()
    const { services } = await decodeDefinition(join(folder, path), DEMO_PASSPHRASE)
    expect(services.find(({ id }) => id === service.id)?.spec).toMatchObject({
      Mode: { Replicated: { Replicas: 7 } },
    })
  },
  TIMEOUT_MS,
)

test.each([
  ['engine.failed', 'converged', true],
  ['engine.failed', 'stopped', true],
  ['engine.notFound', 'converged', false],
] as const)(
  'reports a temporary service only if it may be left over (removal: %s, backup: %s)',
  async (code, state, isReported) => {
    const { action } = await setUp(`leftover-${state}-${isReported}`, 'auth')
    const { execStream } = containerExec
    const { engineRequest } = requests
    onTestFinished(() => void vi.restoreAllMocks())
    let isCreated = false
    let isRemoved = false
    let name = ''
    // Make `cat` fail in the stack's own containers, so that the backup must create a temporary service to
    // read the secret.
    vi.spyOn(containerExec, 'execStream').mockImplementation((engine, id, command, options) => {
      if (command[0] === 'cat' && !isCreated) throw new Error('cat was not found')
      return execStream(engine, id, command, options)
    })
    vi.spyOn(requests, 'engineRequest').mockImplementation(async (engine, request, signal) => {
      if (request.path === '/services/create') {
        isCreated = true
        name = textOf(getPath(request.body, 'Name'))
        if (state === 'stopped')
          await demo.app.handlers.actions.detach({ operationId: started.id }, demo.context)
      }
      const response = await engineRequest(engine, request, signal)
      if (request.method !== 'DELETE' || !request.path.startsWith('/services/')) return response
      isRemoved = true
      throw new AppError(code, 'The removal failed.')
    })
    const started = await demo.run({ ...action, secretValues: true })
    const operation = await demo.until(started, (now) => now.state !== 'running', TIMEOUT_MS)
    expect(operation.state, formatOperation(operation)).toBe(state)
    expect(isRemoved).toBe(true)
    expect(name).toMatch(/^swarmdeck-backup-/)
    expect(operation.detail.includes(`docker service rm ${name}`)).toBe(isReported)
  },
  TIMEOUT_MS,
)

test('secret values require an admin and an encrypted destination', async () => {
  await saveDestination('plain', mkdtempSync(join(root, 'folder-')))
  const action = { kind: 'backup.create' as const, sources: [], destination: 'plain', secretValues: true }
  expect([action, { ...action, secretValues: false }].map(getRequiredRole)).toEqual(['admin', 'operator'])
  await expect(demo.run(action)).rejects.toMatchObject({ code: 'input.invalid', field: 'secretValues' })
})

test(
  'saves, prunes and removes the definitions of a stack without data',
  async () => {
    const { folder, action, list, backUp, runTest } = await setUp('stateless', 'jobs')
    const newer = await backUp()
    expect(newer.needsSecrets).toBe(false)
    writeFileSync(join(folder, newer.path), JSON.stringify({ ...newer, format: 2 }))
    await expect(runTest(newer.path)).rejects.toThrow('A newer version')
    await backUp()
    const keep = { copies: 1 }
    expect((await demo.preview({ ...action, keep })).consequences.at(-1)?.text).toBe(
      '1 older backup will be deleted afterward.',
    )
    const kept = await backUp({ keep })
    expect((await list()).map(({ path }) => path)).toEqual([kept.path, newer.path])
    await expect(saveDestination('typo', folder, 'wrong passphrase')).rejects.toMatchObject({
      field: 'passphrase',
    })

    // Older Swarmdeck releases may delete any file that `isManifestPath` or `isDataPath` accepts, so both
    // functions must reject definition files.
    const files = [kept.path, contentPath(kept.path)]
    expect(files.filter((path) => isManifestPath(path) || isDataPath(path))).toEqual([])

    await demo.runToEnd({
      kind: 'backup.remove',
      copies: [{ destination: 'stateless', copy: kept.path, name: 'jobs' }],
    })
    expect(readdirSync(join(folder, kept.path, '..'))).toHaveLength(2)
  },
  TIMEOUT_MS,
)

test(
  'retains definitions and their data together, and tests the full backup after a size drop',
  async () => {
    const { folder, action, list, backUp, runTest } = await setUp('together', 'auth')
    const markEmpty = ({ backups: [path = ''] }: DefinitionSummary): void => {
      const file = join(folder, path)
      writeFileSync(file, readFileSync(file, 'utf8').replace('{', '{"empty":true,'))
    }
    const exists = ({ backups }: DefinitionSummary) => backups.every((path) => existsSync(join(folder, path)))
    const keep = { copies: 1 }
    const [oldest, full] = [await backUp(), await backUp()]
    const sources = [{ kind: 'database', service: 'auth_db' } as const]
    const dump = await demo.runToEnd({ kind: 'backup.create', destination: 'together', sources, keep })
    expect([dump.state, exists(oldest), exists(full)]).toEqual(['converged', true, true])
    expect((await demo.preview({ ...action, keep })).consequences.at(-1)?.text).toBe(
      '5 older backups will be deleted afterward.',
    )
    const lastFull = await backUp({ keep })
    expect([exists(oldest), exists(full)]).toEqual([false, false])

    markEmpty(await backUp())
    const newest = await backUp({ keep })
    markEmpty(newest)
    expect(await list()).toMatchObject([
      { path: newest.path, hasSizeDrop: true },
      { path: lastFull.path, hasSizeDrop: false, lostCount: 0 },
    ])
    expect((await runTest(newest.path)).detail).toContain('choose between the backups of auth_db')
  },
  TIMEOUT_MS,
)

const savedOn = (day: number, overrides = {}) => ({
  format: 1,
  cluster: 'prod',
  swarmId: 's',
  stack: null,
  stacks: [],
  nodes: [],
  serviceCount: 1,
  secretValues: false,
  missingCount: 0,
  backups: [],
  images: [],
  storedBytes: 1,
  sha256: '',
  destination: 'nas',
  path: String(day),
  createdAt: `2026-01-0${day}T00:00:00.000Z`,
  ...overrides,
})

test.each([
  ['the newest definitions', {}, 0, 0, ['3', '2']],
  ['recent days', {}, 0, 3, ['2']],
  ['the last complete definition', { missingCount: 1 }, 1, 0, ['2']],
  ['a replacement for a truncated file', { fileProblem: 'wrongSize' }, 0, 0, ['2']],
  ['a replacement for a failed test', { tested: { at: '', missingCount: 1 } }, 0, 0, ['2']],
])('retention keeps %s', (_, previous, missingCount, days, expected) => {
  const earlier = [savedOn(9), savedOn(4, previous), savedOn(3), savedOn(2)]
  const expired = findExpiredDefinitions(earlier, savedOn(5, { missingCount }), { copies: 2, days }, [])
  expect(expired.map(({ path }) => path)).toEqual(expected)
})

test(
  'reports an unreadable manifest on its destination until it is repaired',
  async () => {
    const { folder, list, backUp } = await setUp('unreadable', 'auth')
    const { path } = await backUp()
    const intact = readFileSync(join(folder, path))
    const readProblem = async (content: Buffer) => {
      writeFileSync(join(folder, path), content)
      await list()
      const all = await demo.app.handlers.backups.destinations(undefined, demo.context)
      return all.find(({ name }) => name === 'unreadable')?.problem
    }
    expect((await readProblem(intact.subarray(0, 20)))?.hint).toContain(path)
    expect(await readProblem(intact)).toBeNull()
  },
  TIMEOUT_MS,
)

test('a retry replaces the definition of the failed attempt, and not an older one', () => {
  const attempt = savedOn(4, { missingCount: 1 })
  expect(
    findExpiredDefinitions([attempt, savedOn(3)], savedOn(5), { copies: 2, days: 0 }, [], attempt.createdAt),
  ).toEqual([attempt])
})
