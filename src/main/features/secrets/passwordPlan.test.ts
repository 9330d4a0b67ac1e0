import { expect, test } from 'vitest'
import { connectionVariables, databaseLabel } from '#shared/databases/databaseStateLabels.ts'
import type { SwarmObject } from '#shared/model/swarm/secretOrConfig.ts'
import { FakeDataSwarm } from '#testing/backups/fakeDataSwarm.ts'
import { normalizeObject } from '#core/state/records/secretOrConfigRecord.ts'
import { toPassword } from './passwordChange.ts'
import { changesPassword, planPassword } from './passwordPlan.ts'
import { planRotation } from './rotationPlan.ts'

const action = { kind: 'secret.rotate', secret: 'db-password', data: { from: 'hidden' }, keep: 1 } as const

async function setup(engine: 'postgres' | 'redis', passwordAs: 'variable' | 'file', variable: string) {
  const swarm = new FakeDataSwarm()
  const record = { engine, app: 'shop', prefix: 'DB', passwordAs, others: [] }
  const db = swarm.addService('db', [], { image: `${engine}:8`, labels: databaseLabel(record) })
  const app = swarm.addService('shop', [])
  const toEnv = (password: string) => [
    ...Object.entries(connectionVariables('db', record, password)).map((pair) => pair.join('=')),
    'OTHER_URL=postgresql://app:theirs@elsewhere:5432/app',
  ]
  Object.assign(app.spec.TaskTemplate.ContainerSpec ?? {}, { Env: toEnv('old') })
  Object.assign(db.spec.TaskTemplate.ContainerSpec ?? {}, {
    Image: db.model.image,
    Env: [`${variable}=/run/secrets/pw`],
    Secrets: [{ SecretID: 'id', SecretName: 'db-password', File: { Name: 'pw' } }],
  })
  const file = { target: 'pw', uid: '0', gid: '0', mode: 0o444, paused: false }
  const secret: SwarmObject = {
    ...normalizeObject('secret', { ID: 'id', Spec: { Name: 'db-password' } }),
    users: [{ serviceId: db.model.id, service: 'db', stack: null, ...file }],
    rollbacks: [],
  }
  const rotation = planRotation(action, [secret])
  return { rotation, plan: await planPassword(rotation, swarm.context()), app, toEnv }
}

test.each([
  ['postgres', ['PostgreSQL']],
  ['redis', []],
] as const)('an app gets the new password of %s in its variables', async (engine, titles) => {
  const { plan, app, toEnv } = await setup(engine, 'variable', 'POSTGRES_PASSWORD_FILE')
  expect(plan.databases.map(({ title }) => title)).toEqual(titles)
  const spec = plan.apps[0]?.withPassword(app.spec, 'n$&w@')
  expect(spec?.TaskTemplate.ContainerSpec?.Env).toEqual(toEnv('n$&w@'))
  expect(changesPassword({ ...action, changePassword: true }, plan)).toBe(true)
  expect(changesPassword(action, plan)).toBe(false)
})

test('a database’s other secrets are not passwords', async () => {
  const { plan } = await setup('postgres', 'file', 'TLS_KEY_FILE')
  expect(changesPassword({ ...action, changePassword: true }, plan)).toBe(false)
})

test.each(['a\nb', 'a\r\n', '\n', 'a\0', '\xFF'])('refuses the password %j', async (text) => {
  const { rotation } = await setup('postgres', 'file', 'POSTGRES_PASSWORD_FILE')
  expect(() => toPassword(rotation, Buffer.from(text, 'latin1'))).toThrow('one line')
})
