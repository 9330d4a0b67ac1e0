// Returns rules from one app instance to another.
import { join } from 'node:path'
import { expect, it, vi } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { fakeHost, fakePolling, openInstance, type Instance } from '#testing/alwaysOnHost/hostFixture.ts'
import { readRules } from '../ruleHandover.ts'
import { matchClusters, returnRules } from './returnRules.ts'

const addCluster = ({ app, client }: Instance, name: string, readOnly = false) =>
  client.connections.add({ name, readOnly, endpoint: { kind: 'local', socket: join(app.home, name) } })

async function setUp() {
  fakePolling()
  const [host, desktop] = await Promise.all([openInstance(), openInstance()])
  const source = host.app.transferSource()
  const remote = await addCluster(host, 'prod')
  const connections = { ...host.client.connections, list: async () => [{ ...remote, swarmId: 'swarm' }] }
  const { id: ruleId } = await host.client.automation.add({
    connectionId: remote.id,
    name: 'Nightly',
    on: true,
    when: { kind: 'alert', rule: 'disk' },
    actions: [{ kind: 'service.restart', service: 'web' }],
  })
  return {
    host,
    desktop,
    remote,
    ruleId,
    source: { ...source, localClient: { ...host.client, connections } },
  }
}

it('refuses to continue while an active rule has no writable cluster to return to', async () => {
  const { host, desktop, remote, ruleId, source } = await setUp()
  const match = (...saved: object[]) => {
    const list = async () => saved.map((each) => ({ ...remote, swarmId: 'swarm', ...each }))
    const connections = { ...desktop.client.connections, list }
    return matchClusters(source, fakeHost({ ...desktop.client, connections }), 'server')
  }
  await expect(match()).rejects.toThrow('not saved on this computer')
  await expect(match({ swarmId: 'another swarm with the same name' })).rejects.toThrow('not saved')
  await expect(match({ readOnly: true })).rejects.toThrow('read-only on this computer')
  expect(await match({ readOnly: true }, { id: 'writable' })).toMatchObject([{ local: { id: 'writable' } }])

  await host.client.automation.change({ id: ruleId, to: { on: false } })
  expect(await match()).toEqual([])
  await host.client.automation.followLabels({ connectionId: remote.id, on: true })
  await expect(match()).rejects.toThrow('not saved')
})

it('returns the rules, turns off those that cannot run here, and fails if a rule does not arrive', async () => {
  const { host, desktop, remote, source } = await setUp()
  await host.client.automation.add({
    connectionId: remote.id,
    name: 'Deploy',
    on: true,
    when: { kind: 'alert', rule: 'disk' },
    actions: [{ kind: 'stack.deployNewest', stack: 'unknown' }],
  })
  const local = await addCluster(desktop, 'prod')
  const run = () => returnRules({ sourceId: remote.id, local }, source, fakeHost(desktop.client), 'server')
  vi.spyOn(desktop.client.alwaysOn, 'takeRule').mockRejectedValueOnce(
    new AppError('store.failed', 'Disk full.'),
  )
  await expect(run()).rejects.toThrow('Disk full.')
  await run()
  const { rules } = await readRules(desktop.client, local.id)
  expect(Object.fromEntries(rules.map(({ name, on }) => [name, on]))).toEqual({
    Nightly: true,
    Deploy: false,
  })
})
