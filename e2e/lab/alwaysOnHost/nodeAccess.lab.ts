// The always-on host follows nodes that are added and removed. Each test continues from the previous one.
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { canStartLab, freshLab, type FreshLab } from '../freshLab.ts'
import { startNodeRegistry } from '../nodeRegistry.ts'
import { ensureBuilt } from '../../../scripts/ensureBuilt.ts'
import { root } from '../../../scripts/nodeVersion.mjs'
import type { ActionInput } from '#shared/actions/index.ts'
import { contract, type Client } from '#shared/contract/index.ts'
import { localClient } from '#shared/rpc/localClient.ts'
import { waitForEnd } from '#testing/alwaysOnHost/hostFixture.ts'
import { keychain } from '#testing/appFixture.ts'
import { connectTestApp, formatOperation, type LabApp } from '#testing/lab/labApp.ts'
import { version } from '#core/version.ts'

const WAIT = { timeout: 120_000, interval: 500 }

describe.skipIf(!canStartLab)('the always-on host’s access to nodes', { timeout: 400_000 }, () => {
  const folder = mkdtempSync(join(tmpdir(), 'swarmdeck-node-access-'))
  let servers: FreshLab
  let registry: Awaited<ReturnType<typeof startNodeRegistry>>
  let lab: LabApp
  let client: Client

  const sh = async (node: string, script: string) => (await servers.exec(node, 'sh', '-ec', script)).trim()
  const listAuthorized = (node: string) =>
    sh(node, 'grep -l swarmdeck@node1 /home/*/.ssh/authorized_keys | cut -d / -f 3')
  const listFindings = async () =>
    (await client.cluster.health({ connectionId: lab.connectionId })).reasons.filter(
      ({ kind }) => kind === 'hostAccess',
    )
  async function run(action: ActionInput) {
    const operation = await lab.runToEnd(action)
    expect(`${operation.state}: ${formatOperation(operation)}`).toMatch(/^converged/)
    return operation
  }
  async function addNode2() {
    const { id } = await client.setup.create({ connectionId: lab.connectionId })
    const endpoint = { ...servers.ssh('node2', 'ops'), sudoPassword: 'swarm' }
    const machines = [{ id: 'node2', way: { kind: 'own', endpoint } } as const]
    const plans = { node2: { role: 'worker', advertise: null } } as const
    await client.setup.change({ id, choices: { machines, plans, verifyImage: 'registry.lab:5000/web:1.0' } })
    await client.setup.check({ id })
    await expect.poll(async () => (await client.setup.get({ id })).notReady, WAIT).toBeNull()
    expect((await client.setup.get({ id })).steps.at(-1)?.title).toContain('always-on host')
    const operation = await waitForEnd(client, (await client.setup.run({ id })).id)
    expect(`${operation.state}: ${formatOperation(operation)}`).toMatch(/^converged/)
    return { id, lastStep: operation.steps.at(-1) }
  }

  beforeAll(async () => {
    await ensureBuilt()
    registry = await startNodeRegistry()
    servers = await freshLab({ hosts: 3, system: 'server' })
    await sh('node1', `docker swarm init --advertise-addr ${servers.address('node1')}`)
    const outDir = join(root, 'out')
    const build = { id: readFileSync(join(outDir, 'main/build-id'), 'utf8').trim(), outDir }
    const env = { PATH: process.env['PATH'], npm_config_registry: registry.url }
    const key = readFileSync(join(servers.folder, 'node3/host_key.pub'), 'utf8').split(' ', 2).join(' ')
    const endpoint = servers.ssh('node1', 'admin')
    lab = await connectTestApp(
      () => endpoint,
      () => [{ host: servers.address('node3'), port: 22, key }],
      true,
      { version, build, env, secrets: keychain, homeDir: folder },
    )
    client = localClient(contract, lab.app.handlers, lab.context.caller)
    await client.alwaysOn.install({ target: { kind: 'ssh', endpoint } })
    await run({ kind: 'alwaysOn.move' })
  }, 900_000)
  afterAll(async () => {
    await lab?.close()
    registry?.close()
    await servers?.down()
    rmSync(folder, { recursive: true, force: true })
  })

  it('is granted on an added node with its own sudo login, and revoked by an undo', async () => {
    const { id, lastStep } = await addNode2()
    expect(lastStep).toMatchObject({ state: 'done', detail: 'node1 has logged in' })
    expect(await listAuthorized('node2')).toBe('ops')
    expect(await listFindings()).toEqual([])
    await waitForEnd(client, (await client.setup.undo({ id })).id)
    expect(await listAuthorized('node2')).toBe('')
  })

  it('is reported missing after a join by command, granted by the fix, and revoked with the node', async () => {
    await sh('node1', `ufw insert 1 allow from ${servers.address('node3')}`)
    const token = await sh('node1', 'docker swarm join-token -q worker')
    await sh('node3', `docker swarm join --token ${token} ${servers.address('node1')}:2377`)
    await expect.poll(listFindings, WAIT).toMatchObject([{ link: { name: 'node3' } }])
    await run((await listFindings())[0]!.action!.action)
    expect(await listFindings()).toEqual([])
    expect(await listAuthorized('node3')).toBe('admin')
    const log = await sh('node3', 'journalctl -u ssh')
    expect(log).toContain(`Accepted publickey for admin from ${servers.address('node1')} `)
    expect(log).not.toContain('authenticating user')
    await run({ kind: 'node.remove', node: 'node3' })
    expect(await listAuthorized('node3')).toBe('')
  })

  it('does not block adding a node while the host is down, and is granted by moving again', async () => {
    await sh('node1', 'systemctl stop swarmdeck')
    expect((await addNode2()).lastStep).toMatchObject({ state: 'skipped' })
    await sh('node1', 'systemctl start swarmdeck')
    await expect.poll(listFindings, WAIT).toMatchObject([{ link: { name: 'node2' } }])
    await run({ kind: 'alwaysOn.move' })
    await expect.poll(listFindings, WAIT).toEqual([])
  })

  it('is revoked by the command in the result, if the host is down during a removal', async () => {
    await sh('node1', 'systemctl stop swarmdeck')
    const { detail } = await run({ kind: 'node.remove', node: 'node2' })
    expect(await listAuthorized('node2')).toBe('ops')
    await servers.exec('node2', 'su', '-', 'ops', '-c', detail.split('run on node2: ')[1]!)
    expect(await listAuthorized('node2')).toBe('')
  })
})
