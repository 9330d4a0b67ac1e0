// Moves rules between two real app instances. Only connection tests and backup destinations are faked.
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { contract, type Client } from '#shared/contract/index.ts'
import { AppError } from '#shared/errors.ts'
import { backupDestination, type BackupDestination } from '#shared/model/data/backupDestination.ts'
import { endpoint as anyEndpoint, type Connection } from '#shared/model/connection.ts'
import { personDraft } from '#shared/model/person.ts'
import { localClient } from '#shared/rpc/localClient.ts'
import { runSteps } from '#core/actions/steps.ts'
import { toolsWith } from '#testing/actions/actionDepsFixture.ts'
import { firstOf } from '#shared/util/streams.ts'
import { keychain, testApp, type TestApp } from '#testing/appFixture.ts'
import { createRuleStore } from '../automation/ruleStore.ts'
import { ruleTransfer } from '../automation/ruleTransfer.ts'
import { openCore } from '#core/core.ts'
import { revisionTable } from '../stacks/revisions/revisionTable.ts'
import { Handovers } from './ruleHandover.ts'
import { fakeHost } from '#testing/alwaysOnHost/hostFixture.ts'
import { matchDestinations } from './matchDestinations.ts'
import { prepareMove } from './moveCluster.ts'

const when = { kind: 'schedule', words: 'daily at 03:00', cron: '0 3 * * *', timeZone: 'UTC' } as const
const s3 = (name: string, bucket: string, url = 'https://s3.invalid'): BackupDestination =>
  backupDestination.parse({ name, encrypted: false, place: { kind: 's3', url, bucket, accessKey: 'key' } })
const folder = (name: string): BackupDestination => ({
  name,
  encrypted: false,
  place: { kind: 'folder', path: '/mnt/backups' },
})

interface Side {
  readonly app: TestApp
  readonly client: Client
  readonly connection: Connection
  readonly destinations: BackupDestination[]
}

describe('moving a cluster', () => {
  let local: Side
  let host: Side
  let core: Awaited<ReturnType<typeof openCore>>
  /** The swarm id or error that the fake connection test returns on the always-on host. */
  let tested: string | AppError

  async function openSide(): Promise<Side> {
    const app = await testApp()
    const destinations: BackupDestination[] = []
    const { backups, connections } = app.handlers
    const handlers: typeof app.handlers = {
      ...app.handlers,
      backups: {
        ...backups,
        destinations: async () =>
          destinations.map((each) => ({ ...each, seenAt: null, problem: null, copies: 0, storedBytes: 0 })),
        saveDestination: async ({ name, place, incremental }) => {
          destinations.push({ name, place, encrypted: false, incremental })
          return { name, place, encrypted: false }
        },
      },
      connections: {
        ...connections,
        test: async () => {
          if (tested instanceof AppError) throw tested
          const engine = { engineVersion: '28.0.0', apiVersion: '1.48', nodeName: 'node1' }
          return { ...engine, via: 'socket', latencyMs: 1, swarm: 'manager', swarmId: tested }
        },
      },
    }
    const client = localClient(contract, handlers, app.context.caller)
    const endpoint = { kind: 'local', socket: join(app.home, 'docker.sock') } as const
    const saved = await client.connections.add({ name: 'prod', endpoint })
    const connection = { ...saved, address: 'local /var/run/docker.sock', swarmId: 'swarm-a' }
    return { app, client, connection, destinations }
  }

  beforeEach(async () => {
    tested = 'swarm-a'
    ;[local, host] = await Promise.all([openSide(), openSide()])
    const { home } = local.app
    core = await openCore(
      {
        host: 'browser',
        version: '1.2.3',
        user: 'tester',
        dataDir: join(home, 'data'),
        homeDir: home,
        env: {},
        platform: process.platform,
        secrets: keychain,
        log: () => {},
      },
      { recorder: () => null, goneAddress: async () => null },
    )
  })
  afterEach(async () => {
    await core.close()
    core.store.close()
    await Promise.all([local.app.close(), host.app.close()])
  })

  /** @returns the problems of the failed steps */
  async function move(remote = host.connection): Promise<string[]> {
    const connections = { ...host.client.connections, list: async () => [remote] }
    const remoteHost = fakeHost({ ...host.client, connections })
    const heartbeat = { url: () => null, remove: () => {} }
    const handovers = new Handovers({
      journal: { setRecovery: () => {}, recoveries: () => [], forget: () => {} },
      rules: ruleTransfer(core.store.database),
      link: { use: (task) => task(remoteHost), chosen: () => null },
      heartbeat,
    })
    const parts = {
      ...core,
      localClient: local.client,
      stacks: { ...toolsWith({}).stacks, revisions: revisionTable(core.store.database) },
      savedCredentials: () => null,
      heartbeat,
      handovers,
      pairChannels: async () => {},
      settleStopOrder: async () => {},
      copyRules: async () => {},
    }
    const { signal } = local.app.context
    const options = { heartbeat: true, operationId: () => 'move', signal }
    const { steps, closing } = await prepareMove(local.connection, remoteHost, parts, options)
    const tools = { engine: vi.fn(), state: vi.fn() }
    let problems: string[] = []
    for await (const seen of runSteps(steps, closing, tools, signal))
      problems = seen.steps.flatMap(({ state, detail }) => (state === 'failed' ? detail : []))
    return problems
  }
  const addRule = ({ client, connection }: Side, on = true) =>
    client.automation.add({
      connectionId: connection.id,
      name: 'Nightly',
      on,
      when,
      actions: [{ kind: 'backup.create', sources: [], destination: 'backups' }],
    })
  async function rulesOf({ client, connection }: Side) {
    for await (const { rules } of client.automation.watch({ connectionId: connection.id })) return rules
    return []
  }

  it('keeps the id of a rule, and uses the destination with the same location', async () => {
    local.destinations.push(s3('backups', 'vault'))
    host.destinations.push(folder('backups'), s3('offsite', 'vault'))
    const { id } = await addRule(local)
    expect(await move()).toEqual([])
    expect(await rulesOf(host)).toMatchObject([{ id, on: true, actions: [{ destination: 'offsite' }] }])
    expect(await rulesOf(local)).toEqual([])
    expect(host.destinations).toHaveLength(2)
  })

  it('renames a destination if the host already uses its name for another location', async () => {
    local.destinations.push(s3('backups', 'vault'))
    host.destinations.push(folder('backups'))
    await addRule(local)
    expect(await move()).toEqual([])
    expect(host.destinations).toEqual([folder('backups'), s3('backups-2', 'vault')])
    expect(await rulesOf(host)).toMatchObject([{ actions: [{ destination: 'backups-2' }] }])
  })

  it('keeps a destination incremental, even if the host stores full backups at its location', async () => {
    local.destinations.push({ ...s3('backups', 'vault'), incremental: true })
    host.destinations.push(s3('offsite', 'vault'))
    await addRule(local)
    expect(await move()).toEqual([])
    expect(host.destinations).toEqual([s3('offsite', 'vault'), ...local.destinations])
    expect(await rulesOf(host)).toMatchObject([{ actions: [{ destination: 'backups' }] }])
  })

  it('fails if the same address leads to a different swarm on the host', async () => {
    await addRule(local)
    await expect(move({ ...host.connection, swarmId: 'swarm-b' })).rejects.toMatchObject({
      code: 'input.invalid',
    })
    expect([(await rulesOf(local)).length, (await rulesOf(host)).length]).toEqual([1, 0])
  })

  it.each([
    ['fails', new AppError('ssh.unreachable', 'No route.'), 'connection.notConnected'],
    ['finds another swarm', 'swarm-b', 'engine.conflict'],
  ])('keeps the rules here if the connection test %s', async (_, result, code) => {
    tested = result
    await addRule(local)
    await expect(move()).rejects.toMatchObject({ code })
    expect([(await rulesOf(local)).length, (await rulesOf(host)).length]).toEqual([1, 0])
  })

  describe('after a failover', () => {
    const unreachable = new AppError('ssh.unreachable', 'No route.')
    const listOnHost = async () =>
      (await host.client.connections.list()).map(({ name, address }) => `${name} ${address}`)
    const otherSwarm = () => ({ ...host.connection, swarmId: 'swarm-b' })
    beforeEach(() => {
      const other = {
        nodeId: 'n2',
        name: 'node2',
        endpoint: anyEndpoint.parse({
          kind: 'ssh',
          host: '127.0.0.1',
          port: 1,
          user: 'ops',
          auth: { kind: 'password' },
        }),
        secrets: { hops: ['password'] },
      }
      const saved = core.clusters.route(local.connection.id)
      vi.spyOn(core.clusters, 'route').mockReturnValue({ ...saved, other })
    })

    it('gives the host the manager in use under a free name, and saves nothing after a failure', async () => {
      tested = unreachable
      await expect(move(otherSwarm())).rejects.toThrow('No route')
      tested = 'swarm-a'
      await move(otherSwarm())
      expect((await listOnHost()).slice(1)).toEqual([expect.stringMatching(/^prod 2 .*127.0.0.1:1/)])
    })

    it('replaces the host’s manager if it does not respond', async () => {
      vi.spyOn(host.client.connections, 'test').mockRejectedValueOnce(unreachable)
      await move()
      expect(await listOnHost()).toEqual([expect.stringContaining('127.0.0.1:1')])
    })
  })

  it.each([true, false])(
    'leaves exactly one active rule if the host has a duplicate with on=%s',
    async (on) => {
      await addRule(host, on)
      await addRule(local)
      expect(await move()).toEqual([])
      expect((await rulesOf(host)).filter((rule) => rule.on)).toHaveLength(1)
      expect(await rulesOf(local)).toEqual([])
    },
  )

  it('keeps a rule enabled on this computer if the host rejects it', async () => {
    const { id } = await addRule(local)
    await host.client.connections.update({ id: host.connection.id, readOnly: true })
    expect(await move()).toHaveLength(1)
    expect([await rulesOf(local), await rulesOf(host)]).toMatchObject([[{ id, on: true }], []])
  })

  it.each([
    ['operator', false],
    ['admin', true],
  ] as const)('refuses a rule from an %s token; limited to its cluster: %s', async (role, isLimited) => {
    const { app, client, connection } = host
    const clusters = isLimited ? [connection.id] : null
    const { token } = await client.people.add(personDraft.parse({ name: 'ann', role, clusters }))
    const caller = { via: 'browser', ...app.people.authenticate(token, 'a test', () => {})!.caller } as const
    const moved = { rule: { ...(await addRule(local)), connectionId: connection.id }, nextAt: null, runs: [] }
    await expect(localClient(contract, app.handlers, caller).alwaysOn.takeRule(moved)).rejects.toMatchObject({
      code: 'access.denied',
    })
  })

  it('does not move a rule while it is running', async () => {
    const rule = await addRule(local)
    createRuleStore(core.store.database).startRun(rule, { trigger: 'manual', why: '' }, null)
    expect(await move()).toHaveLength(1)
    expect([await rulesOf(local), await rulesOf(host)]).toMatchObject([[{ on: true }], []])
  })

  it('moves the state and runs of a rule, but not its token', async () => {
    const ruleStore = createRuleStore(core.store.database)
    const rule = { ...(await addRule(local)), tokenId: 'token-of-this-computer' }
    const due = new Date('2026-01-01T03:00:00Z')
    ruleStore.save(rule, due)
    for (const commit of ['aaa', 'bbb'])
      ruleStore.startRun(rule, { trigger: 'commit', why: '', commit }, due, {
        outcome: 'failed',
        detail: '',
        log: [],
      })
    expect(await move()).toEqual([])
    const { rules, runs } = await firstOf(host.client.automation.watch({ connectionId: host.connection.id }))
    expect(rules).toMatchObject([{ id: rule.id, tokenId: null, nextAt: due.toISOString() }])
    expect(runs).toMatchObject([{ commit: 'bbb' }, { commit: 'aaa' }])
  })

  it.each([false, true])(
    'moves the list of rolled-back images; the host has a duplicate: %s',
    async (hasTwin) => {
      const add = ({ client, connection }: Side, image: string, except: string[]) =>
        client.automation.add({
          connectionId: connection.id,
          name: 'Update',
          on: true,
          when,
          actions: [{ kind: 'service.image', service: 'web', image, newest: 'patch', except }],
        })
      if (hasTwin) await add(host, 'web:1.0.2', [])
      await add(local, 'web:1.0.0', ['web:1.0.1'])
      expect(await move()).toEqual([])
      expect([await rulesOf(local), await rulesOf(host)]).toMatchObject([
        [],
        [{ actions: [{ except: ['web:1.0.1'] }] }],
      ])
    },
  )

  it.each([true, false])(
    'keeps a rule enabled if both sides have it and only one has it on; on locally: %s',
    async (on) => {
      const rule = await addRule(local, on)
      await host.client.automation.add({
        ...rule,
        keepId: rule.id,
        connectionId: host.connection.id,
        on: !on,
      })
      expect(await move()).toEqual([])
      expect([await rulesOf(local), await rulesOf(host)]).toMatchObject([[], [{ id: rule.id, on: true }]])
    },
  )

  it('does not move a rule that is triggered by a custom alert about the host', async () => {
    const { client, connection } = local
    const builtIn = (await client.alerts.rules()).rules.find(({ id }) => id === 'host')!
    await client.alerts.saveRule({ ...builtIn, id: 'custom', minutes: 30 })
    await client.automation.add({
      connectionId: connection.id,
      name: 'Restart the host',
      on: true,
      when: { kind: 'alert', rule: 'custom' },
      actions: [{ kind: 'service.restart', service: 'web' }],
    })
    expect(await move()).toEqual([])
    expect([await rulesOf(local), await rulesOf(host)]).toMatchObject([[{ on: true }], []])
  })
})

describe('matching destinations', () => {
  const ssh = (host: string, user: string, path: string): BackupDestination =>
    backupDestination.parse({
      name: 'vault',
      encrypted: false,
      place: { kind: 'ssh', path, endpoint: { kind: 'ssh', host, user, auth: { kind: 'auto' } } },
    })
  const loopback = s3('a', 'vault', 'http://127.0.0.1:9000')

  it.each([
    ['local', folder('a'), folder('a')],
    ['local', loopback, loopback],
    ['missing', s3('a', 'vault'), { ...s3('a', 'vault'), encrypted: true }],
    ['found', ssh('NAS.invalid', 'ann', '/srv/'), ssh('nas.invalid', 'bob', '/srv')],
    ['missing', ssh('nas.invalid', 'ann', '~'), ssh('nas.invalid', 'bob', '~')],
  ])('is %s in case %#', (state, destination, remote) => {
    expect(matchDestinations([{ destination, resolved: destination.place }], [remote])).toMatchObject([
      { state },
    ])
  })
})
