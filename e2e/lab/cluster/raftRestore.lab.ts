// Restores Raft backups on a fresh server after all managers died, with and without autolock, and checks
// that failed restores are reverted.
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { canStartLab, freshLab, type FreshLab } from '../freshLab.ts'
import type { Backup } from '#shared/model/swarm/swarm.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { formatOperation } from '#testing/lab/labApp.ts'
import {
  atStep,
  freshFolder,
  startLabInstance,
  removeFolder,
  type LabInstance,
} from '#testing/lab/isolatedLabApp.ts'

describe.skipIf(!canStartLab)('a Raft restore, on the lab', () => {
  const folder = freshFolder()
  let lab: FreshLab
  let swarmdeck: LabInstance
  let fresh = ''
  let unlocked: Backup
  let locked: Backup
  let key = ''
  let swarmId = ''
  const docker = async (node: string, ...args: string[]): Promise<string> =>
    (await lab.exec(node, 'docker', ...args)).trim()
  const managers = (node: string): Promise<string> =>
    docker(node, 'node', 'ls', '--format', '{{.Hostname}} {{.ManagerStatus}}')
  const state = (node: string): Promise<string> =>
    docker(node, 'info', '--format', '{{.Swarm.LocalNodeState}}')
  const swarmFolders = async (node: string): Promise<string[]> =>
    (await lab.exec(node, 'sh', '-c', 'ls /var/lib/docker'))
      .split('\n')
      .filter((name) => name.startsWith('swarm'))
  const nodeKey = (node: string): Promise<string> =>
    lab.exec(node, 'head', '-n', '1', '/var/lib/docker/swarm/certificates/swarm-node.key')
  async function createBackup(connection: string): Promise<Backup> {
    const finished = await swarmdeck.runToEnd(connection, { kind: 'swarm.backup', node: 'node2' })
    expect(finished.state, formatOperation(finished)).toBe('converged')
    const [newest] = await swarmdeck.app.handlers.swarm.backups({}, swarmdeck.context)
    if (newest === undefined) throw new Error('no backup was saved')
    return newest
  }
  const leave = (node: string): Promise<string> =>
    lab.exec(node, 'sh', '-c', 'docker swarm leave --force || :')

  beforeAll(async () => {
    lab = await freshLab({ hosts: 3, managers: 3 })
    swarmdeck = await startLabInstance(lab, folder)
    const connection = await swarmdeck.connect('node1')
    await docker(
      'node1',
      'service',
      'create',
      '--detach',
      '--stop-grace-period=1s',
      '--name',
      'web',
      '--replicas',
      '2',
      'registry.lab:5000/web:1.0',
    )
    swarmId = await docker('node1', 'info', '--format', '{{.Swarm.Cluster.ID}}')
    unlocked = await createBackup(connection)
    await docker('node1', 'swarm', 'update', '--autolock=true')
    key = await docker('node1', 'swarm', 'unlock-key', '-q')
    await eventually(async () => {
      const format = '{{.Status.State}} {{.ManagerStatus.Reachability}}'
      expect(await docker('node1', 'node', 'inspect', '--format', format, 'node2')).toBe('ready reachable')
    })
    locked = await createBackup(connection)
    for (const node of ['node1', 'node2', 'node3']) await lab.lab('kill', node)
    await lab.lab('add', 'node4')
    fresh = await swarmdeck.connect('node4')
  })
  afterAll(async () => {
    await swarmdeck.close()
    await lab.down()
    removeFolder(folder)
  })

  it('previews the effect on the server and on the other nodes', async () => {
    const preview = await swarmdeck.preview(fresh, { kind: 'swarm.restore', backup: unlocked.id })
    expect(preview).toMatchObject({ typedName: 'node4', destructive: true })
    const texts = preview.consequences.map(({ text }) => text)
    expect(texts).toContainEqual(expect.stringContaining('node4'))
    expect(texts).toContainEqual(expect.stringContaining('join'))
  })

  it('restores the swarm and its services on a fresh server with a different address', async () => {
    const finished = await swarmdeck.runToEnd(fresh, { kind: 'swarm.restore', backup: unlocked.id })
    expect(finished.state, formatOperation(finished)).toBe('converged')
    expect(await managers('node4')).toContain('node4 Leader')
    expect(await docker('node4', 'service', 'ls', '--format', '{{.Name}}')).toBe('web')
    expect(await docker('node4', 'info', '--format', '{{.Swarm.NodeAddr}} {{.Swarm.Cluster.ID}}')).toBe(
      `${lab.address('node4')} ${swarmId}`,
    )
    const newAddress = `${lab.address('node4')}:2377`
    // Docker still reports the address of the node that was backed up.
    const old = `${lab.address('node2')}:2377`
    expect(await docker('node4', 'node', 'inspect', '--format', '{{.ManagerStatus.Addr}}', 'self')).toBe(old)
    for (const role of ['manager', 'worker'] as const) {
      const line = await swarmdeck.app.handlers.swarm.joinToken(
        { connectionId: fresh, role },
        swarmdeck.context,
      )
      expect(line.command).toContain(` ${newAddress}`)
    }
    expect(formatOperation(finished)).toContain(`sudo ip addr add ${lab.address('node2')}/32 dev`)
    expect(formatOperation(finished)).toContain(` ${newAddress}`)
    expect(await swarmFolders('node4')).toEqual(['swarm'])
    expect(formatOperation(finished)).toContain(
      'docker swarm leave --force, then docker swarm join --token SWMTKN-1-… ',
    )
  })

  it('gives working instructions for rejoining the old nodes', async () => {
    await lab.lab('start', 'node3')
    await leave('node3')
    const token = await docker('node4', 'swarm', 'join-token', '-q', 'manager')
    const oldAddress = (verb: string): Promise<string> =>
      lab.exec(
        'node4',
        'sh',
        '-c',
        `ip addr ${verb} ${lab.address('node2')}/32 dev "$(ip -o addr | awk '/ ${lab.address('node4')}\\//{print $2; exit}')"`,
      )
    await oldAddress('add')
    await docker('node3', 'swarm', 'join', '--token', token, `${lab.address('node4')}:2377`)
    await eventually(async () => expect(await managers('node4')).toContain('node3 Reachable'))
    await eventually(async () => void (await docker('node3', 'node', 'demote', 'node4')))
    await eventually(async () => expect(await managers('node3')).toMatch(/^node4 *$/m))
    // Retry, because the demotion may still be in progress.
    await eventually(async () => void (await docker('node3', 'node', 'promote', 'node4')))
    const node4Status = async (): Promise<string> =>
      docker(
        'node3',
        'node',
        'inspect',
        '--format',
        '{{with .ManagerStatus}}{{.Addr}} {{.Reachability}}{{end}}',
        'node4',
      )
    await eventually(async () => expect(await node4Status()).toBe(`${lab.address('node4')}:2377 reachable`))
    await oldAddress('del')
    await eventually(async () => expect(await managers('node4')).toContain('node3'))
    // Refer to node3 by ID. The node list still has node3's old entry from before the rejoin, so the hostname
    // is ambiguous.
    const id = await docker('node3', 'info', '--format', '{{.Swarm.NodeID}}')
    await eventually(async () => void (await docker('node4', 'node', 'demote', id)))
    await eventually(async () => expect(await managers('node4')).toContain('node4 Leader'))
    await leave('node3')
    await lab.lab('kill', 'node3')
  })

  it('keeps the previous swarm state in the folder that it reports', async () => {
    await leave('node4')
    await docker('node4', 'swarm', 'init', '--advertise-addr', lab.address('node4'))
    const before = await docker('node4', 'info', '--format', '{{.Swarm.Cluster.ID}}')
    const preview = await swarmdeck.preview(fresh, { kind: 'swarm.restore', backup: unlocked.id })
    expect(preview.consequences).toContainEqual(
      expect.objectContaining({ tone: 'bad', text: expect.stringContaining('node4') }),
    )
    const finished = await swarmdeck.runToEnd(fresh, { kind: 'swarm.restore', backup: unlocked.id })
    expect(finished.state, formatOperation(finished)).toBe('converged')
    expect(await docker('node4', 'info', '--format', '{{.Swarm.Cluster.ID}}')).toBe(swarmId)
    const [, savedFolder = ''] = await swarmFolders('node4')
    expect(savedFolder).toMatch(/^swarm\.before-restore-\d{8}T\d{6}Z$/)
    expect(formatOperation(finished)).toContain(`/var/lib/docker/${savedFolder}`)
    // Revert manually, following the instructions in the log.
    await lab.exec(
      'node4',
      'sh',
      '-c',
      `service docker stop; cd /var/lib/docker && rm -r swarm && mv ${savedFolder} swarm && service docker start`,
    )
    await eventually(async () =>
      expect(await docker('node4', 'info', '--format', '{{.Swarm.Cluster.ID}}')).toBe(before),
    )
  })

  it('reverts to the previous state if the server does not become the leader', async () => {
    const before = await docker('node4', 'info', '--format', '{{.Swarm.Cluster.ID}}')
    const finished = await swarmdeck.runToEnd(fresh, {
      kind: 'swarm.restore',
      backup: unlocked.id,
      advertiseAddr: 'nosuch0',
    })
    expect(finished.state, formatOperation(finished)).toBe('failed')
    await eventually(async () =>
      expect(await docker('node4', 'info', '--format', '{{.Swarm.Cluster.ID}}')).toBe(before),
    )
    expect(await swarmFolders('node4')).toEqual(['swarm'])
  })

  it('reverts to the previous state if the user stops it', async () => {
    const before = await docker('node4', 'info', '--format', '{{.Swarm.Cluster.ID}}')
    const operation = await swarmdeck.run(fresh, { kind: 'swarm.restore', backup: unlocked.id })
    await swarmdeck.until(operation, atStep(/^(?:Stop Docker .* replace the swarm state|Wait for Docker)/))
    const stopped = await swarmdeck.stop(operation)
    expect(stopped.state, formatOperation(stopped)).toBe('stopped')
    await eventually(async () =>
      expect(await docker('node4', 'info', '--format', '{{.Swarm.Cluster.ID}}')).toBe(before),
    )
    expect(await swarmFolders('node4')).toEqual(['swarm'])
  })

  it('continues after a lost connection', async () => {
    const operation = await swarmdeck.run(fresh, { kind: 'swarm.restore', backup: unlocked.id })
    await swarmdeck.until(operation, atStep(/^Stop Docker .* replace the swarm state/))
    await lab.lab('cut', 'node4')
    await new Promise((resolve) => setTimeout(resolve, 15_000))
    await lab.lab('heal', 'node4')
    const finished = await swarmdeck.until(operation, ({ state: now }) => now !== 'running', 240_000)
    expect(finished.state, formatOperation(finished)).toBe('converged')
    expect(await managers('node4')).toContain('node4 Leader')
  })

  it('refuses new managers until the old address is renewed through a worker', async () => {
    const details = async () =>
      swarmdeck.app.handlers.swarm.details({ connectionId: fresh }, swarmdeck.context)
    const old = `${lab.address('node2')}:2377`
    const newAddress = `${lab.address('node4')}:2377`
    expect((await details()).oldAddress).toMatchObject({ name: 'node4', told: old, now: newAddress })
    await expect(swarmdeck.run(fresh, { kind: 'swarm.renewAddress', node: 'node4' })).rejects.toMatchObject({
      code: 'swarm.oldAddress',
    })
    await lab.lab('start', 'node3')
    await leave('node3')
    const token = await docker('node4', 'swarm', 'join-token', '-q', 'worker')
    await docker('node3', 'swarm', 'join', '--token', token, newAddress)
    const node3 = await docker('node3', 'info', '--format', '{{.Swarm.NodeID}}')
    const promotion = { kind: 'node.role', node: node3, role: 'manager' } as const
    await expect(swarmdeck.preview(fresh, promotion)).rejects.toMatchObject({ code: 'swarm.oldAddress' })
    await expect(swarmdeck.run(fresh, promotion)).rejects.toMatchObject({ code: 'swarm.oldAddress' })

    const preview = await swarmdeck.preview(fresh, { kind: 'swarm.renewAddress', node: 'node4' })
    expect(preview.consequences.map(({ text }) => text)).toContainEqual(
      expect.stringMatching(/node3.*manager/),
    )
    const finished = await swarmdeck.runToEnd(fresh, { kind: 'swarm.renewAddress', node: 'node4' }, 180_000)
    expect(finished.state, formatOperation(finished)).toBe('converged')
    expect(await docker('node4', 'node', 'inspect', '--format', '{{.ManagerStatus.Addr}}', 'self')).toBe(
      newAddress,
    )
    expect(await docker('node4', 'node', 'inspect', '--format', '{{.Spec.Role}}', node3)).toBe('worker')
    expect(await lab.exec('node3', 'iptables', '-t', 'nat', '-S', 'OUTPUT')).not.toContain('swarmdeck')
    expect((await details()).oldAddress).toBeNull()

    const promoted = await swarmdeck.runToEnd(fresh, promotion)
    expect(promoted.state, formatOperation(promoted)).toBe('converged')
    const demoted = await swarmdeck.runToEnd(fresh, { kind: 'node.role', node: node3, role: 'worker' })
    expect(demoted.state, formatOperation(demoted)).toBe('converged')
    await leave('node3')
    await lab.lab('kill', 'node3')
  })

  it('requires the unlock key if autolock is on', async () => {
    await leave('node4')
    await expect(swarmdeck.run(fresh, { kind: 'swarm.restore', backup: locked.id })).rejects.toMatchObject({
      code: 'input.invalid',
      field: 'key',
    })
    await expect(
      swarmdeck.preview(fresh, { kind: 'swarm.restore', backup: locked.id }),
    ).rejects.toMatchObject({
      code: 'input.invalid',
    })
  })

  it('fails before changing anything if the unlock key is wrong', async () => {
    const other = `SWMKEY-1-${Buffer.alloc(32, 1).toString('base64').replace('=', '')}`
    const finished = await swarmdeck.runToEnd(fresh, { kind: 'swarm.restore', backup: locked.id, key: other })
    expect(finished.state, formatOperation(finished)).toBe('failed')
    expect(finished.error?.code).toBe('swarm.unlockKeyWrong')
    expect(await state('node4')).toBe('inactive')
    expect(await swarmFolders('node4')).toContain('swarm')
    expect((await swarmFolders('node4')).filter((name) => name.startsWith('swarmdeck'))).toEqual([])
  })

  it('restores the leader and keeps autolock on if the unlock key is correct', async () => {
    const finished = await swarmdeck.runToEnd(fresh, { kind: 'swarm.restore', backup: locked.id, key })
    expect(finished.state, formatOperation(finished)).toBe('converged')
    expect(await managers('node4')).toContain('node4 Leader')
    expect(await docker('node4', 'service', 'ls', '--format', '{{.Name}}')).toBe('web')
    expect(await docker('node4', 'swarm', 'unlock-key', '-q')).toBe(key)
    expect(await nodeKey('node4')).toContain('ENCRYPTED')
    expect(JSON.stringify(finished) + swarmdeck.logged.join('')).not.toContain(key)
    await lab.exec('node4', 'sh', '-c', 'service docker restart')
    await eventually(async () => expect(await state('node4')).toBe('locked'))
  })
})
