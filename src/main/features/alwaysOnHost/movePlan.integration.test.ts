// Tests the conditions that prevent a cluster or a rule from moving to the always-on host.
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it, vi } from 'vitest'
import { AppError } from '#shared/errors.ts'
import type { Connection } from '#shared/model/connection.ts'
import { fakeHost, openInstance } from '#testing/alwaysOnHost/hostFixture.ts'
import { runTask } from '#testing/alwaysOnHost/runTask.ts'
import { never, ssh } from '#testing/docker/threeNodesFixture.ts'
import { stub } from '#testing/stub.ts'
import * as authorizeHost from './authorizeHost.ts'
import * as nodeAccess from './nodeAccess/grantNodeAccess.ts'
import * as grantHostAccess from './grantHostAccess.ts'
import * as moveAlerts from './moveAlerts.ts'
import { prepareMove } from './moveCluster.ts'
import * as movePlan from './movePlan.ts'
import * as moveStacks from './moveStacks.ts'
import * as ruleHandover from './ruleHandover.ts'

const options = { heartbeat: false, operationId: () => '', signal: never }
const login = { host: 'manager.invalid', user: 'ops', auth: { kind: 'auto' } }
const cluster = stub<Connection>({
  id: 'a',
  name: 'prod',
  swarmId: 'swarm',
  address: 'manager',
  readOnly: false,
  endpoint: ssh(login),
})
const ruleWith = (id: string, action: object = {}) => ({ id, name: id, when: {}, actions: [action] })

it('refuses a cluster that the host could not or may not reach', async () => {
  const { app, client } = await openInstance({ env: { PATH: '/nonexistent' } })
  const host = await openInstance()
  mkdirSync(join(app.home, '.ssh'))
  writeFileSync(join(app.home, '.ssh', 'config'), 'Host proxied.invalid\n  ProxyCommand false\n')
  for (const [changes, key, message] of [
    [{ readOnly: true }, 'key', 'is read-only'],
    [{}, null, 'has no SSH key'],
    [{ endpoint: { kind: 'local', socket: '/none' } }, 'key', 'only from this computer'],
    [{ endpoint: ssh({ ...login, host: 'proxied.invalid' }) }, 'key', 'ProxyCommand'],
    [{ endpoint: ssh({ ...login, auth: { kind: 'password' } }) }, 'key', 'password is not stored'],
  ] as const) {
    const saved = await client.connections.add({ ...cluster, ...changes, name: message })
    const move = prepareMove(
      { ...saved, swarmId: 'swarm' },
      { ...fakeHost(host.client), key },
      stub(app.transferSource()),
      options,
    )
    await expect(move).rejects.toThrow(message)
  }
})

it('plans no move for the rules of invalid tokens, or for rules that use a local folder', async () => {
  const { app, client } = await openInstance()
  const rules = [
    ruleWith('moves'),
    ...['tokenRevoked', 'tokenExpired'].map((code) => ({ ...ruleWith(code), problem: { code } })),
    ruleWith('backup', { destination: 'disk' }),
  ]
  vi.spyOn(ruleHandover, 'readRules').mockResolvedValue(stub({ rules, followsLabels: false }))
  const place = { kind: 'folder', path: '/backups' }
  vi.spyOn(grantHostAccess, 'resolveDestinations').mockResolvedValue(
    stub([{ destination: { name: 'disk', place }, resolved: place }]),
  )
  const { id } = await client.connections.add({ name: 'prod', endpoint: { kind: 'local', socket: '/none' } })
  const anotherSwarm = { ...cluster, id: 'b', swarmId: 'other' }
  const plan = await movePlan.planMove(
    { ...cluster, id },
    fakeHost(client),
    [anotherSwarm],
    app.transferSource(),
  )
  expect(plan).toMatchObject({ rules: [{ id: 'moves' }], remoteConnection: undefined })
})

it('keeps the rules whose destination, stack or repository does not work on the host, and reports a failure', async () => {
  const { client } = await openInstance()
  const deploy = (stack: string) => ruleWith(stack, { kind: 'stack.deployNewest', stack })
  vi.spyOn(movePlan, 'planMove').mockResolvedValue(
    stub({
      plan: { obstacle: null, logins: ['ops'], destinations: ['nas'] },
      route: [],
      manager: { endpoint: cluster.endpoint, secrets: { hops: [] } },
      rules: [
        deploy('works'),
        deploy('notCopied'),
        deploy('private'),
        ruleWith('backup', { destination: 'nas' }),
      ],
      stacks: { repositories: new Map([['private', 'https://git.invalid/private']]) },
      destinations: [{ destination: { name: 'nas' }, state: 'missing' }],
    }),
  )
  vi.spyOn(authorizeHost, 'authorizeOnCluster').mockResolvedValue([])
  vi.spyOn(nodeAccess, 'grantNodeAccess').mockResolvedValue([])
  vi.spyOn(grantHostAccess, 'addDestination').mockRejectedValue(new AppError('ssh.authFailed', 'Refused.'))
  vi.spyOn(moveStacks, 'moveStacks').mockResolvedValue(new Map([['notCopied', 'Too large.']]))
  const publishStacks = vi.spyOn(moveStacks, 'publishStacks').mockResolvedValue()
  vi.spyOn(moveAlerts, 'moveAlerts').mockResolvedValue(new Set())
  const test = vi.spyOn(client.connections, 'test').mockResolvedValue(stub({ swarmId: 'swarm' }))
  const add = vi.spyOn(client.connections, 'add').mockResolvedValue(stub({ id: 'remote' }))
  vi.spyOn(client.apps, 'refs').mockImplementation(async ({ url }) => {
    if (url.endsWith('private')) throw new AppError('git.loginNeeded', 'Refused.')
    return stub({})
  })
  const start = vi.fn<(...args: unknown[]) => object>(async () => ({ moved: 1, problems: [] }))
  const deps = {
    handovers: { start, describe: () => null },
    pairChannels: async () => {},
    copyRules: async () => {},
  }
  async function move() {
    const { steps, closing } = await prepareMove(
      { ...cluster, readOnly: true },
      fakeHost(client),
      stub(deps),
      options,
    )
    return runTask({ steps, summary: closing, close: async () => {} })
  }

  test.mockResolvedValueOnce(stub({ swarmId: 'other' }))
  await expect(move()).rejects.toThrow('different swarm')
  expect(add).not.toHaveBeenCalled()

  expect(await move()).toMatchObject({ state: 'failed', detail: expect.stringContaining('3 problems') })
  expect(publishStacks).toHaveBeenCalledOnce()
  expect(add.mock.lastCall?.[0]).toMatchObject({ readOnly: true })
  expect(start.mock.lastCall?.[2]).toMatchObject({ remoteId: 'remote', ruleIds: ['works'] })
})
