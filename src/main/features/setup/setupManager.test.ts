import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeEach, describe, expect, it } from 'vitest'
import type { SshEndpoint } from '#shared/model/connection.ts'
import { setup as setupSchema, setupChoices, type Setup } from '#shared/model/setup/setup.ts'
import { owners } from '#core/store/secrets.ts'
import {
  caller,
  createCheckedDraft,
  waitForRun,
  createSetupEnv,
  runSetup,
  sharedLoginMachine,
  type SetupTestEnv,
} from '#testing/setup/appFixture.ts'
import { setupTable } from './setupTable.ts'

let env: SetupTestEnv
const start: SetupTestEnv['start'] = (options) => env.start(options)
beforeEach(async () => {
  env = await createSetupEnv(2)
})

const machinesOf = (value: unknown): Setup['choices']['machines'] => setupChoices.shape.machines.parse(value)
const password = (user: string, secret: string) => ({
  user,
  port: 22,
  auth: { kind: 'password' as const, password: secret },
  jump: [],
})
const fieldError = (code: string, field: string): unknown => expect.objectContaining({ code, field })
const plan = { role: 'worker' as const, advertise: null }

describe('a draft', () => {
  it('survives a restart, but its check results do not', async () => {
    const first = await start()
    const id = await createCheckedDraft(first, ['m1', 'm2'], 1)
    expect(first.setups.get(id).checks).toHaveLength(2)
    await first.close()
    const second = await start()
    const setup = second.setups.get(id)
    expect(setup.choices.machines.map((machine) => machine.id)).toEqual(['m1', 'm2'])
    expect([setup.checks, setup.reach, setup.notReady?.field]).toEqual([[], [], 'checks'])
    expect(second.setups.list()).toMatchObject([
      { id, kind: 'new', name: 'prod', machines: 2, state: 'draft' },
    ])
  })

  it('starts with the SSH account and password of the cluster that it adds servers to', async () => {
    const { setups, clusters, store } = await start()
    const auth = { kind: 'password', password: 'correct horse' } as const
    const login = { user: 'ops', port: 2222, auth, jump: [] }
    const endpoint: SshEndpoint = { kind: 'ssh', host: 'm1', socket: '/var/run/docker.sock', ...login }
    const saved = await clusters.add({ name: 'old', readOnly: false, endpoint })
    const { id, choices } = await setups.create(saved.id)
    expect(choices.shared).toEqual({
      user: 'ops',
      port: 2222,
      auth: { kind: 'password', password: null },
      jump: [],
    })
    expect(store.secrets.get(owners.setup(id, null))).toBe('correct horse')
  })

  it('starts with the jump host that the SSH config names only for the manager', async () => {
    const { setups, clusters } = await start()
    mkdirSync(join(env.folder, '.ssh'))
    writeFileSync(join(env.folder, '.ssh', 'config'), 'Host m1\n ProxyJump gate@edge:2222\n')
    const endpoint: SshEndpoint = { kind: 'ssh', host: 'm1', socket: '/run/d.sock', ...password('ops', 'x') }
    const saved = await clusters.add({ name: 'old', readOnly: false, endpoint })
    const { choices } = await setups.create(saved.id)
    expect(choices.shared.jump).toMatchObject([{ host: 'edge', port: 2222, user: 'gate' }])
  })

  it.each([
    ['/nowhere/docker.sock', 1],
    ['/nowhere/.docker/desktop/docker.sock', 0],
  ])('for the local socket %s starts with %i servers', { tags: 'linux' }, async (socket, count) => {
    const { setups, clusters } = await start()
    const saved = await clusters.add({ name: 'local', readOnly: false, endpoint: { kind: 'local', socket } })
    expect((await setups.create(undefined, saved.id)).choices.machines).toHaveLength(count)
  })

  it.each([false, true])(
    'starts a new swarm with a connected server, unless it is read-only (%s)',
    async (readOnly) => {
      const { setups, clusters } = await start()
      const endpoint: SshEndpoint = {
        kind: 'ssh',
        host: 'm1',
        socket: '/run/other.sock',
        ...password('ops', 'correct horse'),
      }
      const saved = await clusters.add({ name: 'old', readOnly, endpoint })
      const setup = setupSchema.parse(await setups.create(undefined, saved.id))
      expect(setup).toMatchObject({ kind: 'new', secretsMissing: [] })
      expect(setup.choices.machines).toMatchObject(
        readOnly ? [] : [{ way: { endpoint: { host: 'm1', user: 'ops', socket: '/run/other.sock' } } }],
      )
      expect(JSON.stringify(setups.get(setup.id))).not.toContain('correct horse')
    },
  )

  it('stores secrets separately and encrypted, never returns them and deletes them when removed', async () => {
    const { setups, store } = await start()
    const { id } = await setups.create(undefined)
    const sent = await setups.change(id, {
      shared: password('ops', 'correct horse'),
      machines: machinesOf([
        sharedLoginMachine('m1'),
        {
          id: 'own',
          way: {
            kind: 'own',
            endpoint: {
              kind: 'ssh',
              host: 'm2',
              user: 'root',
              auth: { kind: 'key', path: '/k', passphrase: 'open sesame' },
              jump: [{ host: 'gate', user: 'j', auth: { kind: 'password', password: 'jumping jack' } }],
            },
          },
        },
      ]),
    })
    for await (const seen of setups.watch(id, AbortSignal.timeout(300))) {
      expect(JSON.stringify(seen)).not.toMatch(/correct horse|open sesame|jumping jack/)
    }
    expect(JSON.stringify(sent)).not.toMatch(/correct horse|open sesame|jumping jack/)
    expect(setupSchema.parse(sent)).toEqual(sent)
    for (const file of readdirSync(env.folder)) {
      expect(readFileSync(join(env.folder, file)).toString('latin1')).not.toMatch(
        /correct horse|open sesame|jumping jack/,
      )
    }
    expect(store.secrets.get(`setup:${id}:`)).toBe('correct horse')
    expect([0, 1].map((hop) => store.secrets.get(`setup:${id}:own`, hop))).toEqual([
      'open sesame',
      'jumping jack',
    ])
    await setups.remove(id)
    expect(store.secrets.get(`setup:${id}:`)).toBeNull()
    expect(store.database.prepare('SELECT count(*) AS n FROM secrets').get()).toEqual({ n: 0 })
  })

  it('lists the servers that are missing a password until it is provided', async () => {
    const { setups } = await start()
    const { id } = await setups.create(undefined)
    const choices = {
      shared: { ...password('ops', ''), auth: { kind: 'password' as const } },
      machines: ['m1', 'm2'].map(sharedLoginMachine),
    }
    expect((await setups.change(id, choices)).secretsMissing).toEqual(['m1', 'm2'])
    await setups.session(id).provideSecret('m2', 0, 'its own')
    expect(setups.get(id).secretsMissing).toEqual(['m1'])
    await setups.session(id).provideSecret(null, 0, 'for all')
    expect(setups.get(id).secretsMissing).toEqual([])
    await expect(setups.session(id).provideSecret(null, 3, 'x')).rejects.toMatchObject({
      code: 'input.invalid',
      field: 'hop',
    })
    await expect(setups.session(id).provideSecret('nope', 0, 'x')).rejects.toMatchObject({
      field: 'machineId',
    })
  })

  it('discards a secret when the user name changes', async () => {
    const { setups, store } = await start()
    const { id } = await setups.create(undefined)
    await setups.change(id, {
      shared: password('ops', 'correct horse'),
      machines: [sharedLoginMachine('m1')],
    })
    await setups.change(id, {
      shared: { ...password('root', ''), auth: { kind: 'password', password: null } },
    })
    expect(store.secrets.get(`setup:${id}:`)).toBeNull()
    expect(setups.get(id).secretsMissing).toEqual(['m1'])
  })

  it('rejects duplicate servers, unknown server IDs and taken names with field errors', async () => {
    const { setups, clusters } = await start()
    await clusters.add({ name: 'Prod', readOnly: false, endpoint: { kind: 'local', socket: '/x' } })
    const { id } = await setups.create(undefined)
    const duplicates = machinesOf([
      sharedLoginMachine('m1'),
      { id: 'b', way: { kind: 'own', endpoint: { kind: 'ssh', host: 'M1', user: 'ops' } } },
    ])
    await expect(setups.change(id, { machines: duplicates })).rejects.toEqual(
      fieldError('input.invalid', 'choices.machines.1.way.endpoint.host'),
    )
    await expect(setups.change(id, { machines: ['m1', 'm1'].map(sharedLoginMachine) })).rejects.toEqual(
      fieldError('input.invalid', 'choices.machines.1.id'),
    )
    await expect(setups.change(id, { plans: { m9: plan } })).rejects.toEqual(
      fieldError('input.invalid', 'choices.plans.m9'),
    )
    await expect(setups.change(id, { accepted: ['m9/clock'] })).rejects.toEqual(
      fieldError('input.invalid', 'choices.accepted.0'),
    )
    await expect(setups.change(id, { name: 'prod' })).rejects.toEqual(
      fieldError('input.invalid', 'choices.name'),
    )
    await expect(setups.change(id, { verifyImage: 'Web::' })).rejects.toEqual(
      fieldError('input.invalid', 'choices.verifyImage'),
    )
    expect(setups.get(id).choices).toMatchObject({ name: 'My swarm', machines: [], plans: {}, accepted: [] })
  })

  it('discards the role settings and accepted check results of a removed server', async () => {
    const { setups } = await start()
    const { id } = await setups.create(undefined)
    await setups.change(id, {
      machines: ['m1', 'm2'].map(sharedLoginMachine),
      plans: { m1: plan, m2: plan },
      accepted: ['m2/clock'],
    })
    const { choices } = await setups.change(id, { machines: [sharedLoginMachine('m1')] })
    expect([Object.keys(choices.plans), choices.accepted]).toEqual([['m1'], []])
  })

  it('cannot be changed after the setup has finished', async () => {
    const app = await start()
    const id = await createCheckedDraft(app, ['m1', 'm2'], 1)
    await runSetup(app, id)
    await expect(app.setups.change(id, { machines: [] })).rejects.toMatchObject({
      code: 'engine.conflict',
    })
  })

  it('cannot run while another setup or process is using its servers', async () => {
    const app = await start()
    const id = await createCheckedDraft(app, ['m1', 'm2'], 1)
    const second = await createCheckedDraft(app, ['m1'], 1, { name: 'other' })
    const running = await app.setups.session(id).runner.run([], caller)
    await expect(app.setups.session(second).runner.run([], caller)).rejects.toMatchObject({
      code: 'setup.running',
      message: 'm1 is in use by another running setup, “prod”.',
    })
    await waitForRun(app, running, id)
    expect(app.clusters.all().map(({ name }) => name)).toEqual(['prod'])
    const operation = { id: '', program: `${process.ppid} another`, at: new Date().toISOString() }
    setupTable(app.store.database, () => {}).change(id, { ended: 'stopped', operation })
    expect(app.setups.get(id).state).toBe('running')
    await expect(app.setups.session(id).runner.run([], caller)).rejects.toThrow('by another Swarmdeck')
  })

  it('is not found by an unknown or deleted ID', async () => {
    const { setups } = await start()
    expect(() => setups.get('nope')).toThrow(expect.objectContaining({ code: 'setup.notFound' }))
    const { id } = await setups.create(undefined)
    await setups.remove(id)
    expect(() => setups.session(id)).toThrow(expect.objectContaining({ code: 'setup.notFound' }))
    expect(setups.list()).toEqual([])
  })

  it('does not prevent startup if its format is unknown', async () => {
    const first = await start()
    first.store.database
      .prepare('INSERT INTO setups VALUES (?, ?, ?)')
      .run('odd', '2026-01-01T00:00:00.000Z', '{"id":"odd"}')
    await first.close()
    const second = await start()
    expect(second.setups.list()).toEqual([])
    expect(second.store.database.prepare('SELECT count(*) AS n FROM setups').get()).toEqual({ n: 1 })
  })
})
