// Runs every swarm-level action on real hosts and verifies the result with the Docker CLI. The hosts start
// without a swarm.
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { canStartLab, freshLab, type FreshLab } from '../freshLab.ts'
import type { HandlerContext } from '#shared/contract/index.ts'
import { action as actionSchema, type ActionInput } from '#shared/actions/index.ts'
import { type ActionPreview, type Operation } from '#shared/state/operation.ts'
import { connectionDraft } from '#shared/model/connection.ts'
import { testApp, type TestApp } from '#testing/appFixture.ts'
import { eventually } from '#testing/lab/eventually.ts'

const context: HandlerContext = {
  signal: new AbortController().signal,
  caller: { via: 'rest', user: 'tester' },
}
const revealedSecrets = new Set<string>()
/**
 * Collects responses to check them for leaked secrets. Omits responses to explicit requests for a token or
 * key.
 */
const responses: unknown[] = []
const ids = new Map<string, string>()
let lab: FreshLab
let app: TestApp

const idOf = (node: string): string => ids.get(node) ?? ''
const docker = async (node: string, ...args: string[]): Promise<string> =>
  (await lab.exec(node, 'docker', ...args)).trim()
const localState = (node: string): Promise<string> =>
  docker(node, 'info', '--format', '{{.Swarm.LocalNodeState}}')
const restart = async (node: string): Promise<void> =>
  void (await lab.exec(node, 'service', 'docker', 'restart'))

async function record<T>(pending: Promise<T>): Promise<T> {
  try {
    const response = await pending
    responses.push(response)
    return response
  } catch (error) {
    responses.push(error instanceof Error && 'toData' in error ? JSON.stringify(error) : String(error))
    throw error
  }
}
const run = (node: string, input: ActionInput): Promise<Operation> =>
  record(app.handlers.actions.run({ connectionId: idOf(node), action: actionSchema.parse(input) }, context))
const preview = (node: string, input: ActionInput): Promise<ActionPreview> =>
  record(
    app.handlers.actions.preview({ connectionId: idOf(node), action: actionSchema.parse(input) }, context),
  )
const refresh = ({ id }: Operation): Promise<Operation> =>
  record(app.handlers.actions.get({ operationId: id }, context))

async function waitForEnd(started: Operation, timeoutMs = 150_000): Promise<Operation> {
  let last = started
  await eventually(async () => {
    last = await refresh(started)
    expect(last.state).not.toBe('running')
  }, timeoutMs)
  return last
}
const expectConverged = async (node: string, input: ActionInput): Promise<Operation> => {
  const end = await waitForEnd(await run(node, input))
  expect(end).toMatchObject({ state: 'converged', error: null })
  return end
}
/** Reads the cluster's health through the same handler as the UI. */
const health = (node: string) => app.handlers.cluster.health({ connectionId: idOf(node) }, context)
const details = (node: string) => record(app.handlers.swarm.details({ connectionId: idOf(node) }, context))

async function tokenOf(role: 'worker' | 'manager'): Promise<{ token: string; command: string }> {
  const joinInfo = await app.handlers.swarm.joinToken({ connectionId: idOf('node1'), role }, context)
  revealedSecrets.add(joinInfo.token)
  return joinInfo
}
async function unlockKey(): Promise<string> {
  const { key } = await app.handlers.swarm.unlockKey({ connectionId: idOf('node1') }, context)
  if (key !== '') revealedSecrets.add(key)
  return key
}

describe.skipIf(!canStartLab)('swarm actions, on the lab', () => {
  beforeAll(async () => {
    lab = await freshLab({ hosts: 3 })
    app = await testApp()
    for (const node of ['node1', 'node2', 'node3']) {
      const draft = connectionDraft.parse({ name: node, endpoint: lab.ssh(node) })
      ids.set(node, (await app.handlers.connections.add(draft, context)).id)
    }
  })
  afterAll(async () => {
    await app?.close()
    await lab?.down()
  })

  it('initializes a swarm and loads its state immediately', async () => {
    await expect(health('node1')).rejects.toMatchObject({ code: 'swarm.none' })
    expect(await app.handlers.swarm.standing({ connectionId: idOf('node1') }, context)).toEqual({
      nodeName: 'node1',
      swarm: 'none',
      swarmId: null,
    })
    const init: ActionInput = {
      kind: 'swarm.init',
      advertiseAddr: lab.address('node1'),
      defaultAddrPool: ['10.90.0.0/16'],
      subnetSize: 26,
      autolock: true,
    }
    expect((await preview('node1', init)).commands).toEqual([
      `docker swarm init --advertise-addr ${lab.address('node1')} --default-addr-pool 10.90.0.0/16 --default-addr-pool-mask-length 26 --autolock`,
    ])
    const end = await expectConverged('node1', init)
    // Retry, because the node becomes the leader first and is ready a moment later.
    await eventually(async () => expect((await health('node1')).overall).toBe('healthy'))
    const id = await docker('node1', 'info', '--format', '{{.Swarm.Cluster.ID}}')
    expect(end.target).toMatchObject({ kind: 'cluster', id })
    expect(await details('node1')).toMatchObject({
      swarmId: id,
      autolock: true,
      unlockKeyKept: false,
      defaultAddressPool: ['10.90.0.0/16'],
      subnetSize: 26,
      joinAddress: `${lab.address('node1')}:2377`,
      ca: { rotating: false, validUntil: expect.stringMatching(/^20\d\d-/) },
    })
    expect(await unlockKey()).toBe(await docker('node1', 'swarm', 'unlock-key', '-q'))
    await expect(run('node1', init)).rejects.toMatchObject({ code: 'swarm.already' })
    await expect(preview('node1', init)).rejects.toMatchObject({ code: 'swarm.already' })
  })

  it('rejects an unknown advertise address and changes nothing', async () => {
    await expect(run('node2', { kind: 'swarm.init', advertiseAddr: 'eth9' })).rejects.toMatchObject({
      code: 'engine.invalid',
    })
    expect(await localState('node2')).toBe('inactive')
  })

  it('shows the same join command as the Docker CLI', async () => {
    for (const role of ['worker', 'manager'] as const) {
      const { command } = await tokenOf(role)
      expect((await docker('node1', 'swarm', 'join-token', role)).split('\n')).toContain(`    ${command}`)
    }
  })

  it('rejects a wrong token and an unreachable manager', async () => {
    const { token } = await tokenOf('worker')
    const remoteAddrs = [`${lab.address('node1')}:2377`]
    const wrong = `${token.slice(0, -1)}${token.endsWith('x') ? 'y' : 'x'}`
    revealedSecrets.add(wrong)
    await expect(run('node2', { kind: 'swarm.join', remoteAddrs, joinToken: wrong })).rejects.toMatchObject({
      code: 'swarm.tokenRefused',
    })
    const other = token.replace(/^SWMTKN-1-./, `SWMTKN-1-${token.startsWith('SWMTKN-1-0') ? '1' : '0'}`)
    revealedSecrets.add(other)
    await expect(run('node2', { kind: 'swarm.join', remoteAddrs, joinToken: other })).rejects.toMatchObject({
      code: 'swarm.tokenRefused',
    })
    const unreachable = { kind: 'swarm.join', remoteAddrs: [lab.address('node3')], joinToken: token } as const
    await expect(
      run('node2', { ...unreachable, remoteAddrs: [...unreachable.remoteAddrs] }),
    ).rejects.toMatchObject({
      code: 'docker.unreachable',
      message: expect.stringContaining(lab.address('node3')),
    })
    expect(await localState('node2')).toBe('inactive')
  })

  it('reverts a pending join when it is stopped', async () => {
    const { token } = await tokenOf('worker')
    const started = await run('node2', {
      kind: 'swarm.join',
      remoteAddrs: [`${lab.net}.77:2377`],
      joinToken: token,
    })
    expect(started).toMatchObject({ state: 'running', ending: 'stop' })
    expect(await localState('node2')).toBe('pending')
    await expect(
      run('node2', { kind: 'swarm.init', advertiseAddr: lab.address('node2') }),
    ).rejects.toMatchObject({
      code: 'swarm.already',
      message: expect.stringContaining('join'),
    })
    await app.handlers.actions.detach({ operationId: started.id }, context)
    expect(await waitForEnd(started)).toMatchObject({
      state: 'stopped',
    })
    expect(await localState('node2')).toBe('inactive')
  })

  it('joins nodes in the role that their token grants', async () => {
    const remoteAddrs = [`${lab.address('node1')}:2377`]
    const worker = (await tokenOf('worker')).token
    const manager = (await tokenOf('manager')).token
    const [second, third] = await Promise.all([
      expectConverged('node2', { kind: 'swarm.join', remoteAddrs, joinToken: worker }),
      expectConverged('node3', { kind: 'swarm.join', remoteAddrs, joinToken: manager }),
    ])
    expect(second.detail).toContain('worker')
    expect(third.detail).toContain('manager')
    expect(second.commands).toEqual([`docker swarm join --token SWMTKN-1-… ${remoteAddrs[0]}`])
    await expect(health('node2')).rejects.toMatchObject({ code: 'swarm.notManager' })
    await eventually(async () => expect((await health('node3')).overall).toBe('healthy'))
    await eventually(async () =>
      expect(await docker('node1', 'node', 'ls', '--format', '{{.Hostname}} {{.Status}}')).toMatch(
        /node2 Ready[^]*node3 Ready|node3 Ready[^]*node2 Ready/,
      ),
    )
    await expect(run('node2', { kind: 'swarm.join', remoteAddrs, joinToken: worker })).rejects.toMatchObject({
      code: 'swarm.already',
    })
  })

  it('changes the settings that docker info shows, and undoes the change', async () => {
    const { settings } = await details('node1')
    const changed = { ...settings, taskHistory: 3, heartbeatSeconds: 7, certificateSeconds: 86_400 }
    const end = await expectConverged('node1', { kind: 'swarm.settings', settings: changed, from: settings })
    expect(end.commands).toEqual([
      'docker swarm update --task-history-limit 3 --dispatcher-heartbeat 7s --cert-expiry 24h',
    ])
    const info = await docker('node1', 'info')
    expect(info).toMatch(/Task History Retention Limit: 3\n/)
    expect(info).toMatch(/Heartbeat Period: 7 seconds\n/)
    expect(info).toMatch(/Expiry Duration: 24 hours\n/)
    await docker('node1', 'swarm', 'update', '--task-history-limit', '9')
    await expect(
      run('node1', { kind: 'swarm.settings', settings: { ...changed, taskHistory: 4 }, from: changed }),
    ).rejects.toMatchObject({ code: 'engine.conflict' })
    await docker('node1', 'swarm', 'update', '--task-history-limit', '3')
    if (end.undo === null) throw new Error('The operation has no undo action.')
    await expectConverged('node1', end.undo)
    expect((await details('node1')).settings).toEqual(settings)
  })

  it('rotates one join token without affecting the other token or existing nodes', async () => {
    const old = (await tokenOf('worker')).token
    const manager = (await tokenOf('manager')).token
    await expectConverged('node1', { kind: 'swarm.rotateToken', role: 'worker' })
    const { token } = await tokenOf('worker')
    expect(token).not.toBe(old)
    expect(token).toBe(await docker('node1', 'swarm', 'join-token', '-q', 'worker'))
    expect((await tokenOf('manager')).token).toBe(manager)
    await eventually(async () =>
      expect(await docker('node1', 'node', 'ls', '--format', '{{.Status}}')).toBe('Ready\nReady\nReady'),
    )
  })

  it('unlocks a restarted manager with the saved key, but not with a wrong key', async () => {
    expect(
      await app.handlers.swarm.keepUnlockKey({ connectionId: idOf('node1'), keep: true }, context),
    ).toEqual({
      persistent: false,
    })
    expect((await details('node1')).unlockKeyKept).toBe(true)
    await restart('node1')
    await eventually(() => expect(health('node1')).rejects.toMatchObject({ code: 'swarm.locked' }))
    expect(await localState('node1')).toBe('locked')
    expect(await app.handlers.swarm.standing({ connectionId: idOf('node1') }, context)).toMatchObject({
      swarm: 'locked',
    })
    expect(await app.handlers.swarm.hasKeptUnlockKey({ connectionId: idOf('node1') }, context)).toBe(true)
    const wrong = 'SWMKEY-1-YwJ7uMPaCUHcYkHrwqEuvhMfNIlBDZTwKSCbr+sfR3c'
    revealedSecrets.add(wrong)
    await expect(run('node1', { kind: 'swarm.unlock', key: wrong })).rejects.toMatchObject({
      code: 'swarm.unlockKeyWrong',
    })
    expect(await localState('node1')).toBe('locked')
    await expect(run('node1', { kind: 'swarm.autolock', on: false })).rejects.toMatchObject({
      code: 'swarm.locked',
    })
    await expect(run('node1', { kind: 'swarm.leave' })).rejects.toMatchObject({ code: 'swarm.locked' })
    const { detail } = await expectConverged('node1', { kind: 'swarm.unlock' })
    await eventually(async () => expect((await health('node1')).quorum).toMatchObject({}))
    // Unlocking sometimes breaks overlay networks (a Docker bug). The only way to detect this is to create a
    // network.
    const networkError = await docker('node1', 'network', 'create', '--driver', 'overlay', 'tried').then(
      () => '',
      (error: unknown) => String(error),
    )
    if (networkError === '')
      await eventually(async () => void (await docker('node1', 'network', 'rm', 'tried')))
    expect(detail.includes('overlay'), `${detail}\n${networkError}`).toBe(networkError !== '')
    expect(await localState('node1')).toBe('active')
    await expect(run('node1', { kind: 'swarm.unlock' })).rejects.toMatchObject({ code: 'engine.conflict' })
  })

  it('unlocks managers one by one, although the first has no quorum on its own', async () => {
    const key = await unlockKey()
    await Promise.all([restart('node1'), restart('node3')])
    for (const node of ['node1', 'node3']) {
      await eventually(() => expect(health(node)).rejects.toMatchObject({ code: 'swarm.locked' }))
    }
    const first = await run('node1', { kind: 'swarm.unlock', key })
    expect(first.state).toBe('running')
    const second = await run('node3', { kind: 'swarm.unlock', key })
    expect((await waitForEnd(first)).state).toBe('converged')
    expect((await waitForEnd(second)).state).toBe('converged')
    await eventually(async () => {
      expect((await health('node1')).overall).toBe('healthy')
      expect((await health('node3')).overall).toBe('healthy')
    })
  })

  it('rotates the unlock key, updates the saved key, and turns autolock off', async () => {
    const old = await unlockKey()
    await expectConverged('node1', { kind: 'swarm.rotateUnlockKey' })
    const key = await unlockKey()
    expect(key).not.toBe(old)
    expect(key).toBe(await docker('node1', 'swarm', 'unlock-key', '-q'))
    expect((await details('node1')).unlockKeyKept).toBe(true)
    await expectConverged('node1', { kind: 'swarm.autolock', on: false })
    expect(
      await docker('node1', 'info', '--format', '{{.Swarm.Cluster.Spec.EncryptionConfig.AutoLockManagers}}'),
    ).toBe('false')
    expect(await app.handlers.swarm.hasKeptUnlockKey({ connectionId: idOf('node1') }, context)).toBe(false)
    await expect(run('node1', { kind: 'swarm.rotateUnlockKey' })).rejects.toMatchObject({
      code: 'engine.conflict',
    })
  })

  it('rotates the CA and waits until every node has a new certificate', async () => {
    const root = await docker('node1', 'swarm', 'ca')
    const { ca, maskedTokens } = await details('node1')
    expect(await preview('node1', { kind: 'swarm.rotateCa' })).toMatchObject({
      commands: ['docker swarm ca --rotate'],
    })
    const end = await expectConverged('node1', { kind: 'swarm.rotateCa' })
    expect(end).toMatchObject({
      progress: { done: 3, total: 3 },
    })
    expect(await docker('node1', 'swarm', 'ca')).not.toBe(root)
    const after = await details('node1')
    expect(after.ca.rotating).toBe(false)
    expect(after.ca.fingerprint).not.toBe(ca.fingerprint)
    expect(after.maskedTokens).not.toEqual(maskedTokens)
  })

  it('reports the node that blocks a CA rotation', async () => {
    await lab.lab('kill', 'node2')
    let started: Operation
    try {
      started = await run('node1', { kind: 'swarm.rotateCa' })
      await eventually(async () => {
        expect((await refresh(started)).detail).toMatch(/node2.*down/)
      })
    } finally {
      await lab.lab('start', 'node2')
    }
    expect(await waitForEnd(started)).toMatchObject({ state: 'converged' })
  })

  it('lets a worker leave, but not a manager that the quorum needs', async () => {
    // The previous test restarted node2, and the connection may still be waiting for its next attempt.
    await eventually(async () => void (await preview('node2', { kind: 'swarm.leave' })))
    await expectConverged('node2', { kind: 'swarm.leave' })
    expect(await localState('node2')).toBe('inactive')
    await expect(health('node2')).rejects.toMatchObject({ code: 'swarm.none' })
    await expect(run('node3', { kind: 'swarm.leave' })).rejects.toMatchObject({
      code: 'swarm.quorumAtRisk',
      details: { left: 1, managers: 2, needed: 2 },
    })
    await docker('node1', 'node', 'demote', 'node3')
    await eventually(async () =>
      expect(await docker('node3', 'info', '--format', '{{.Swarm.ControlAvailable}}')).toBe('false'),
    )
    await expectConverged('node3', { kind: 'swarm.leave' })
    expect(await localState('node3')).toBe('inactive')
  })

  it('requires force for the last manager to leave, and then clears the cluster state', async () => {
    // After an unlock, Docker may be unable to create overlay networks until it restarts.
    await restart('node1')
    // Retry, because Docker sometimes restarts its swarm component after the other managers have left.
    await eventually(async () => void (await docker('node1', 'secret', 'create', 'pin', '/etc/hostname')))
    await eventually(
      async () => void (await docker('node1', 'network', 'create', '--driver', 'overlay', 'back')),
    )
    // Retry until Swarmdeck has reconnected, and its cluster state has the new network.
    await eventually(async () => {
      const before = await preview('node1', { kind: 'swarm.leave', force: true })
      expect(before).toMatchObject({ typedName: 'node1', destructive: true })
      expect(before.consequences.map(({ text }) => text)).toContainEqual(
        expect.stringMatching(/1 secret.*1 network/),
      )
    })
    await expect(run('node1', { kind: 'swarm.leave' })).rejects.toMatchObject({ code: 'swarm.lastManager' })
    await expectConverged('node1', { kind: 'swarm.leave', force: true })
    await expect(health('node1')).rejects.toMatchObject({ code: 'swarm.none' })
    expect(await localState('node1')).toBe('inactive')
  })

  it('leaked no tokens or keys, and logged no errors', async () => {
    const audit = await app.handlers.actions.audit({ limit: 500 }, context)
    expect(revealedSecrets.size).toBeGreaterThan(5)
    const all = [...app.logged, JSON.stringify(audit), JSON.stringify(responses)].join('\n')
    for (const secret of revealedSecrets) expect(all).not.toContain(secret.split('-').at(-1))
    expect(app.logged.filter((line) => line.includes('"level":"error"'))).toEqual([])
  })
})
