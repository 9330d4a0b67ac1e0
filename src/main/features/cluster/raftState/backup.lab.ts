// Raft backups of real managers: the swarm keeps working, the archive is complete, and Docker always restarts.
import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { setTimeout } from 'node:timers/promises'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { canStartLab, freshLab, type FreshLab } from '../../../../../e2e/lab/freshLab.ts'
import type { Operation } from '../../../../shared/model/operation.ts'
import type { Backup } from '../../../../shared/model/swarm.ts'
import { eventually } from '../../../../testing/lab/eventually.ts'
import { told } from '../../../../testing/lab/labApp.ts'
import {
  at,
  freshFolder,
  openLabProgram,
  removeFolder,
  type LabProgram,
} from '../../../../testing/lab/raftApp.ts'
import { killAmid } from '../../../../testing/lab/killAmid.ts'

const running = { state: 'running' } as const

describe.skipIf(!canStartLab)('a Raft backup, on the lab', () => {
  const folder = freshFolder()
  let lab: FreshLab
  let program: LabProgram
  let connection = ''
  const docker = async (node: string, ...words: string[]): Promise<string> =>
    (await lab.exec(node, 'docker', ...words)).trim()
  const engineRuns = async (node: string): Promise<boolean> =>
    lab.exec(node, 'docker', 'info').then(
      () => true,
      () => false,
    )
  /**
   * The node list shows a manager as reachable before that manager knows its own role, and its return can
   * trigger a leader election.
   */
  const backToWork = (node: string): Promise<number> =>
    eventually(async () => {
      const format = '{{.Status.State}} {{.ManagerStatus.Reachability}}'
      expect(await docker('node1', 'node', 'inspect', '--format', format, node)).toBe('ready reachable')
      const listed = await docker(
        'node1',
        'node',
        'ls',
        '--filter',
        'role=manager',
        '--format',
        '{{.Hostname}}',
      )
      const managers = listed.split('\n')
      for (const each of [...managers, ...managers]) {
        const own = await docker(each, 'info', '--format', '{{.Swarm.ControlAvailable}} {{.Swarm.Error}}')
        expect(own).toBe('true')
        await setTimeout(500)
      }
    })
  const answers = async (): Promise<void> => {
    const answer = await fetch(`http://${lab.address('node1')}:8080/`, { signal: AbortSignal.timeout(3000) })
    expect(answer.ok).toBe(true)
  }
  const kept = (): Promise<Backup[]> => program.app.handlers.swarm.backups({}, program.context)
  const leftOn = async (node: string): Promise<string> =>
    (await lab.exec(node, 'sh', '-c', 'ls -d /var/lib/docker/swarmdeck* 2>/dev/null; :')).trim()
  const downing = (operation: Operation): Promise<Operation> => program.until(operation, at(/^Stop Docker/))

  beforeAll(async () => {
    lab = await freshLab({ hosts: 3, managers: 3 })
    program = await openLabProgram(lab, folder)
    connection = await program.connect('node1')
    await docker(
      'node1',
      'service',
      'create',
      '--detach',
      '--stop-grace-period=1s',
      '--name',
      'web',
      '--mode',
      'global',
      '--publish',
      'mode=host,published=8080,target=80',
      'registry.lab:5000/web:1.0',
    )
    await eventually(answers)
  })
  afterAll(async () => {
    await program.close()
    await lab.down()
    removeFolder(folder)
  })

  it('of one of three managers keeps the quorum and the services up', async () => {
    const preview = await program.preview(connection, { kind: 'swarm.backup', node: 'node2' })
    expect(preview.consequences.map(({ text }) => text)).toContainEqual(expect.stringContaining('2 of 3'))
    const operation = await program.run(connection, { kind: 'swarm.backup', node: 'node2' })
    let wasDown = false
    for (;;) {
      const now = await program.until(operation, () => true)
      if (now.state !== 'running') break
      await answers()
      await docker('node1', 'service', 'update', '--detach', '--label-add', `at=${Date.now()}`, 'web')
      wasDown ||= !(await engineRuns('node2'))
    }
    const ended = await program.until(operation, () => true)
    expect(ended.state, told(ended)).toBe('converged')
    expect(wasDown).toBe(true)
    await backToWork('node2')
    expect(await leftOn('node2')).toBe('')
  })

  it('is a complete archive with a matching checksum', async () => {
    const [backup] = await kept()
    expect(backup).toMatchObject({
      node: 'node2',
      nodeAddress: lab.address('node2'),
      autolock: false,
      connectionName: 'node1',
    })
    const path = backup?.path ?? ''
    expect(execFileSync('sha256sum', [path], { encoding: 'utf8' }).slice(0, 64)).toBe(backup?.sha256)
    const names = execFileSync('tar', ['-tzf', path], { encoding: 'utf8' })
    for (const name of ['docker-state.json', 'certificates/swarm-node.key', 'raft/wal-v3-encrypted/']) {
      expect(names).toContain(`swarm/${name}`)
    }
    expect(backup?.swarmId).toBe(await docker('node1', 'info', '--format', '{{.Swarm.Cluster.ID}}'))
    expect(
      await program.app.handlers.swarm.backups({ connectionId: connection }, program.context),
    ).toHaveLength(1)
  })

  it('can be downloaded in chunks and deleted', async () => {
    const { swarm } = program.app.handlers
    const operation = await program.ended(connection, { kind: 'swarm.backup', node: 'node3' })
    expect(operation.state, told(operation)).toBe('converged')
    const [newest] = await kept()
    const pieces: Buffer[] = []
    for await (const piece of swarm.readBackup({ id: newest?.id ?? '' }, program.context)) {
      expect(piece.length).toBeLessThanOrEqual(256 * 1024)
      pieces.push(Buffer.from(piece, 'base64'))
    }
    expect(Buffer.concat(pieces).equals(readFileSync(newest?.path ?? ''))).toBe(true)
    await swarm.removeBackup({ id: newest?.id ?? '' }, program.context)
    expect((await kept()).map(({ id }) => id)).not.toContain(newest?.id)
    const audit = await program.app.handlers.actions.audit({ limit: 2 }, program.context)
    expect(audit.map(({ what }) => what)).toEqual(['backup.remove', 'backup.read'])
  })

  it('of the connected node continues after reconnecting', async () => {
    const ended = await program.ended(connection, { kind: 'swarm.backup', node: 'node1' })
    expect(ended.state, told(ended)).toBe('converged')
    await backToWork('node1')
  })

  it('restarts standalone containers that have no restart policy', async () => {
    const plain = await docker(
      'node2',
      'run',
      '--detach',
      '--stop-timeout=1',
      '--name',
      'plain',
      'registry.lab:5000/web:1.0',
    )
    const preview = await program.preview(connection, { kind: 'swarm.backup', node: 'node2' })
    expect(preview.consequences.some(({ text }) => /container.* on node2/.test(text))).toBe(true)
    const ended = await program.ended(connection, { kind: 'swarm.backup', node: 'node2' })
    expect(ended.state, told(ended)).toBe('converged')
    await eventually(async () => {
      expect(await docker('node2', 'ps', '--quiet', '--no-trunc', '--filter', 'name=^plain$')).toBe(plain)
    })
    await backToWork('node2')
    await docker('node2', 'rm', '--force', 'plain')
  })

  it('is refused for a worker, and for a manager that the quorum needs', async () => {
    await docker('node1', 'node', 'demote', 'node3')
    // Only preview here: until the demotion takes effect, running the action would start a backup.
    await eventually(async () => {
      await expect(
        program.preview(connection, { kind: 'swarm.backup', node: 'node3' }),
      ).rejects.toMatchObject({ code: 'input.invalid', field: 'node' })
    })
    await expect(program.run(connection, { kind: 'swarm.backup', node: 'node3' })).rejects.toMatchObject({
      code: 'input.invalid',
      field: 'node',
    })
    // Two managers remain, and the quorum needs both.
    await backToWork('node2')
    await expect(program.run(connection, { kind: 'swarm.backup', node: 'node2' })).rejects.toMatchObject({
      code: 'swarm.quorumAtRisk',
    })
    await eventually(async () => void (await docker('node1', 'node', 'promote', 'node3')))
    await backToWork('node3')
  })

  it('restarts Docker immediately and saves nothing if the user stops it', async () => {
    const before = await kept()
    const operation = await program.run(connection, { kind: 'swarm.backup', node: 'node2' })
    await downing(operation)
    const stopped = await program.stop(operation)
    expect(stopped.state, told(stopped)).toBe('stopped')
    expect(await engineRuns('node2')).toBe(true)
    await backToWork('node2')
    expect(await kept()).toEqual(before)
    expect(await leftOn('node2')).toBe('')
  })

  it('restarts Docker even if the connection is lost, and continues after reconnecting', async () => {
    const operation = await program.run(connection, { kind: 'swarm.backup', node: 'node2' })
    await downing(operation)
    await eventually(async () => expect(await engineRuns('node2')).toBe(false))
    await lab.lab('cut', 'node2')
    await eventually(async () => expect(await engineRuns('node2')).toBe(true))
    const meanwhile = await program.until(operation, () => true)
    expect(meanwhile).toMatchObject(running)
    await lab.lab('heal', 'node2')
    const ended = await program.until(operation, ({ state }) => state !== 'running', 180_000)
    expect(ended.state, told(ended)).toBe('converged')
    await backToWork('node2')
  })

  it('restarts Docker after Swarmdeck is killed, and allows another backup', async () => {
    await program.close()
    await killAmid(lab, folder, { kind: 'swarm.backup', node: 'node2' }, 1, () =>
      eventually(async () => expect(await engineRuns('node2')).toBe(false)),
    )
    try {
      await eventually(async () => expect(await engineRuns('node2')).toBe(true))
      expect(await lab.exec('node2', 'sh', '-c', 'stat -c %a /var/lib/docker/swarmdeck-*')).toBe('700\n')
    } finally {
      program = await openLabProgram(lab, folder)
      connection = await program.connect('node1')
    }
    await backToWork('node2')
    const ended = await program.ended(connection, { kind: 'swarm.backup', node: 'node2' })
    expect(ended.state, told(ended)).toBe('converged')
    await backToWork('node2')
  })

  it('fails if the node loses power, while the other managers keep working', async () => {
    const before = await kept()
    // Incompressible data makes the backup slow enough to interrupt.
    const ballast = '/var/lib/docker/swarm/ballast'
    await lab.exec('node3', 'sh', '-c', `head -c 250000000 /dev/urandom >${ballast}`)
    const operation = await program.run(connection, { kind: 'swarm.backup', node: 'node3' })
    await downing(operation)
    await eventually(async () => expect(await engineRuns('node3')).toBe(false))
    await lab.lab('kill', 'node3')
    // If node3 was the leader, the others must elect a new one first.
    await eventually(async () => expect(await docker('node1', 'node', 'ls', '-q')).not.toBe(''))
    await lab.lab('start', 'node3')
    const ended = await program.until(operation, ({ state }) => state !== 'running', 180_000)
    expect(ended.state, told(ended)).toBe('failed')
    expect(await kept()).toEqual(before)
    await lab.exec('node3', 'rm', ballast)
    await backToWork('node3')
  })

  it('with autolock unlocks the node again and records that the backup needs the key', async () => {
    await docker('node1', 'swarm', 'update', '--autolock=true')
    const key = await docker('node1', 'swarm', 'unlock-key', '-q')
    const ended = await program.ended(connection, { kind: 'swarm.backup', node: 'node2' })
    expect(ended.state, told(ended)).toBe('converged')
    await backToWork('node2')
    expect((await kept())[0]).toMatchObject({ autolock: true })
    // After some unlocks, Docker would permanently refuse to create a network.
    await docker('node2', 'network', 'create', '--driver', 'overlay', 'after')
    await docker('node2', 'network', 'rm', 'after')
    expect(JSON.stringify(ended) + program.logged.join('')).not.toContain(key)
    await docker('node1', 'swarm', 'update', '--autolock=false')
  })
})

describe.skipIf(!canStartLab)('a backup of the only manager, on the lab', () => {
  const folder = freshFolder()
  let lab: FreshLab
  let program: LabProgram

  beforeAll(async () => {
    lab = await freshLab({ hosts: 1, managers: 1 })
    program = await openLabProgram(lab, folder)
  })
  afterAll(async () => {
    await program.close()
    await lab.down()
    removeFolder(folder)
  })

  it('requires consent', async () => {
    const connection = await program.connect('node1')
    await expect(program.run(connection, { kind: 'swarm.backup', node: 'node1' })).rejects.toMatchObject({
      code: 'swarm.quorumAtRisk',
      hint: expect.stringContaining('accept that the swarm cannot be changed'),
    })
    const preview = await program.preview(connection, { kind: 'swarm.backup', node: 'node1', consent: true })
    expect(preview.consequences[0]).toMatchObject({ tone: 'bad' })
    const ended = await program.ended(connection, { kind: 'swarm.backup', node: 'node1', consent: true })
    expect(ended.state, told(ended)).toBe('converged')
    expect((await lab.exec('node1', 'docker', 'node', 'ls', '--format', '{{.ManagerStatus}}')).trim()).toBe(
      'Leader',
    )
  })
})
