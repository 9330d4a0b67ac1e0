// Tests moving a cluster from the desktop app to a remote Swarmdeck over SSH. The move includes the
// cluster's password, key and rules.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { contract, type Client } from '../../../shared/contract/index.ts'
import { endpoint } from '../../../shared/model/connection.ts'
import { localClient } from '../../../shared/rpc/localClient.ts'
import { pause } from '../../../shared/util/pause.ts'
import { keychain } from '../../../testing/appFixture.ts'
import { addressOfNode, hasLab, labNet, labScript, sshTo, tryOn } from '../../../testing/lab/labMachines.ts'
import { eventually } from '../../../testing/lab/eventually.ts'
import { dockerOn, labApp, type LabApp } from '../../../testing/lab/labApp.ts'
import { removeStack } from '../../../testing/lab/labStack.ts'
import { version } from '../../core/version.ts'
import { startGitServer } from '../../../testing/alwaysOnHost/gitServerFixture.ts'
import { waitForEnd } from '../../../testing/alwaysOnHost/hostFixture.ts'
import { removeService, startService } from '../../../testing/lab/fakeSystemdService.ts'

/** Moves the cluster to the always-on host, and returns the problems that were reported. */
async function move(client: Client, connectionId: string): Promise<string[]> {
  const { id } = await client.actions.run({ connectionId, action: { kind: 'alwaysOn.move' } })
  const { steps } = await waitForEnd(client, id)
  return steps.flatMap(({ state, detail }) => (state === 'done' && detail === '' ? [] : detail))
}

describe.skipIf(!hasLab)('an always-on host', () => {
  let lab: LabApp
  const stopHost = (): void => void tryOn(2, 'sh', '-c', removeService)
  beforeAll(async () => {
    lab = await labApp([1, 2, 3], false, { version })
    stopHost()
    labScript('exec', 'node2', 'sh', '-c', startService(join(import.meta.dirname, '../../headless.ts')))
  })
  afterAll(async () => {
    stopHost()
    await lab.close()
  })

  it.each(['password', 'key'] as const)(
    'takes over a cluster with %s authentication and runs its rules',
    async (kind) => {
      const client = localClient(contract, lab.app.handlers, lab.context.caller)
      const byPassword = sshTo(1, { user: 'ops', auth: { kind: 'password', password: 'swarm' } })
      const connectionId =
        kind === 'key'
          ? lab.connectionId
          : (await client.connections.add({ name: 'by password', endpoint: byPassword })).id
      const schedule = await client.automation.readSchedule({ schedule: 'daily at 3', timeZone: 'UTC' })
      const when = { kind: 'schedule', ...schedule } as const
      const actions = [{ kind: 'service.restart' as const, service: 'web' }]
      await client.automation.add({ connectionId, name: `By ${kind}`, on: true, when, actions })

      const host = await client.alwaysOn.attach({ endpoint: endpoint.parse(sshTo(2)) })
      expect(host).toMatchObject({ name: 'node2', running: { version: expect.any(String) } })
      const plan = async () =>
        (await client.alwaysOn.plan()).find((each) => each.connectionId === connectionId)
      expect(await plan()).toMatchObject({
        isThere: false,
        rules: [`By ${kind}`],
        passwords: kind === 'password',
        logins: kind === 'key' ? [`root@${sshTo(1).host}`] : [],
        obstacle: null,
      })
      expect(await move(client, connectionId)).toEqual([])
      expect(await plan()).toMatchObject({ isThere: true, rules: [] })
      expect(tryOn(2, process.execPath, '-e', printAndResetScript)).toBe(`By ${kind}\n3 nodes\n`)
      if (kind === 'password') await client.connections.remove({ id: connectionId })
    },
  )

  it('takes over backup rules and their destinations, except local folders', async () => {
    const client = localClient(contract, lab.app.handlers, lab.context.caller)
    const { connectionId } = lab
    const folder = mkdtempSync(join(tmpdir(), 'swarmdeck-backups-'))
    onTestFinished(() => rmSync(folder, { recursive: true }))
    const login = sshTo(3, { user: 'ops', auth: { kind: 'password', password: 'swarm' } })
    const places = {
      vault: { kind: 'ssh', endpoint: login, path: '~' },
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
    expect(tryOn(2, process.execPath, '-e', printAndResetScript)).toBe('To vault\n3 nodes\n')
  })

  it('takes over stacks and their credentials, and follows their branch while this computer is off', async () => {
    const desktop = await labApp([1, 2, 3], false, { secrets: keychain, version })
    const server = await startGitServer('mia:git-token-4711')
    onTestFinished(async () => {
      await desktop.close()
      server.close()
      for (const stack of ['shop', 'blog', 'wiki']) await removeStack(stack)
    })
    const client = localClient(contract, desktop.app.handlers, desktop.context.caller)
    const { connectionId } = desktop
    const registry = 'registry.lab:5000'
    const file = (tag: string): string => `services:
  web: { image: "${registry}/web:${tag}", environment: { KEY: "\${KEY}" }, secrets: [key], stop_grace_period: 1s }
secrets: { key: { file: key.txt } }
`
    server.commit({ 'compose.yml': file('1.0'), 'key.txt': 'secret-file-4711' })
    await client.apps.saveLogin({ url: server.url, username: 'mia', token: 'git-token-4711' })
    await client.apps.saveLogin({ url: `http://${labNet}.1:9`, username: 'mia', token: 'not used' })
    await client.registries.logIn({ connectionId, server: registry, username: 'mia', password: 'pull-4711' })
    // The always-on host cannot read two of the three sources. `blog` is in a local folder, and `wiki` is on
    // an SSH server that has not authorized the host's key.
    const bySsh = `ops@${addressOfNode(3)}:wiki.git`
    for (const [stack, url] of Object.entries({ shop: server.url, blog: server.folder, wiki: bySsh })) {
      const { git, ...read } = await client.stacks.readGit({ url: server.url, ref: '', path: '' })
      const source = { ...read, git: git && { ...git, url }, env: { KEY: 'variable-4711' } }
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

    await client.alwaysOn.attach({ endpoint: endpoint.parse(sshTo(2)) })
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
    await eventually(async () => {
      await pause(1000, desktop.context.signal)
      expect(dockerOn(1, 'service', 'inspect', '--format', format, 'shop_web')).toMatch(
        /web:2\.0\S* \[KEY=variable-4711\] shop_key$/,
      )
    }, 180_000)
    const filesWithSecrets = tryOn(
      2,
      'grep',
      '-rl',
      ...secrets.flatMap((each) => ['-e', each]),
      '/var/lib/swarmdeck',
    )
    expect(filesWithSecrets).toBe('')
    expect(tryOn(2, process.execPath, '-e', printAndResetScript)).toBe('shop\n3 nodes\n')
  }, 600_000)

  it('cannot be opened from a different Swarmdeck version', async () => {
    const other = await labApp([1, 2], false, { version: '9.9.9' })
    onTestFinished(async () => void (await other.close()))
    const client = localClient(contract, other.app.handlers, other.context.caller)
    const { name } = await client.alwaysOn.attach({ endpoint: endpoint.parse(sshTo(2)) })
    await expect(client.alwaysOn.wire({ name })[Symbol.asyncIterator]().next()).rejects.toMatchObject({
      code: 'host.otherVersion',
    })
  })
})

/** Prints the host's rules and node count, then removes its connection. */
const printAndResetScript = `const token = require('fs').readFileSync('/var/lib/swarmdeck/token', 'utf8').trim()
const ask = async (path, method = 'GET') =>
  (await fetch('http://127.0.0.1:7781/api/' + path, { method, headers: { authorization: 'Bearer ' + token } })).json()
void (async () => {
  const [{ id }] = (await ask('connections')).data
  console.log((await ask('automation')).data.map(({ name }) => name).join())
  console.log((await ask('swarm/nodes')).count + ' nodes')
  await ask('connections/' + id, 'DELETE')
})()`
