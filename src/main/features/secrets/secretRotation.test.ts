import { describe, expect, it } from 'vitest'
import { databaseLabel } from '#shared/databases/databaseStateLabels.ts'
import { service } from '#testing/backups/servicesAndVolumesFixture.ts'
import { z } from 'zod'
import type { ObjectUser, SwarmObject } from '#shared/model/swarm/secretOrConfig.ts'
import { versionOf } from '#shared/swarm/secretAndConfigVersions.ts'
import { normalizeService } from '#core/state/records/serviceRecord.ts'
import { summarizeSpec } from '../services/specSummary.ts'
import { rawSpec } from '#core/state/read/rawService.ts'
import { replaceReferences } from './rotateSecretOrConfig.ts'
import { removeObjectsPreview } from './secretAndConfigPreviews.ts'
import { rotationCommands } from './rotationCommands.ts'
import { versionOfLabel, planRotation, type RotateAction } from './rotationPlan.ts'
import { describeStaleFile, rotationPreview } from './rotationPreview.ts'

const user = (service: string, overrides: Partial<ObjectUser> = {}): ObjectUser => ({
  serviceId: `id-${service}`,
  service,
  stack: null,
  target: 'pw',
  uid: '0',
  gid: '0',
  mode: 0o444,
  paused: false,
  ...overrides,
})
const secret = (
  name: string,
  users: readonly ObjectUser[] = [],
  overrides: Partial<SwarmObject> = {},
): SwarmObject => ({
  kind: 'secret',
  id: `id-${name}`,
  name,
  ...versionOf(name),
  labels: {},
  stack: null,
  driver: null,
  templating: null,
  bytes: null,
  users: [...users],
  rollbacks: [],
  createdAt: '',
  updatedAt: '',
  ...overrides,
})
/** A version created by rotating `db`. */
const rotated = (name: string, users: readonly ObjectUser[] = []): SwarmObject =>
  secret(name, users, { labels: { [versionOfLabel]: 'db' } })
const rotate = (name: string, keep = 1): RotateAction => ({
  kind: 'secret.rotate',
  secret: name,
  data: { from: 'text', text: 'new' },
  keep,
})
const names = (objects: readonly { readonly name: string }[]) => objects.map(({ name }) => name)

it('keeps the version that came from a stack’s file, unless no version is to be kept', () => {
  const all = [secret('db', [], { stack: 'shop' }), rotated('db_v2', [user('web')])]
  expect([1, 0].map((keep) => planRotation(rotate('db_v2', keep), all).pruned.length)).toEqual([0, 2])
})

describe('a rotation', () => {
  it('moves the services of all rotated versions, keeps the most recent old versions and removes the rest', () => {
    const plan = planRotation(rotate('db', 1), [
      secret('db', [user('old')]),
      rotated('db_v2'),
      rotated('db_v3', [user('web'), user('api', { target: '/etc/pw', mode: 0o400, uid: '7' })]),
      secret('db_other', [user('stranger')]),
    ])
    expect(plan.to).toBe('db_v4')
    expect(names(plan.affected)).toEqual(['api', 'old', 'web'])
    expect([names(plan.kept), names(plan.pruned)]).toEqual([['db_v3'], ['db', 'db_v2']])
    expect(rotationCommands(plan)).toEqual([
      'docker secret create db_v4 -',
      'docker service update --secret-rm db_v3 --secret-add source=db_v4,target=/etc/pw,uid=7,mode=0400 api',
      'docker service update --secret-rm db --secret-add source=db_v4,target=pw old',
      'docker service update --secret-rm db_v3 --secret-add source=db_v4,target=pw web',
      'docker secret rm db db_v2',
    ])
  })

  it('keeps the version in use rather than a newer version that was never used', () => {
    const plan = planRotation(rotate('db', 1), [secret('db', [user('web')]), rotated('db_v2')])
    expect([plan.to, names(plan.kept), names(plan.pruned)]).toEqual(['db_v3', ['db'], ['db_v2']])
  })

  it('ignores an unrelated secret whose name looks like an older version, and does not update its services', () => {
    const generations = [secret('api-v1', [user('old')]), secret('api-v2', [user('new')])]
    const plan = planRotation(rotate('api-v2', 0), generations)
    expect([plan.to, names(plan.affected), names(plan.pruned)]).toEqual(['api-v3', ['new'], ['api-v2']])
    const { consequences } = rotationPreview(plan, { services: new Map(), facts: new Map() })
    expect(consequences.map(({ text }) => text)).toContain('api-v1 will still be used by old.')
  })

  it('moves all services to an explicitly selected version, and keeps versions that no rotation created', () => {
    const action: RotateAction = { ...rotate('api-v2', 0), data: { from: 'version', name: 'api-v2' } }
    const plan = planRotation(action, [secret('api-v1', [user('old')]), secret('api-v2', [user('new')])])
    expect([names(plan.affected), names(plan.kept), plan.pruned]).toEqual([['old'], ['api-v1'], []])
  })

  it('keeps a version that an unaffected service needs for a rollback', () => {
    const plan = planRotation(rotate('db', 0), [
      secret('db', [], { rollbacks: ['stranger'] }),
      rotated('db_v2', [user('web')]),
      { ...rotated('db_v3'), rollbacks: ['web'] },
    ])
    expect([names(plan.kept), names(plan.pruned)]).toEqual([['db'], ['db_v2', 'db_v3']])
  })

  it('warns first that the clients of a database lose access, and changes the button', () => {
    const plan = planRotation(rotate('db'), [secret('db', [user('shop_db'), user('shop_web')])])
    const preview = (ContainerSpec: object) => {
      const Spec = { Name: 'shop_db', TaskTemplate: { ContainerSpec } }
      return rotationPreview(plan, {
        services: new Map([
          ['id-shop_db', normalizeService({ ID: 'id-shop_db', Version: { Index: 1 }, Spec })],
        ]),
        facts: new Map([['id-shop_db', summarizeSpec(Spec)]]),
      })
    }
    const postgres = preview({ Image: 'postgres:17' })
    expect(postgres).toMatchObject({ confirm: 'Rotate anyway', destructive: true })
    expect(postgres.consequences.slice(0, 2)).toMatchObject([
      {
        tone: 'bad',
        text: 'shop_web will lose access to shop_db until you also change the password in PostgreSQL.',
      },
      { tone: 'idle', detail: expect.stringContaining('\\password') },
    ])
    expect(
      preview({ Image: 'custom', Env: ['MYSQL_PASSWORD_FILE=/run/secrets/db'] }).consequences[0],
    ).toMatchObject({
      tone: 'bad',
      text: 'MySQL will reject the new password until you also set it there.',
    })
    for (const Image of ['paradedb/paradedb:latest-pg17', 'mcr.microsoft.com/mssql/server:2022-latest'])
      expect(preview({ Image }), Image).toMatchObject({ confirm: 'Rotate anyway' })
    for (const client of [
      { Image: 'nginx' },
      { Image: 'postgrest/postgrest' },
      { Image: 'prom/mysqld-exporter' },
      { Image: 'mongo-express' },
      { Image: 'postgres:17', Args: ['pg_dump', '-h', 'db'] },
    ])
      expect(preview(client), client.Image).toMatchObject({ confirm: 'Rotate db', destructive: false })
  })

  it.each([
    ['variable', 'cache-password', true],
    ['file', 'cache-password', false],
    ['variable', 'certificate', false],
  ] as const)(
    'if an app has its Redis password in a %s, rotating %s warns: %s',
    (passwordAs, name, warns) => {
      const labels = databaseLabel({ engine: 'redis', app: 'shop', prefix: 'REDIS', passwordAs, others: [] })
      const services = new Map([
        ['id-cache', service('cache', [], { labels }).model],
        ['id-shop', service('shop', []).model],
      ])
      const plan = planRotation(rotate(name), [secret(name, [user('cache')])])
      const { consequences, destructive } = rotationPreview(plan, { services, facts: new Map() })
      expect([
        destructive,
        /shop will lose access.*Change variables…/.test(JSON.stringify(consequences[0])),
      ]).toEqual([warns, warns])
    },
  )

  it('resumes with an existing version without creating another', () => {
    const plan = planRotation({ ...rotate('db'), data: { from: 'version', name: 'db_v2' } }, [
      secret('db', [user('late')]),
      secret('db_v2', [user('web')]),
    ])
    expect([plan.to, names(plan.affected), plan.existing?.name]).toEqual(['db_v2', ['late'], 'db_v2'])
    expect(rotationCommands(plan)[0]).toMatch(/^docker service update/)
  })

  it('resumes a paused update to the target version', () => {
    const plan = planRotation({ ...rotate('db', 0), data: { from: 'version', name: 'db_v2' } }, [
      secret('db', [user('late')], { rollbacks: ['stuck'] }),
      secret('db_v2', [user('stuck', { paused: true }), user('web')]),
    ])
    expect([names(plan.affected), names(plan.pruned)]).toEqual([['late', 'stuck'], ['db']])
    expect(rotationCommands(plan)[1]).toBe('docker service update stuck')
    const { consequences } = rotationPreview(plan, { services: new Map(), facts: new Map() })
    expect(consequences.map(({ text }) => text)).toContain('stuck will resume its update to db_v2.')
  })

  it('reports when every service already uses the version', () => {
    const all = [secret('db', [user('web')])]
    const plan = planRotation({ ...rotate('db'), data: { from: 'version', name: 'db' } }, all)
    const { consequences } = rotationPreview(plan, { services: new Map(), facts: new Map() })
    expect(consequences.map(({ text }) => text)).toEqual([
      'db already exists.',
      'Every service that uses db is already on this version.',
    ])
  })

  it('can revert to an older version', () => {
    const plan = planRotation({ ...rotate('db_v2', 50), data: { from: 'version', name: 'db' } }, [
      secret('db'),
      secret('db_v2', [user('web')]),
    ])
    expect([plan.to, names(plan.affected), names(plan.kept), plan.pruned]).toEqual([
      'db',
      ['web'],
      ['db_v2'],
      [],
    ])
  })

  it('rejects a plugin-backed secret, a name that is too long, and a version of another secret', () => {
    const all = [secret('vault', [], { driver: 'vault:latest' }), secret('a'.repeat(63)), secret('db')]
    expect(() => planRotation(rotate('vault'), all)).toThrow(/stored by the plugin vault:latest/)
    expect(() => planRotation(rotate('a'.repeat(63)), all)).toThrow(/64 characters/)
    const other: RotateAction = { ...rotate('db'), data: { from: 'version', name: 'vault' } }
    expect(() => planRotation(other, all)).toThrow(/no secret “vault”/)
    expect(() => planRotation(rotate('nobody'), all)).toThrow(/no secret “nobody”/)
  })

  it('previews the moved services, the removed versions and the change needed in the stack file', () => {
    const stack = { 'com.docker.stack.namespace': 'shop' }
    const plan = planRotation(rotate('shop_db', 0), [
      secret('shop_db', [user('shop_api', { stack: 'shop' })], { labels: stack, stack: 'shop' }),
    ])
    const preview = rotationPreview(plan, { services: new Map(), facts: new Map() })
    const texts = preview.consequences.map(({ text }) => text)
    expect(texts).toEqual([
      'shop_db_v2 will be created.',
      'shop_api will switch from shop_db to shop_db_v2.',
      'shop_db will be removed.',
    ])
    expect(preview.consequences[0]?.detail).toBe('It will contain the new value.')
    expect(preview.consequences[1]?.detail).toContain('/run/secrets/pw')
    expect(describeStaleFile(plan, 'shop')[1]).toContain('“external: true” and “name: shop_db_v2”')
    expect(preview.destructive).toBe(true)
  })

  it('creates the version outside the stack, and suggests external only for versions outside the stack', () => {
    const stack = { 'com.docker.stack.namespace': 'shop' }
    const all = [
      secret('shop_db', [], { labels: { ...stack, team: 'blue' }, stack: 'shop' }),
      secret('shop_db_v2', [user('shop_api', { stack: 'shop' })], {
        labels: { [versionOfLabel]: 'shop_db' },
      }),
    ]
    const createCommand = rotationCommands(planRotation(rotate('shop_db'), all))[0]
    expect(createCommand).toBe('docker secret create --label team=blue shop_db_v3 -')
    const back = planRotation({ ...rotate('shop_db_v2'), data: { from: 'version', name: 'shop_db' } }, all)
    expect(describeStaleFile(back, 'shop')[1]).toContain(
      '“name: shop_db” on this secret, without “external: true”',
    )
  })
})

it('removing an unused secret lists the services that need it for a rollback', () => {
  const { consequences } = removeObjectsPreview('secret', [secret('db', [], { rollbacks: ['web'] })])
  expect(consequences.map(({ text }) => text)).toContain('You will no longer be able to roll back web.')
})

describe('replacing references in a spec', () => {
  const to = { id: 'new', name: 'db_v2' }
  const spec = rawSpec.parse({
    Name: 'web',
    TaskTemplate: {
      ContainerSpec: {
        Image: 'x',
        Secrets: [
          { File: { Name: 'pw', UID: '7', GID: '8', Mode: 256 }, SecretID: 'old', SecretName: 'db' },
          { File: { Name: 'other', UID: '0', GID: '0', Mode: 292 }, SecretID: 'o', SecretName: 'other' },
        ],
        Configs: [{ Runtime: {}, ConfigID: 'old', ConfigName: 'cred' }],
        Privileges: { CredentialSpec: { Config: 'old' }, NoNewPrivileges: true },
        Unknown: 1,
      },
    },
    Mode: {},
    Surprise: true,
  })

  it('changes only the ID and name, keeping the target, owner and mode', () => {
    const moved = replaceReferences(spec, 'secret', new Set(['old']), to)
    const container = spec.TaskTemplate.ContainerSpec
    const [first, other] = referencesIn(container?.['Secrets'])
    expect(moved).toEqual({
      ...spec,
      TaskTemplate: {
        ContainerSpec: { ...container, Secrets: [{ ...first, SecretID: 'new', SecretName: 'db_v2' }, other] },
      },
    })
  })

  it('also updates the credential spec for a config', () => {
    const moved = replaceReferences(spec, 'config', new Set(['old']), to)
    expect(moved?.TaskTemplate.ContainerSpec).toMatchObject({
      Configs: [{ Runtime: {}, ConfigID: 'new', ConfigName: 'db_v2' }],
      Privileges: { CredentialSpec: { Config: 'new' }, NoNewPrivileges: true },
    })
  })

  it('returns null if the service uses none of the old versions', () => {
    expect(replaceReferences(spec, 'secret', new Set(['else']), to)).toBeNull()
  })
})

const referencesIn = (value: unknown): readonly object[] => z.array(z.looseObject({})).parse(value)
