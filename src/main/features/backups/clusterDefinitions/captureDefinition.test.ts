// Tests that a cluster definition lists its missing parts, and the results of testing a definition.
import { beforeEach, describe, expect, test, vi, type MockInstance } from 'vitest'
import { DockerApiError } from '../../../../demo/dockerApiError.ts'
import { storeService, swarmRegistry } from '#shared/apps/swarmRegistry.ts'
import { AppError } from '#shared/errors.ts'
import { toolsWith, type AllTools } from '#testing/actions/actionDepsFixture.ts'
import { backupAt } from '#testing/backups/backupFixture.ts'
import { definitionWith, savedData, savedService } from '#testing/backups/definitionFixture.ts'
import { FakeDataSwarm } from '#testing/backups/fakeDataSwarm.ts'
import type { BackupAction } from '../create/backupPlan.ts'
import { createBackups } from '../create/createBackups.ts'
import * as snapshots from '../restic/readSnapshot.ts'
import { planDefinition } from './captureDefinition.ts'
import * as secretValues from '#core/containers/readSecretValues.ts'
import * as swarmReader from './readSwarm.ts'
import { saveImages } from './saveImages.ts'
import { testDefinition } from './testDefinition.ts'

const action: BackupAction = { kind: 'backup.create', destination: 'nas', sources: [], meanwhile: 'run' }
const defaults = toolsWith({})
const damaged = (): never => {
  throw new AppError('backup.damaged', 'The file is damaged.')
}

let swarm: FakeDataSwarm
beforeEach(() => void (swarm = new FakeDataSwarm()))

test('saves no definition of a stack that was removed, because it would push out the good ones', async () => {
  swarm.addService('web', [], { stack: 'shop' })
  const context = swarm.context({ definitions: { ...defaults.definitions, isEncrypted: () => true } })
  expect(await planDefinition({ ...action, stack: 'shop' }, context)).not.toBeNull()
  expect(await planDefinition({ ...action, stack: 'removed' }, context)).toBeNull()
})

describe('a backup with a definition', () => {
  const secret = { id: 'token', name: 'token', stack: null, spec: {} }
  const ContainerSpec = { Image: 'web:1', Secrets: [{ SecretID: 'token' }] }

  async function backUp(changes: Partial<BackupAction>, mounts: string[] = []) {
    swarm.addService('web', mounts)
    const services = [{ ...savedService('web', ['id-node1'], []), spec: { TaskTemplate: { ContainerSpec } } }]
    vi.spyOn(swarmReader, 'readSwarm').mockResolvedValue({
      ...definitionWith({ services }),
      secrets: [secret],
    })
    vi.spyOn(secretValues, 'readSecretValues').mockResolvedValue({ values: new Map(), problem: '' })
    swarm.node1.intercept = ({ line }) => (line === 'GET /images/web:1/json' ? { Id: 'sha256:1' } : undefined)
    const add = vi.fn<AllTools['definitions']['add']>()
    // Without retention, the backup reads nothing from the stored definition.
    ;(add as MockInstance).mockResolvedValue({})
    const context = swarm.context({
      storedBackups: { ...defaults.storedBackups, listOwn: async () => [] },
      readSettings: async () => definitionWith({}),
      definitions: {
        ...defaults.definitions,
        isEncrypted: () => true,
        add,
      },
    })
    const result = await swarm.run(() => createBackups({ ...action, ...changes }, context))
    return {
      result,
      missing: add.mock.lastCall?.[1].gaps.flatMap(({ kind, severity }) =>
        severity === 'missing' ? kind : [],
      ),
    }
  }

  test.each([
    [{}, /^converged.*1 item would be missing/, ['image']],
    [{ secretValues: true }, /^failed: The value of the secret token/, ['secret', 'image']],
    [{ images: true }, /^failed: The image used by web/, ['image']],
  ])('fails only if it lacks something that the user chose: %j', async (changes, result, missing) => {
    expect(await backUp(changes)).toEqual({ result: expect.stringMatching(result), missing })
  })

  test('counts a host folder that it does not include as missing', async () => {
    expect((await backUp({ hostFolders: false }, ['/srv/app:/data'])).missing).toEqual(['mount', 'image'])
  })
})

describe('an image', () => {
  const LOCAL = { Id: 'sha256:1' }
  const PULLED = { ...LOCAL, RepoDigests: ['web@sha256:2'] }
  const inRegistry = `${swarmRegistry}/web@sha256:2`
  const registry = savedData(backupAt('2026-01-01T00:00:00.000Z'), [storeService])

  test.each([
    ['was pulled', 'web:1', PULLED, [], []],
    ['was built on the node', 'web:1', LOCAL, [], ['missing']],
    [
      'was pulled under another name',
      'web:1',
      { ...LOCAL, RepoDigests: ['other@sha256:2'] },
      [],
      ['missing'],
    ],
    [
      'has a digest that no registry knows',
      'web:1',
      { ...LOCAL, RepoDigests: ['web@sha256:1'] },
      [],
      ['missing'],
    ],
    ['is only on a node that does not run it', 'web:1', null, [], ['note']],
    ['is in the swarm’s registry', inRegistry, PULLED, [], ['missing']],
    [
      'is in the swarm’s registry, whose backup failed',
      inRegistry,
      PULLED,
      [{ ...registry, backup: null }],
      ['missing'],
    ],
    ['is in the backup of the swarm’s registry', inRegistry, PULLED, [registry], []],
  ])('is reported unless a rebuild can pull it: it %s', async (_, image, found, data, severities) => {
    swarm.node2.intercept = () => {
      if (found === null) throw new DockerApiError(404, 'No such image')
      return found
    }
    swarm.node1.intercept = ({ line }) => (line.startsWith('GET /images') ? PULLED : undefined)
    const services = [savedService('web', ['id-node2'], [], image)]
    const { gaps } = await saveImages({ services, data }, null, swarm.context())
    expect(gaps.map(({ severity }) => severity)).toEqual(severities)
  })
})

test.each([
  [['node1'], 'node2', []],
  [['node1', 'node2'], undefined, ['missing']],
])(
  'if the export of an image is incomplete on %j, saves it from %s',
  async (incomplete, saved, severities) => {
    for (const Id of ['node1', 'node2'] as const) swarm[Id].intercept = () => ({ Id })
    const { images, gaps } = await saveImages(
      { services: [savedService('web', ['id-node1', 'id-node2'], [])], data: [] },
      async (imageId) => (incomplete.includes(imageId) ? damaged() : { imageId, path: '', storedBytes: 1 }),
      swarm.context(),
    )
    expect([images[0]?.archive?.imageId, gaps.map(({ severity }) => severity)]).toEqual([saved, severities])
  },
)

describe('the test of a definition', () => {
  const restic = { repository: 'repo-1', passwordHash: '', snapshotBytes: 1 }
  const backup = backupAt('2026-01-01T00:00:00.000Z', { restic })
  const archive = { imageId: 'a', path: 'a', storedBytes: 1 }
  const complete = definitionWith({
    services: [savedService('web', ['a'], [{ Type: 'volume', Source: 'uploads', Target: '/data' }])],
    data: [savedData(backup)],
    images: [{ image: 'web:1', services: ['web'], archive }],
  })
  const gap = { kind: 'secret', name: 'token', severity: 'missing', message: '', hint: '' } as const

  test.each([
    ['nothing', 'converged', [0]],
    ['the snapshot', 'failed', [1]],
    ['the image', 'failed', [1]],
    ['the list of backups', 'failed', [1]],
    ['a secret', 'failed', [1]],
    ['the connection', 'failed', []],
  ])('records the result if %s is lost', async (lost, state, recorded) => {
    vi.spyOn(snapshots, 'verifySnapshot').mockImplementation(async () => {
      if (lost === 'the snapshot') damaged()
      if (lost === 'the connection') throw new AppError('link.lost', 'The connection was lost.')
    })
    const recordTest = vi.fn<AllTools['definitions']['recordTest']>()
    const recordLoad = vi.fn<AllTools['storedBackups']['recordLoad']>()
    const context = swarm.context({
      storedBackups: {
        ...defaults.storedBackups,
        recordLoad,
        list: async () => (lost === 'the list of backups' ? [] : [backup]),
      },
      definitions: {
        ...defaults.definitions,
        recordTest,
        read: async () => ({ ...complete, gaps: lost === 'a secret' ? [gap] : [] }),
        readImage: async function* () {
          yield lost === 'the image' ? damaged() : Buffer.alloc(1)
        },
      },
    })
    const request = { kind: 'backup.testDefinition', destination: 'nas', path: '', name: '' } as const
    expect(await swarm.run(() => testDefinition.run(request, context))).toMatch(new RegExp(`^${state}`))
    expect(recordTest.mock.calls.map(([, count]) => count)).toEqual(recorded)
    expect(recordLoad).toHaveBeenCalledTimes(lost === 'the snapshot' ? 1 : 0)
  })
})
