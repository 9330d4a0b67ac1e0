// Installs, updates and uninstalls the always-on host on a server with systemd but without Node.js or Docker. Each test
// continues from the state that the previous test left.
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { canStartLab, freshLab, type FreshLab } from '../freshLab.ts'
import { startNodeRegistry } from '../nodeRegistry.ts'
import { ensureBuilt } from '../../../scripts/ensureBuilt.ts'
import { root } from '../../../scripts/nodeVersion.mjs'
import { contract, type Client } from '#shared/contract/index.ts'
import { endpoint } from '#shared/model/connection.ts'
import { localClient } from '#shared/rpc/localClient.ts'
import type { OperationStep } from '#shared/state/operation.ts'
import { waitForEnd } from '#testing/alwaysOnHost/hostFixture.ts'
import { keychain } from '#testing/appFixture.ts'
import { connectTestApp, type LabApp } from '#testing/lab/labApp.ts'
import { version } from '#core/version.ts'
import { HostConnection } from '../../../src/main/features/alwaysOnHost/hostConnection.ts'
import { readRules } from '../../../src/main/features/alwaysOnHost/ruleHandover.ts'

const WAIT = { timeout: 120_000, interval: 500 }
const TIMEOUT_MS = 400_000

describe.skipIf(!canStartLab)('installing the always-on host', { timeout: TIMEOUT_MS }, () => {
  const folder = mkdtempSync(join(tmpdir(), 'swarmdeck-install-'))
  const build = { id: '', outDir: join(folder, 'out') }
  let servers: FreshLab
  let registry: Awaited<ReturnType<typeof startNodeRegistry>>
  let lab: LabApp
  let client: Client

  const sh = async (node: string, script: string) => (await servers.exec(node, 'sh', '-ec', script)).trim()
  const onHost = (script: string) => sh('node2', script)
  const listChanges = () =>
    onHost(
      'ls -d /usr/local/lib/swarmdeck/*/bin/* /etc/systemd/system/swarmdeck* /var/lib/swarmdeck* || true',
    )
  const countAuthorizations = async () =>
    Number(await sh('node1', 'cat /home/*/.ssh/authorized_keys | grep -c swarmdeck@node2 || true'))
  const listConfigs = () => sh('node1', 'docker config ls --format {{.Name}}')
  const target = () =>
    ({
      kind: 'ssh',
      endpoint: endpoint.parse({ ...servers.ssh('node2', 'ops'), sudoPassword: 'swarm' }),
    }) as const
  const schedule = async () =>
    ({
      kind: 'schedule',
      ...(await client.automation.readSchedule({ schedule: 'daily at 3', timeZone: 'UTC' })),
    }) as const
  const listRules = async (from: Client, id: string) =>
    Object.fromEntries((await readRules(from, id)).rules.map(({ name, on }) => [name, on]))

  /** Makes the app upload a copy of its build under a new ID. `prefix` is code that the host runs at startup. */
  function useBuild(id: string, prefix = ''): void {
    cpSync(join(root, 'out'), build.outDir, { recursive: true, filter: (path) => !path.endsWith('.map') })
    writeFileSync(join(build.outDir, 'main/build-id'), (build.id = id))
    const file = join(build.outDir, 'main/headless.js')
    writeFileSync(file, `${prefix};\n${readFileSync(file, 'utf8')}`)
  }

  async function startApp(): Promise<void> {
    const hostKeys = ['node1', 'node2'].map((node) => ({
      host: servers.address(node),
      port: 22,
      key: readFileSync(join(servers.folder, node, 'host_key.pub'), 'utf8')
        .split(' ', 2)
        .join(' '),
    }))
    const env = { PATH: process.env['PATH'], npm_config_registry: registry.url }
    const deps = { version, build, env, secrets: keychain, homeDir: folder }
    lab = await connectTestApp(
      () => servers.ssh('node1', 'admin'),
      () => hostKeys,
      false,
      deps,
    )
    client = localClient(contract, lab.app.handlers, lab.context.caller)
  }

  async function openHost() {
    const use = vi.spyOn(HostConnection.prototype, 'useAnyVersion')
    await client.alwaysOn.get()
    const connection = use.mock.contexts.find((each) => each instanceof HostConnection)!
    use.mockRestore()
    const host = await connection.use(async (remote) => remote.client)
    return { host, remoteId: (await host.connections.list())[0]!.id }
  }

  /** Resolves when the running step matches. */
  async function waitForStep(matches: (step: OperationStep) => boolean): Promise<void> {
    for await (const steps of client.alwaysOn.progress())
      if (steps.some((step) => step.state === 'running' && matches(step))) return
  }

  beforeAll(async () => {
    await ensureBuilt()
    registry = await startNodeRegistry()
    servers = await freshLab({ hosts: 1, system: 'server', more: { node2: 'bare' } })
    await sh('node1', `docker swarm init --advertise-addr ${servers.address('node1')}`)
    useBuild('first')
    await startApp()
  }, 900_000)
  afterAll(async () => {
    await lab?.close()
    registry?.close()
    await servers?.down()
    rmSync(folder, { recursive: true, force: true })
  })

  it('refuses a full disk before it changes anything', async () => {
    await onHost('mount -t tmpfs -o size=50m tmpfs /usr/local/lib')
    const refused = client.alwaysOn.install({ target: target() })
    await expect(refused).rejects.toThrow(
      /only 52 MB free on \/usr\/local\/lib, but needs 190 MB.*Nothing was changed/,
    )
    expect(await onHost('ls /usr/local/lib; umount /usr/local/lib')).toBe('')
    expect(await listChanges()).toBe('')
  })

  it('refuses a server without libatomic before it changes anything', async () => {
    const libraries = '/usr/lib/$(uname -m)-linux-gnu'
    await onHost(`mv ${libraries}/libatomic.so* /opt; ldconfig`)
    onTestFinished(async () => void (await onHost(`mv /opt/libatomic.so* ${libraries}; ldconfig`)))
    const error = await client.alwaysOn.install({ target: target() }).catch((thrown: unknown) => thrown)
    const command = 'sudo apt-get update && sudo apt-get install -y libatomic1'
    expect(error).toMatchObject({ fixes: [{ kind: 'shell', command, node: 'node2' }] })
    expect(await listChanges()).toBe('')
  })

  it('refuses a server that forwards no ports', async () => {
    const file = '/home/admin/.ssh/authorized_keys'
    await onHost(`sed -i 's/^/no-port-forwarding /' ${file}`)
    const restricted = { kind: 'ssh', endpoint: endpoint.parse(servers.ssh('node2', 'admin')) } as const
    await expect(client.alwaysOn.planInstall({ target: restricted })).rejects.toMatchObject({
      code: 'ssh.forwardRefused',
    })
  })

  it('never runs a Node.js with the wrong checksum', async () => {
    registry.replacement = '#!/bin/sh\ntouch /tmp/replacement-ran\n'
    onTestFinished(() => void (registry.replacement = null))
    await expect(client.alwaysOn.install({ target: target() })).rejects.toThrow('wrong checksum')
    expect(await onHost('ls /tmp')).not.toContain('replacement-ran')
    expect(await listChanges()).toBe('')
  })

  it('previews the install, and tells a node from another server', async () => {
    const { connectionId } = lab
    const place = { kind: 'ssh', endpoint: servers.ssh('node1', 'ops'), path: '~' } as const
    await client.backups.saveDestination({ name: 'vault', place, passphrase: 'open sesame', isNew: true })
    const local = { kind: 'folder', path: folder } as const
    await client.backups.saveDestination({
      name: 'disk',
      place: local,
      passphrase: 'open sesame',
      isNew: true,
    })
    for (const destination of ['vault', 'disk']) {
      const actions = [{ kind: 'backup.create' as const, sources: [], destination }]
      await client.automation.add({
        connectionId,
        name: `To ${destination}`,
        on: true,
        when: await schedule(),
        actions,
      })
    }
    expect(await client.alwaysOn.planInstall({ target: target() })).toMatchObject({
      name: 'node2',
      nodeOf: null,
      hasData: false,
      moves: [
        {
          rules: ['To vault'],
          staying: [{ name: 'To disk' }],
          destinationLogins: [`ops@${servers.address('node1')}`],
          obstacle: null,
        },
      ],
    })
    await client.connections.connect({ id: connectionId })
    await expect.poll(() => client.alwaysOn.servers(), WAIT).toMatchObject([{ hostname: 'node1' }])
    const byAddress = { kind: 'ssh', endpoint: endpoint.parse(servers.ssh('node1', 'admin')) } as const
    expect(await client.alwaysOn.planInstall({ target: byAddress })).toMatchObject({ nodeOf: 'lab' })
    expect(await listChanges()).toBe('')
  })

  it('removes the service again if the first build does not start', async () => {
    useBuild('broken', 'throw new Error("This build is broken")')
    const stopped = client.alwaysOn.install({ target: target() })
    await waitForStep(({ detail }) => detail.endsWith('%'))
    await client.alwaysOn.stop()
    expect(await stopped).toMatchObject({ isComplete: false })

    await expect(client.alwaysOn.install({ target: target() })).rejects.toThrow(
      /This build is broken.*service was removed again/,
    )
    expect(await listChanges()).not.toContain('swarmdeck.service')
    expect(await client.alwaysOn.get()).toBeNull()
  })

  it('installs on a free loopback port, and takes over the rules', async () => {
    useBuild('first')
    await onHost('systemd-run --unit occupant systemd-socket-activate -l 127.0.0.1:7780 /bin/true')
    expect(await client.alwaysOn.install({ target: target() })).toMatchObject({ isComplete: true })
    expect(await client.alwaysOn.get()).toMatchObject({ running: { build: 'first' }, isOutdated: false })
    expect(await onHost('ss -Hltnp | grep -v "sshd\\|systemd" | tr -s " " | cut -d " " -f 4')).toBe(
      '127.0.0.1:7781',
    )

    const move = await client.actions.run({
      connectionId: lab.connectionId,
      action: { kind: 'alwaysOn.move' },
    })
    expect(await waitForEnd(client, move.id)).toMatchObject({ state: 'converged' })
    const { host, remoteId } = await openHost()
    expect(await listRules(host, remoteId)).toEqual({ 'To vault': true })
    expect(await listRules(client, lab.connectionId)).toEqual({ 'To disk': true })
    expect(await countAuthorizations()).toBe(2)
    await expect.poll(listConfigs, WAIT).toBe('z-.swarmdeck-host')
  })

  it.each([
    [
      'destroys the data and exits',
      'process.getBuiltinModule("fs").rmSync("/var/lib/swarmdeck/data", { recursive: true, force: true }); process.exit(1)',
    ],
    ['exits after a few seconds', 'setTimeout(() => process.exit(1), 8000)'],
  ])('returns to the previous build and data if an update %s', async (_, prefix) => {
    useBuild('broken', prefix)
    expect(await client.alwaysOn.get()).toMatchObject({ isOutdated: true })
    await expect(client.alwaysOn.update()).rejects.toThrow('The previous build is running again')
    expect(await client.alwaysOn.get()).toMatchObject({ running: { build: 'first' } })
    const { host, remoteId } = await openHost()
    expect(await listRules(host, remoteId)).toEqual({ 'To vault': true })
  })

  it('waits for an operation, and finishes the update after the connection drops', async () => {
    useBuild('second')
    const { host, remoteId } = await openHost()
    await sh(
      'node1',
      'docker service create -d --name stuck --constraint node.labels.x==y registry.lab:5000/web:1.0',
    )
    const action = { kind: 'service.scale', service: 'stuck', replicas: 2 } as const
    const { id } = await host.actions.run({ connectionId: remoteId, action })
    const updating = client.alwaysOn.update()
    updating.catch(() => {})
    await waitForStep(({ detail }) => detail.includes('stuck'))
    expect(await client.alwaysOn.get()).toMatchObject({ running: { build: 'first' } })
    await expect(client.alwaysOn.uninstall()).rejects.toMatchObject({ code: 'engine.conflict' })

    await host.actions.detach({ operationId: id })
    await expect.poll(() => onHost('systemctl is-active swarmdeck-update || true'), WAIT).toBe('active')
    await onHost('loginctl terminate-user ops')
    await expect(updating).rejects.toThrow('run this again')
    await expect.poll(() => onHost('cat /var/lib/swarmdeck-update/result || true'), WAIT).toBe('started')
    expect(await client.alwaysOn.update()).toMatchObject({ isComplete: true })
    expect(await client.alwaysOn.get()).toMatchObject({ running: { build: 'second' }, isOutdated: false })
    expect(await onHost('cd /usr/local/lib/swarmdeck; echo build-*')).toBe('build-second')
  })

  it('keeps the host running if its rules have no cluster to return to', async () => {
    const { connectionId: id } = lab
    const saved = { name: 'lab', endpoint: servers.ssh('node1', 'admin') }
    await client.connections.update({ id, ...saved, readOnly: true })
    await expect(client.alwaysOn.uninstall()).rejects.toThrow(/read-only.*node2 still runs its rules/)
    await client.connections.update({ id, ...saved, readOnly: false })
    await expect.poll(() => client.alwaysOn.get(), WAIT).toMatchObject({ error: null })
  })

  it('brings the rules back and removes the service and its keys, also after an interruption', async () => {
    const { host, remoteId } = await openHost()
    const places = {
      archive: {
        kind: 'ssh',
        endpoint: { ...servers.ssh('node1', 'ops'), auth: { kind: 'password', password: 'swarm' } },
        path: '/home/ops',
      },
      'host-disk': { kind: 'folder', path: '/var/lib/swarmdeck' },
    } as const
    for (const [name, place] of Object.entries(places)) {
      await host.backups.saveDestination({ name, place, passphrase: 'only on the host', isNew: true })
      const actions = [{ kind: 'backup.create' as const, sources: [], destination: name }]
      await host.automation.add({
        connectionId: remoteId,
        name: `To ${name}`,
        on: true,
        when: await schedule(),
        actions,
      })
    }
    await host.alerts.addChannel({ kind: 'webhook', name: 'Chat', target: `http://${servers.net}.1:9/` })

    const stopped = client.alwaysOn.uninstall()
    await waitForStep(({ title }) => title.includes('SSH key'))
    await lab.close()
    expect(await stopped).toMatchObject({ isComplete: false })
    await expect(onHost('systemctl start swarmdeck')).rejects.toThrow('not found')
    await startApp()
    const returned = { 'To vault': true, 'To disk': true, 'To archive': true, 'To host-disk': false }
    expect(await listRules(client, lab.connectionId)).toEqual(returned)
    expect(await client.alwaysOn.get()).toMatchObject({
      error: { message: expect.stringContaining('not finished') },
    })
    await expect(client.alwaysOn.update()).rejects.toThrow('not finished')

    const { rules } = await readRules(client, lab.connectionId)
    await client.automation.remove({ id: rules.find(({ name }) => name === 'To vault')!.id })
    expect(await client.alwaysOn.uninstall()).toMatchObject({ isComplete: true })
    expect(await listRules(client, lab.connectionId)).toEqual({ ...returned, 'To vault': undefined })
    expect((await client.backups.destinations({})).map(({ name }) => name).sort()).toEqual([
      'archive',
      'disk',
      'vault',
    ])
    expect((await client.alerts.rules()).channels).toMatchObject([{ name: 'Chat', usable: true }])
    expect(await client.alwaysOn.get()).toBeNull()
    expect(await countAuthorizations()).toBe(0)
    expect(await listConfigs()).toBe('')
    expect(await listChanges()).toBe('/var/lib/swarmdeck')
    expect(await onHost('getent passwd swarmdeck || ls /var/lib/swarmdeck /var/lib/swarmdeck/.ssh')).toMatch(
      /^\/var\/lib\/swarmdeck:\ndata-[\d-]+\nkey\n\n\S+\.ssh:$/,
    )
  })
})
