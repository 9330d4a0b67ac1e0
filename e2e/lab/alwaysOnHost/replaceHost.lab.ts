// node1 is the saved manager and the always-on host, and dies. node2 has the data, and node3 stores the backups. Each
// test continues from the state that the previous test left.
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { canStartLab, freshLab, type FreshLab } from '../freshLab.ts'
import { startNodeRegistry } from '../nodeRegistry.ts'
import { ensureBuilt } from '../../../scripts/ensureBuilt.ts'
import { root } from '../../../scripts/nodeVersion.mjs'
import { contract, type Client } from '#shared/contract/index.ts'
import { localClient } from '#shared/rpc/localClient.ts'
import { firstOf } from '#shared/util/streams.ts'
import { waitForEnd } from '#testing/alwaysOnHost/hostFixture.ts'
import { keychain, testApp, type TestApp } from '#testing/appFixture.ts'
import { version } from '#core/version.ts'

const WAIT = { timeout: 240_000, interval: 1000 }
const NODES = ['node1', 'node2', 'node3']

describe.skipIf(!canStartLab)('replacing a dead always-on host', { timeout: 900_000 }, () => {
  const homeDir = mkdtempSync(join(tmpdir(), 'swarmdeck-replace-'))
  let servers: FreshLab
  let registry: Awaited<ReturnType<typeof startNodeRegistry>>
  let app: TestApp
  let client: Client
  let connectionId: string
  let ruleId: string
  let killedAt: string

  const sh = async (node: string, script: string) => (await servers.exec(node, 'sh', '-ec', script)).trim()
  const login = (node: string) => ({ ...servers.ssh(node, 'ops'), sudoPassword: 'swarm' })
  const listConfigs = () => sh('node2', 'docker config ls --format {{.Name}}')
  const listBackups = (since: string) => sh('node3', `find /home/ops -name '*.json' -newermt ${since}`)
  const readLink = async () => (await firstOf(client.connections.watch()))[0]?.glance.link
  const listServers = async () => (await client.alwaysOn.servers()).map(({ hostname }) => hostname)
  /** Reads a host's database without the app. */
  const query = (node: string, sql: string) =>
    sh(
      node,
      `/usr/local/lib/swarmdeck/*/bin/node --no-warnings -p "new (require('node:sqlite').DatabaseSync)('/var/lib/swarmdeck/data/swarmdeck.db', { readOnly: true }).prepare(process.argv[1]).get().n" "${sql}"`,
    )
  const countRuns = async (node: string, since: string, outcome = '%') =>
    Number(
      await query(
        node,
        `SELECT count(*) n FROM automation_runs WHERE began_at > '${since}' AND document ->> 'outcome' LIKE '${outcome}'`,
      ),
    )

  async function openApp(): Promise<void> {
    const outDir = join(root, 'out')
    const build = { id: readFileSync(join(outDir, 'main/build-id'), 'utf8').trim(), outDir }
    const env = { PATH: process.env['PATH'], npm_config_registry: registry.url }
    app = await testApp({
      host: 'desktop',
      worksInBackground: true,
      version,
      build,
      env,
      secrets: keychain,
      homeDir,
    })
    client = localClient(contract, app.windowHandlers, app.context.caller)
  }

  async function installOn(node: string): Promise<void> {
    const { nodeId } = (await client.alwaysOn.servers()).find(({ hostname }) => hostname === node)!
    await client.alwaysOn.install({ target: { kind: 'node', connectionId, nodeId } })
    // A rule that is running stays on this computer until the next move.
    const move = async () =>
      waitForEnd(client, (await client.actions.run({ connectionId, action: { kind: 'alwaysOn.move' } })).id)
    await expect.poll(move, WAIT).toMatchObject({ state: 'converged', detail: `1 rule moved to ${node}` })
  }

  beforeAll(async () => {
    await ensureBuilt()
    registry = await startNodeRegistry()
    servers = await freshLab({ hosts: 3, system: 'server' })
    for (const node of NODES) await sh(node, `ufw allow from ${servers.net}.0/24`)
    await sh('node1', `docker swarm init --advertise-addr ${servers.address('node1')}`)
    const token = await sh('node1', 'docker swarm join-token -q manager')
    for (const node of NODES.slice(1))
      await sh(node, `docker swarm join --token ${token} ${servers.address('node1')}`)
    await sh(
      'node1',
      'docker service create -q --name db --constraint node.hostname==node2 --mount src=data,dst=/www registry.lab:5000/web:1.0',
    )
    await openApp()
    for (const node of NODES) {
      const key = readFileSync(join(servers.folder, node, 'host_key.pub'), 'utf8')
        .split(' ', 2)
        .join(' ')
      await client.connections.trustHostKey({ host: servers.address(node), port: 22, key, remember: 'app' })
    }
    connectionId = (await client.connections.add({ name: 'Production', endpoint: login('node1') })).id
    await client.services.list({ connectionId })
    // Setup saves an endpoint for each node.
    for (const node of NODES) await client.nodes.setLink({ connectionId, node, endpoint: login(node) })
    const place = { kind: 'ssh', endpoint: servers.ssh('node3', 'ops'), path: '~' } as const
    await client.backups.saveDestination({ name: 'vault', place, passphrase: 'open sesame', isNew: true })
    const when = { kind: 'schedule', words: 'every minute', cron: '* * * * *', timeZone: 'UTC' } as const
    const actions = [{ kind: 'backup.create' as const, sources: [], destination: 'vault' }]
    ruleId = (await client.automation.add({ connectionId, name: 'Back up', on: true, when, actions })).id
  }, 1_200_000)
  afterAll(async () => {
    await app?.close()
    registry?.close()
    await servers?.down()
    rmSync(homeDir, { recursive: true, force: true })
  })

  it('returns the rule to this computer', async () => {
    await installOn('node1')
    await app.close()
    await servers.lab('kill', 'node1')
    killedAt = new Date().toISOString()

    await openApp()
    await expect.poll(readLink, WAIT).toMatchObject({ failover: { from: 'node1' } })
    await expect.poll(listServers, WAIT).toEqual(['node3', 'node2'])
    await expect
      .poll(() => client.alwaysOn.planForget(), WAIT)
      .toMatchObject({ ruleCount: 1, consequences: [{ tone: 'ok' }] })
    expect(await client.alwaysOn.forget()).toEqual({ isPending: false })
    expect(await client.automation.get({ id: ruleId })).toMatchObject({ on: true })
    expect(await listConfigs()).toMatch(/^z-.swarmdeck-stop-\S+$/)
  })

  it('makes the next scheduled backup on a replacement, with the app closed', async () => {
    await installOn('node3')
    await app.close()
    const since = new Date().toISOString()
    await expect.poll(() => countRuns('node3', since, 'done'), WAIT).toBeGreaterThan(0)
    expect(await listBackups(since)).toContain('data')
  })

  it('runs no rule on the old host after it boots', async () => {
    await servers.lab('start', 'node1')
    await expect.poll(listConfigs, WAIT).not.toContain('stop')
    const since = new Date().toISOString()
    await expect.poll(() => listBackups(since), WAIT).toContain('data')
    expect(await countRuns('node1', killedAt)).toBe(0)
    expect(await query('node1', "SELECT document ->> 'on' n FROM automation_rules")).toBe('0')
  })

  it('reports that the replacement lacks access to the returned node, until it is given', async () => {
    const readResult = () =>
      query(
        'node3',
        "SELECT document n FROM automation_runs WHERE document ->> 'outcome' IN ('done', 'failed') ORDER BY id DESC",
      )
    await expect
      .poll(async (): Promise<unknown> => JSON.parse(await readResult()), WAIT)
      .toMatchObject({ outcome: 'failed', detail: expect.stringContaining('node1') })
    await openApp()
    const grant = await client.actions.run({
      connectionId,
      action: { kind: 'alwaysOn.authorize', node: 'node1' },
    })
    expect(await waitForEnd(client, grant.id)).toMatchObject({ state: 'converged' })
    await app.close()
    await expect.poll(readResult, WAIT).toContain('"outcome":"done"')
  })

  it('saves another manager after the saved one is removed', async () => {
    await servers.lab('kill', 'node1')
    await openApp()
    await expect.poll(listServers, WAIT).not.toContain('node1')
    await sh('node2', 'docker node demote node1')
    await expect.poll(() => sh('node2', 'docker node rm -f node1'), WAIT).toBe('node1')
    const readAddress = async () => (await client.connections.get({ id: connectionId })).address
    await expect.poll(readAddress, WAIT).not.toContain(servers.address('node1'))
    await expect.poll(readLink, WAIT).toMatchObject({ state: 'connected' })
    expect(await readLink()).not.toHaveProperty('failover')
    expect(await client.automation.get({ id: ruleId })).toMatchObject({ host: 'node3' })
  })
})
