// Tests `swarmdeck service` on a server with systemd, and moving a cluster to that service over SSH. The move
// includes the cluster's password, key and rules.
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { canStartLab, freshLab, type FreshLab } from '../freshLab.ts'
import { installService, runAsAdmin, SERVICE_PORT } from '../swarmdeckService.ts'
import { ensureBuilt } from '../../../scripts/ensureBuilt.ts'
import { contract, type Client } from '#shared/contract/index.ts'
import { endpoint } from '#shared/model/connection.ts'
import { localClient } from '#shared/rpc/localClient.ts'
import { keychain } from '#testing/appFixture.ts'
import { connectTestApp, type LabApp } from '#testing/lab/labApp.ts'
import type { AppDeps } from '#core/deps.ts'
import { version } from '#core/version.ts'
import { startGitServer } from '#testing/alwaysOnHost/gitServerFixture.ts'
import { waitForEnd } from '#testing/alwaysOnHost/hostFixture.ts'

const WAIT = { timeout: 180_000, interval: 1000 }

/** Moves the cluster to the always-on host, and returns the problems that were reported. */
async function move(client: Client, connectionId: string): Promise<string[]> {
  const { id } = await client.actions.run({ connectionId, action: { kind: 'alwaysOn.move' } })
  const { steps } = await waitForEnd(client, id)
  return steps.flatMap(({ state, detail }) => (state === 'done' && detail === '' ? [] : detail))
}

describe.skipIf(!canStartLab)('an always-on host', () => {
  let servers: FreshLab
  let lab: LabApp
  const sshTo = (node: string) => servers.ssh(node, 'admin')
  const sshByPassword = () => ({
    ...servers.ssh('node1', 'ops'),
    auth: { kind: 'password', password: 'swarm' } as const,
  })
  const onHost = (script: string) => runAsAdmin(servers, 'node2', script)
  const printAndReset = () => servers.exec('node2', 'node', '-e', printAndResetScript)
  const readHostKey = (node: string) => ({
    host: servers.address(node),
    port: 22,
    key: readFileSync(join(servers.folder, node, 'host_key.pub'), 'utf8')
      .split(' ', 2)
      .join(' '),
  })
  const startApp = (deps: Partial<AppDeps>) =>
    connectTestApp(
      () => sshTo('node1'),
      () => ['node1', 'node2'].map(readHostKey),
      false,
      deps,
    )

  beforeAll(async () => {
    await ensureBuilt()
    // The always-on host, node2, is outside the swarm and has no Docker.
    servers = await freshLab({ hosts: 1, system: 'server', more: { node2: 'bare' } })
    await servers.exec('node1', 'docker', 'swarm', 'init', '--advertise-addr', servers.address('node1'))
    await servers.lab('uplink', 'on')
    await onHost(
      'sudo apt-get -qq update; sudo NEEDRESTART_SUSPEND=1 apt-get -qq install --no-install-recommends git',
    )
    await servers.lab('uplink', 'off')
    await installService(servers, 'node2')
    lab = await startApp({ version })
  }, 900_000)
  afterAll(async () => {
    await lab?.close()
    await servers?.down()
  })

  it.each(['password', 'key'] as const)(
    'takes over a cluster with %s authentication and runs its rules',
    async (kind) => {
      const client = localClient(contract, lab.app.handlers, lab.context.caller)
      const connectionId =
        kind === 'key'
          ? lab.connectionId
          : (await client.connections.add({ name: 'by password', endpoint: sshByPassword() })).id
      const schedule = await client.automation.readSchedule({ schedule: 'daily at 3', timeZone: 'UTC' })
      const when = { kind: 'schedule', ...schedule } as const
      const actions = [{ kind: 'service.restart' as const, service: 'web' }]
      await client.automation.add({ connectionId, name: `By ${kind}`, on: true, when, actions })

      const host = await client.alwaysOn.attach({ endpoint: endpoint.parse(sshTo('node2')) })
      expect(host).toMatchObject({ name: 'node2', running: { version: expect.any(String) } })
      const plan = async () =>
        (await client.alwaysOn.plan()).find((each) => each.connectionId === connectionId)
      expect(await plan()).toMatchObject({
        isThere: false,
        rules: [`By ${kind}`],
        passwords: kind === 'password',
        logins: kind === 'key' ? [`admin@${servers.address('node1')}`] : [],
        obstacle: null,
      })
      expect(await move(client, connectionId)).toEqual([])
      expect(await plan()).toMatchObject({ isThere: true, rules: [] })
      expect(await printAndReset()).toBe(`By ${kind}\nnodes: 1\n`)
      if (kind === 'password') await client.connections.remove({ id: connectionId })
    },
  )

  it('takes over backup rules and their destinations, except local folders', async () => {
    const client = localClient(contract, lab.app.handlers, lab.context.caller)
    const { connectionId } = lab
    const folder = mkdtempSync(join(tmpdir(), 'swarmdeck-backups-'))
    onTestFinished(() => rmSync(folder, { recursive: true }))
    const places = {
      vault: { kind: 'ssh', endpoint: sshByPassword(), path: '~' },
      disk: { kind: 'folder', path: folder },
    } as const
    const schedule = await client.automation.readSchedule({ schedule: 'daily at 3', timeZone: 'UTC' })
    for (const [name, place] of Object.entries(places)) {
      await client.backups.saveDestination({ name, place, passphrase: 'open sesame', isNew: true })
      const actions = [{ kind: 'backup.create' as const, sources: [], destination: name }]
      const when = { kind: 'schedule', ...schedule } as const
      await client.automation.add({ connectionId, name: `To ${name}`, on: true, when, actions })
    }
    expect(await client.alwaysOn.plan()).toMatchObject([
      { rules: ['To vault'], staying: [{ name: 'To disk' }], destinations: ['vault'] },
    ])
    expect(await move(client, connectionId)).toEqual([])
    expect(await client.alwaysOn.plan()).toMatchObject([{ rules: [], staying: [{ name: 'To disk' }] }])
    expect(await printAndReset()).toBe('To vault\nnodes: 1\n')
  })

  it('takes over stacks and their credentials, and follows their branch while this computer is off', async () => {
    const desktop = await startApp({ secrets: keychain, version })
    const server = await startGitServer(`${servers.net}.1`, 'mia:git-token-4711')
    onTestFinished(async () => {
      await desktop.close()
      server.close()
    })
    const client = localClient(contract, desktop.app.handlers, desktop.context.caller)
    const { connectionId } = desktop
    const registry = 'registry.lab:5000'
    const file = (tag: string): string => `services:
  web: { image: "${registry}/web:${tag}", environment: { KEY: "\${KEY}" }, secrets: [key], stop_grace_period: 1s }
secrets: { key: { file: key.txt } }
x-private: "\${PRIVATE_TOKEN:?}"
`
    server.commit({ 'compose.yml': file('1.0'), 'key.txt': 'secret-file-4711' })
    await client.apps.saveLogin({ url: server.url, username: 'mia', token: 'git-token-4711' })
    await client.apps.saveLogin({ url: `http://${servers.net}.1:9`, username: 'mia', token: 'not used' })
    await client.registries.logIn({ connectionId, server: registry, username: 'mia', password: 'pull-4711' })
    // The always-on host cannot read two of the three sources. `blog` is in a local folder, and `wiki` is on
    // an SSH server that has not authorized the host's key.
    const bySsh = `ops@${servers.address('node1')}:wiki.git`
    for (const [stack, url] of Object.entries({ shop: server.url, blog: server.folder, wiki: bySsh })) {
      const { git, ...read } = await client.stacks.readGit({ url: server.url, ref: '', path: '' })
      const source = {
        ...read,
        git: git && { ...git, url },
        env: { KEY: 'variable-4711', PRIVATE_TOKEN: 'not-in-the-swarm' },
      }
      const request = { connectionId, stack, source, prune: true, resolveImage: 'always' } as const
      const deployed = await desktop.runToEnd({
        kind: 'stack.deploy',
        stack,
        plan: (await client.stacks.plan(request)).id,
      })
      expect(deployed.state).toBe('converged')
      const actions = [{ kind: 'stack.deployNewest', stack } as const]
      await client.automation.add({ connectionId, name: stack, on: true, when: { kind: 'commit' }, actions })
    }

    await client.alwaysOn.attach({ endpoint: endpoint.parse(sshTo('node2')) })
    const plan = await client.alwaysOn.plan()
    expect(plan).toMatchObject([
      {
        rules: ['shop', 'wiki'],
        staying: [{ name: 'blog', why: expect.stringContaining('Git') }],
        stacks: ['blog', 'shop', 'wiki'],
        gitLogins: [new URL(server.url).origin],
        registryLogins: [registry],
      },
    ])
    const problems = await move(client, connectionId)
    expect(problems).toEqual([expect.stringMatching(/wiki.*ssh-ed25519 /s)])
    expect(await client.alwaysOn.plan()).toMatchObject([
      { rules: ['wiki'], stacks: [], gitLogins: [], registryLogins: [] },
    ])
    // The always-on host already has this rule.
    const actions = [{ kind: 'stack.deployNewest', stack: 'shop' } as const]
    await client.automation.add({ connectionId, name: 'again', on: true, when: { kind: 'commit' }, actions })
    expect(await move(client, connectionId)).toHaveLength(1)
    const secrets = ['git-token-4711', 'pull-4711', 'variable-4711', 'secret-file-4711']
    expect(
      secrets.filter((each) => JSON.stringify([plan, problems]).includes(each) || desktop.hasRecorded(each)),
    ).toEqual([])
    await desktop.close()

    server.commit({ 'compose.yml': file('2.0') })
    const format =
      '{{with .Spec.TaskTemplate.ContainerSpec}}{{.Image}} {{.Env}} {{(index .Secrets 0).SecretName}}{{end}}'
    await expect
      .poll(() => servers.exec('node1', 'docker', 'service', 'inspect', '--format', format, 'shop_web'), WAIT)
      .toMatch(/web:2\.0\S* \[KEY=variable-4711\] shop_key$/m)
    const filesWithSecrets = await onHost(
      `sudo grep -rlE '${secrets.join('|')}' /var/lib/swarmdeck || [ $? = 1 ]`,
    )
    expect(filesWithSecrets).toBe('')
    expect(await printAndReset()).toBe('shop\nnodes: 1\n')
  }, 600_000)

  it('installs on a manager, starts after a reboot, and uninstalls without deleting its data', async () => {
    const run = (script: string) => runAsAdmin(servers, 'node1', script)
    const readBootId = () => run('cat /proc/sys/kernel/random/boot_id')
    const address = `http://127.0.0.1:${SERVICE_PORT}/`
    expect(await installService(servers, 'node1')).toContain(
      `:127.0.0.1:${SERVICE_PORT} admin@${servers.address('node1')}\n`,
    )

    const bootId = await readBootId()
    // The reboot may close the connection before the command returns.
    await run('sudo reboot').catch(() => {})
    await expect.poll(readBootId, WAIT).not.toBe(bootId)
    await expect.poll(() => run(`curl -fsS ${address}`), WAIT).toContain('Swarmdeck')
    expect(await run('swarmdeck service status')).toContain(`running at ${address}`)

    await run('sudo swarmdeck service uninstall')
    await expect(run('swarmdeck service status')).rejects.toMatchObject({
      code: 3,
      stdout: expect.stringContaining('not installed'),
    })
    expect(await run(`ss -Hltn sport = ${SERVICE_PORT}`)).toBe('')
    expect(await run('ls /usr/local/lib')).not.toContain('swarmdeck')
    expect(await run('sudo ls /var/lib/swarmdeck')).toBe('data\nkey\ntoken\n')
  })
})

/** Prints the host's rules and node count, then removes its connection. */
const printAndResetScript = `const token = require('fs').readFileSync('/var/lib/swarmdeck/token', 'utf8').trim()
const ask = async (path, method = 'GET') =>
  (await fetch('http://127.0.0.1:${SERVICE_PORT}/api/' + path, { method, headers: { authorization: 'Bearer ' + token } })).json()
void (async () => {
  const [{ id }] = (await ask('connections')).data
  console.log((await ask('automation')).data.map(({ name }) => name).join())
  console.log('nodes: ' + (await ask('swarm/nodes')).count)
  await ask('connections/' + id, 'DELETE')
})()`
