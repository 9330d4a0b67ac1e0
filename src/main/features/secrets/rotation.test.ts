import { describe, expect, it } from 'vitest'
import { z } from 'zod'
import type { ObjectUser, SwarmObject } from '../../../shared/model/swarmObject.ts'
import { versionOf } from '../../../shared/swarm/objectVersion.ts'
import { specFacts } from '../services/specFacts.ts'
import { rawSpec } from '../../core/state/read/rawService.ts'
import { movedSpec } from './rotateObject.ts'
import { removeObjectsPreview } from './objectPreviews.ts'
import { rotationCommands } from './rotationCommands.ts'
import { firstLabel, planRotation, type RotateAction } from './rotationPlan.ts'
import { rotationPreview } from './rotationPreview.ts'

const user = (service: string, more: Partial<ObjectUser> = {}): ObjectUser => ({
  serviceId: `id-${service}`,
  service,
  stack: null,
  target: 'pw',
  uid: '0',
  gid: '0',
  mode: 0o444,
  paused: false,
  ...more,
})
const secret = (
  name: string,
  users: readonly ObjectUser[] = [],
  more: Partial<SwarmObject> = {},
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
  ...more,
})
/** One that a rotation of `db` made. */
const rotated = (name: string, users: readonly ObjectUser[] = []): SwarmObject =>
  secret(name, users, { labels: { [firstLabel]: 'db' } })
const rotate = (name: string, keep = 1): RotateAction => ({
  kind: 'secret.rotate',
  secret: name,
  data: { from: 'text', text: 'new' },
  keep,
})
const names = (objects: readonly { readonly name: string }[]) => objects.map(({ name }) => name)

describe('a rotation', () => {
  it('moves every service of every version that rotations made, keeps the newest old ones and removes the rest', () => {
    const plan = planRotation(rotate('db', 1), [
      secret('db', [user('old')]),
      rotated('db_v2'),
      rotated('db_v3', [user('web'), user('api', { target: '/etc/pw', mode: 0o400, uid: '7' })]),
      secret('db_other', [user('stranger')]),
    ])
    expect(plan.to).toBe('db_v4')
    expect(names(plan.movers)).toEqual(['api', 'old', 'web'])
    expect([names(plan.kept), names(plan.pruned)]).toEqual([['db_v3'], ['db', 'db_v2']])
    expect(rotationCommands(plan)).toEqual([
      'docker secret create db_v4 -',
      'docker service update --secret-rm db_v3 --secret-add source=db_v4,target=/etc/pw,uid=7,mode=0400 api',
      'docker service update --secret-rm db --secret-add source=db_v4,target=pw old',
      'docker service update --secret-rm db_v3 --secret-add source=db_v4,target=pw web',
      'docker secret rm db db_v2',
    ])
  })

  it('keeps what services run with until now rather than a newer version that was never used', () => {
    const plan = planRotation(rotate('db', 1), [secret('db', [user('web')]), rotated('db_v2')])
    expect([plan.to, names(plan.kept), names(plan.pruned)]).toEqual(['db_v3', ['db'], ['db_v2']])
  })

  it('leaves alone what only looks like an older version, with those who use it', () => {
    const generations = [secret('api-v1', [user('old')]), secret('api-v2', [user('new')])]
    const plan = planRotation(rotate('api-v2', 0), generations)
    expect([plan.to, names(plan.movers), names(plan.pruned)]).toEqual(['api-v3', ['new'], ['api-v2']])
    const { consequences } = rotationPreview(plan, { services: new Map(), facts: new Map() })
    expect(consequences.map(({ text }) => text)).toContain('api-v1 stays as it is, with old.')
  })

  it('moves everybody where one version is asked for by itself, and removes none that no rotation made', () => {
    const wanted: RotateAction = { ...rotate('api-v2', 0), data: { from: 'version', name: 'api-v2' } }
    const plan = planRotation(wanted, [secret('api-v1', [user('old')]), secret('api-v2', [user('new')])])
    expect([names(plan.movers), names(plan.kept), plan.pruned]).toEqual([['old'], ['api-v1'], []])
  })

  it('keeps a version that a service which does not move would be rolled back to', () => {
    const plan = planRotation(rotate('db', 0), [
      secret('db', [], { rollbacks: ['stranger'] }),
      rotated('db_v2', [user('web')]),
      { ...rotated('db_v3'), rollbacks: ['web'] },
    ])
    expect([names(plan.kept), names(plan.pruned)]).toEqual([['db'], ['db_v2', 'db_v3']])
  })

  it('of a password says that a database keeps the old one', () => {
    const plan = planRotation(rotate('db'), [secret('db', [user('shop_db'), user('shop_web')])])
    const facts = (image: string) => specFacts({ TaskTemplate: { ContainerSpec: { Image: image } } })
    const warnings = (image: string) =>
      rotationPreview(plan, {
        services: new Map(),
        facts: new Map([['id-shop_db', facts(image)]]),
      }).consequences.filter(({ text }) => text.startsWith('A database'))
    expect(warnings('postgres:17')).toMatchObject([
      { tone: 'warn', detail: expect.stringMatching(/shop_db/) },
    ])
    expect(warnings('nginx')).toEqual([])
  })

  it('goes on with a version that is there, without making another', () => {
    const plan = planRotation({ ...rotate('db'), data: { from: 'version', name: 'db_v2' } }, [
      secret('db', [user('late')]),
      secret('db_v2', [user('web')]),
    ])
    expect([plan.to, names(plan.movers), plan.existing?.name]).toEqual(['db_v2', ['late'], 'db_v2'])
    expect(rotationCommands(plan)[0]).toMatch(/^docker service update/)
  })

  it('goes on with the update of a service that is paused on the version it leads to', () => {
    const plan = planRotation({ ...rotate('db', 0), data: { from: 'version', name: 'db_v2' } }, [
      secret('db', [user('late')], { rollbacks: ['stuck'] }),
      secret('db_v2', [user('stuck', { paused: true }), user('web')]),
    ])
    expect([names(plan.movers), names(plan.pruned)]).toEqual([['late', 'stuck'], ['db']])
    expect(rotationCommands(plan)[1]).toBe('docker service update stuck')
    const { consequences } = rotationPreview(plan, { services: new Map(), facts: new Map() })
    expect(consequences.map(({ text }) => text)).toContain('stuck goes on with its update to db_v2.')
  })

  it('says so where every service has the version already', () => {
    const all = [secret('db', [user('web')])]
    const plan = planRotation({ ...rotate('db'), data: { from: 'version', name: 'db' } }, all)
    const { consequences } = rotationPreview(plan, { services: new Map(), facts: new Map() })
    expect(consequences.map(({ text }) => text)).toEqual([
      'db is there already.',
      'Every service that uses it has that version already.',
    ])
  })

  it('goes back to an older version the same way', () => {
    const plan = planRotation({ ...rotate('db_v2', 50), data: { from: 'version', name: 'db' } }, [
      secret('db'),
      secret('db_v2', [user('web')]),
    ])
    expect([plan.to, names(plan.movers), names(plan.kept), plan.pruned]).toEqual([
      'db',
      ['web'],
      ['db_v2'],
      [],
    ])
  })

  it('is refused for what a plugin keeps, for a name too long, and for a version of another secret', () => {
    const all = [secret('vault', [], { driver: 'vault:latest' }), secret('a'.repeat(63)), secret('db')]
    expect(() => planRotation(rotate('vault'), all)).toThrow(/kept by the plugin vault:latest/)
    expect(() => planRotation(rotate('a'.repeat(63)), all)).toThrow(/64 characters/)
    const other: RotateAction = { ...rotate('db'), data: { from: 'version', name: 'vault' } }
    expect(() => planRotation(other, all)).toThrow(/no secret vault/)
    expect(() => planRotation(rotate('nobody'), all)).toThrow(/no secret nobody/)
  })

  it('tells before who moves, what goes, and what the stack file should say', () => {
    const stack = { 'com.docker.stack.namespace': 'shop' }
    const plan = planRotation(rotate('shop_db', 0), [
      secret('shop_db', [user('shop_api', { stack: 'shop' })], { labels: stack, stack: 'shop' }),
    ])
    const said = rotationPreview(plan, { services: new Map(), facts: new Map() })
    const texts = said.consequences.map(({ text }) => text)
    expect(texts).toEqual([
      'shop_db_v2 is made.',
      'shop_api moves from shop_db to shop_db_v2.',
      'shop_db is removed.',
      'The file of stack shop should name shop_db_v2.',
    ])
    expect(said.consequences[0]?.detail).toBe('With the new value.')
    expect(said.consequences[1]?.detail).toContain('/run/secrets/pw')
    expect(said.consequences.at(-1)?.detail).toContain('external: true and name: shop_db_v2')
    expect(said.destructive).toBe(true)
  })

  it('makes a version that does not go with the stack, and calls external only what does not', () => {
    const stack = { 'com.docker.stack.namespace': 'shop' }
    const all = [
      secret('shop_db', [], { labels: { ...stack, team: 'blue' }, stack: 'shop' }),
      secret('shop_db_v2', [user('shop_api', { stack: 'shop' })], { labels: { [firstLabel]: 'shop_db' } }),
    ]
    const made = rotationCommands(planRotation(rotate('shop_db'), all))[0]
    expect(made).toBe('docker secret create --label team=blue shop_db_v3 -')
    const back = planRotation({ ...rotate('shop_db_v2'), data: { from: 'version', name: 'shop_db' } }, all)
    const { consequences } = rotationPreview(back, { services: new Map(), facts: new Map() })
    expect(consequences.at(-1)?.detail).toContain('name: shop_db at this secret, without external: true')
  })
})

it('removing an unused secret names the services that a rollback would lead back to it', () => {
  const { consequences } = removeObjectsPreview('secret', [secret('db', [], { rollbacks: ['web'] })])
  expect(consequences.map(({ text }) => text)).toContain('web cannot be rolled back any more.')
})

describe('a moved spec', () => {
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

  it('has another id and name at the same target, owner and mode; nothing else differs', () => {
    const moved = movedSpec(spec, 'secret', new Set(['old']), to)
    const container = spec.TaskTemplate.ContainerSpec
    const [first, other] = referencesIn(container?.['Secrets'])
    expect(moved).toEqual({
      ...spec,
      TaskTemplate: {
        ContainerSpec: { ...container, Secrets: [{ ...first, SecretID: 'new', SecretName: 'db_v2' }, other] },
      },
    })
  })

  it('takes the credential spec along where it is a config', () => {
    const moved = movedSpec(spec, 'config', new Set(['old']), to)
    expect(moved?.TaskTemplate.ContainerSpec).toMatchObject({
      Configs: [{ Runtime: {}, ConfigID: 'new', ConfigName: 'db_v2' }],
      Privileges: { CredentialSpec: { Config: 'new' }, NoNewPrivileges: true },
    })
  })

  it('is none where the service does not use what is left', () => {
    expect(movedSpec(spec, 'secret', new Set(['else']), to)).toBeNull()
  })
})

const referencesIn = (given: unknown): readonly object[] => z.array(z.looseObject({})).parse(given)
