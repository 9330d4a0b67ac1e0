import { expect, test, vi } from 'vitest'
import { databaseLabel } from '#shared/databases/databaseStateLabels.ts'
import { backupAt } from '#testing/backups/backupFixture.ts'
import { FakeDataSwarm } from '#testing/backups/fakeDataSwarm.ts'
import { manager } from '#testing/services/swarmFixtures.ts'
import * as secretValues from '#core/containers/readSecretValues.ts'
import { withCurrentPasswords } from './currentPasswords.ts'
import type { RestorePlan } from './restorePlan.ts'

const added = databaseLabel({ engine: 'postgres', app: 'a', prefix: 'DB', passwordAs: 'file', others: [] })

test.each([
  ['an added database', added, 'now\n', [{ user: 'app', password: 'now' }], 0],
  ['an added database whose secret is unreadable', added, null, [], 1],
  ['any other database', {}, 'now', undefined, 0],
])('chooses the passwords for a restore into %s', async (_, labels, value, passwords, warnings) => {
  const swarm = new FakeDataSwarm()
  const { model, spec } = swarm.addService('db', [], { image: 'postgres:16', labels })
  Object.assign(spec.TaskTemplate.ContainerSpec ?? {}, {
    Image: 'postgres:16',
    Env: ['POSTGRES_USER=app', 'POSTGRES_PASSWORD_FILE=/run/secrets/pw'],
    Secrets: [{ SecretID: 'id', SecretName: 'pw_v2', File: { Name: 'pw' } }],
  })
  const values = new Map(value === null ? [] : [['id', btoa(value)]])
  vi.spyOn(secretValues, 'readSecretValues').mockResolvedValue({ values, problem: '' })
  const plan: RestorePlan = {
    backup: backupAt('2026-01-01T00:00:00.000Z', { kind: 'postgres', service: 'db' }),
    server: { kind: 'postgres', image: 'postgres:16', env: [], args: [], user: null },
    database: model.database ?? null,
    node: manager('node1'),
    volume: 'data',
    isInPlace: true,
    share: null,
    users: [model],
    uses: [],
    from: null,
    leftShare: null,
    mounted: [],
  }
  const addAdvice = vi.fn<() => void>()
  const { server } = await withCurrentPasswords(plan, swarm.context({ addAdvice }))
  expect(server?.passwords).toEqual(passwords)
  expect(addAdvice).toHaveBeenCalledTimes(warnings)
})
