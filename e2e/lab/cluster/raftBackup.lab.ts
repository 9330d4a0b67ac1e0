// Raft backups of real managers: the swarm keeps working, the archive is complete, and Docker always restarts.
import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { setTimeout } from 'node:timers/promises'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { canStartLab, freshLab, type FreshLab } from '../freshLab.ts'
import type { Operation } from '#shared/state/operation.ts'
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
import { killDuringStep } from '#testing/lab/killDuringStep.ts'

const running = { state: 'running' } as const

describe.skipIf(!canStartLab)('a Raft backup, on the lab', () => {
  const folder = freshFolder()
  let lab: FreshLab
  let swarmdeck: LabInstance
  let connection = ''
  const docker = async (node: string, ...args: string[]): Promise<string> =>
    (await lab.exec(node, 'docker', ...args)).trim()
  const isDockerRunning = async (node: string): Promise<boolean> =>
    lab.exec(node, 'docker', 'info').then(
      () => true,
      () => false,
    )
  /**
   * Waits until a restarted manager is usable. The node list shows it as reachable too early, before it knows
   * its own role. Its return can also trigger a leader election.
   */
  const waitForManager = (node: string): Promise<number> =>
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
        const status = await docker(each, 'info', '--format', '{{.Swarm.ControlAvailable}} {{.Swarm.Error}}')
        expect(status).toBe('true')
        await setTimeout(500)
      }
      // The next backup needs every manager to be reachable, not only the restarted manager.
      const states = await docker('node1', 'node', 'inspect', '--format', format, ...managers)
      expect(states.split('\n')).toEqual(managers.map(() => 'ready reachable'))
    })
  const expectWebResponds = async (): Promise<void> => {
    const response = await fetch(`http://${lab.address('node1')}:8080/`, {
      signal: AbortSignal.timeout(3000),
    })
    expect(response.ok).toBe(true)
  }
  const listBackups = (): Promise<Backup[]> => swarmdeck.app.handlers.swarm.backups({}, swarmdeck.context)
  const leftoversOn = async (node: string): Promise<string> =>
    (await lab.exec(node, 'sh', '-c', 'ls -d /var/lib/docker/swarmdeck* 2>/dev/null; :')).trim()
  const waitForStopStep = (operation: Operation): Promise<Operation> =>
    swarmdeck.until(operation, atStep(/^Stop Docker/))

  beforeAll(async () => {
    lab = await freshLab({ hosts: 3, managers: 3 })
    swarmdeck = await startLabInstance(lab, folder)
    connection = await swarmdeck.connect('node1')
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
    await eventually(expectWebResponds)
  })
  afterAll(async () => {
    await swarmdeck.close()
    await lab.down()
    removeFolder(folder)
  })

  it('keeps quorum and services up while one of three managers is backed up', async () => {
    const preview = await swarmdeck.preview(connection, { kind: 'swarm.backup', node: 'node2' })
    expect(preview.consequences.map(({ text }) => text)).toContainEqual(expect.stringContaining('2 of 3'))
    const operation = await swarmdeck.run(connection, { kind: 'swarm.backup', node: 'node2' })
    let wasDown = false
    for (;;) {
      const now = await swarmdeck.until(operation, () => true)
      if (now.state !== 'running') break
      await expectWebResponds()
      await docker('node1', 'service', 'update', '--detach', '--label-add', `at=${Date.now()}`, 'web')
      wasDown ||= !(await isDockerRunning('node2'))
    }
    const finished = await swarmdeck.until(operation, () => true)
    expect(finished.state, formatOperation(finished)).toBe('converged')
    expect(wasDown).toBe(true)
    await waitForManager('node2')
    expect(await leftoversOn('node2')).toBe('')
  })

  it('is a complete archive with a matching checksum', async () => {
    const [backup] = await listBackups()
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
      await swarmdeck.app.handlers.swarm.backups({ connectionId: connection }, swarmdeck.context),
    ).toHaveLength(1)
  })

  it('can be downloaded in chunks and deleted', async () => {
    const { swarm } = swarmdeck.app.handlers
    const operation = await swarmdeck.runToEnd(connection, { kind: 'swarm.backup', node: 'node3' })
    expect(operation.state, formatOperation(operation)).toBe('converged')
    const [newest] = await listBackups()
    const chunks: Buffer[] = []
    for await (const chunk of swarm.readBackup({ id: newest?.id ?? '' }, swarmdeck.context)) {
      expect(chunk.length).toBeLessThanOrEqual(256 * 1024)
      chunks.push(Buffer.from(chunk, 'base64'))
    }
    expect(Buffer.concat(chunks).equals(readFileSync(newest?.path ?? ''))).toBe(true)
    await swarm.removeBackup({ id: newest?.id ?? '' }, swarmdeck.context)
    expect((await listBackups()).map(({ id }) => id)).not.toContain(newest?.id)
    const audit = await swarmdeck.app.handlers.actions.audit({ limit: 2 }, swarmdeck.context)
    expect(audit.map(({ what }) => what)).toEqual(['backup.remove', 'backup.read'])
  })

  it('reconnects and continues if the connected node is backed up', async () => {
    const finished = await swarmdeck.runToEnd(connection, { kind: 'swarm.backup', node: 'node1' })
    expect(finished.state, formatOperation(finished)).toBe('converged')
    await waitForManager('node1')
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
    const preview = await swarmdeck.preview(connection, { kind: 'swarm.backup', node: 'node2' })
    expect(preview.consequences.some(({ text }) => /container.* on node2/.test(text))).toBe(true)
    const finished = await swarmdeck.runToEnd(connection, { kind: 'swarm.backup', node: 'node2' })
    expect(finished.state, formatOperation(finished)).toBe('converged')
    await eventually(async () => {
      expect(await docker('node2', 'ps', '--quiet', '--no-trunc', '--filter', 'name=^plain$')).toBe(plain)
    })
    await waitForManager('node2')
    await docker('node2', 'rm', '--force', 'plain')
  })

  it('is refused for a worker, and for a manager that the quorum needs', async () => {
    await docker('node1', 'node', 'demote', 'node3')
    // Poll with the preview until the demotion has taken effect. Running the action while node3 is still a
    // manager would start a real backup.
    await eventually(async () => {
      await expect(
        swarmdeck.preview(connection, { kind: 'swarm.backup', node: 'node3' }),
      ).rejects.toMatchObject({ code: 'input.invalid', field: 'node' })
    })
    await expect(swarmdeck.run(connection, { kind: 'swarm.backup', node: 'node3' })).rejects.toMatchObject({
      code: 'input.invalid',
      field: 'node',
    })
    // Two managers remain, and the quorum needs both.
    await waitForManager('node2')
    await expect(swarmdeck.run(connection, { kind: 'swarm.backup', node: 'node2' })).rejects.toMatchObject({
      code: 'swarm.quorumAtRisk',
    })
    await eventually(async () => void (await docker('node1', 'node', 'promote', 'node3')))
    await waitForManager('node3')
  })

  it('restarts Docker immediately and saves nothing if the user stops it', async () => {
    const before = await listBackups()
    const operation = await swarmdeck.run(connection, { kind: 'swarm.backup', node: 'node2' })
    await waitForStopStep(operation)
    const stopped = await swarmdeck.stop(operation)
    expect(stopped.state, formatOperation(stopped)).toBe('stopped')
    expect(await isDockerRunning('node2')).toBe(true)
    await waitForManager('node2')
    expect(await listBackups()).toEqual(before)
    expect(await leftoversOn('node2')).toBe('')
  })

  it('restarts Docker even if the connection is lost, and continues after reconnecting', async () => {
    const operation = await swarmdeck.run(connection, { kind: 'swarm.backup', node: 'node2' })
    await waitForStopStep(operation)
    await eventually(async () => expect(await isDockerRunning('node2')).toBe(false))
    await lab.lab('cut', 'node2')
    await eventually(async () => expect(await isDockerRunning('node2')).toBe(true))
    const meanwhile = await swarmdeck.until(operation, () => true)
    expect(meanwhile).toMatchObject(running)
    await lab.lab('heal', 'node2')
    const finished = await swarmdeck.until(operation, ({ state }) => state !== 'running', 180_000)
    expect(finished.state, formatOperation(finished)).toBe('converged')
    await waitForManager('node2')
  })

  it('restarts Docker after Swarmdeck is killed, and allows another backup', async () => {
    await swarmdeck.close()
    await killDuringStep(lab, folder, { kind: 'swarm.backup', node: 'node2' }, 1, () =>
      eventually(async () => expect(await isDockerRunning('node2')).toBe(false)),
    )
    try {
      await eventually(async () => expect(await isDockerRunning('node2')).toBe(true))
      expect(await lab.exec('node2', 'sh', '-c', 'stat -c %a /var/lib/docker/swarmdeck-*')).toBe('700\n')
    } finally {
      swarmdeck = await startLabInstance(lab, folder)
      connection = await swarmdeck.connect('node1')
    }
    await waitForManager('node2')
    const finished = await swarmdeck.runToEnd(connection, { kind: 'swarm.backup', node: 'node2' })
    expect(finished.state, formatOperation(finished)).toBe('converged')
    await waitForManager('node2')
  })

  it('fails if the node loses power, while the other managers keep working', async () => {
    const before = await listBackups()
    // Incompressible data makes the backup slow enough to interrupt.
    const ballast = '/var/lib/docker/swarm/ballast'
    await lab.exec('node3', 'sh', '-c', `head -c 250000000 /dev/urandom >${ballast}`)
    const operation = await swarmdeck.run(connection, { kind: 'swarm.backup', node: 'node3' })
    await waitForStopStep(operation)
    await eventually(async () => expect(await isDockerRunning('node3')).toBe(false))
    await lab.lab('kill', 'node3')
    // If node3 was the leader, the others must elect a new one first.
    await eventually(async () => expect(await docker('node1', 'node', 'ls', '-q')).not.toBe(''))
    await lab.lab('start', 'node3')
    const finished = await swarmdeck.until(operation, ({ state }) => state !== 'running', 180_000)
    expect(finished.state, formatOperation(finished)).toBe('failed')
    expect(await listBackups()).toEqual(before)
    await lab.exec('node3', 'rm', ballast)
    await waitForManager('node3')
  })

  it('unlocks the node if autolock is on, and records that the backup needs the key', async () => {
    await docker('node1', 'swarm', 'update', '--autolock=true')
    const key = await docker('node1', 'swarm', 'unlock-key', '-q')
    const finished = await swarmdeck.runToEnd(connection, { kind: 'swarm.backup', node: 'node2' })
    expect(finished.state, formatOperation(finished)).toBe('converged')
    expect(await docker('node1', 'node', 'inspect', '--format', '{{.Status.State}}', 'node2')).toBe('ready')
    await waitForManager('node2')
    expect((await listBackups())[0]).toMatchObject({ autolock: true })
    // Check for a Docker bug that can permanently break network creation after an unlock.
    await docker('node2', 'network', 'create', '--driver', 'overlay', 'after')
    await docker('node2', 'network', 'rm', 'after')
    expect(JSON.stringify(finished) + swarmdeck.logged.join('')).not.toContain(key)
    await docker('node1', 'swarm', 'update', '--autolock=false')
  })
})

describe.skipIf(!canStartLab)('a backup of the only manager, on the lab', () => {
  const folder = freshFolder()
  let lab: FreshLab
  let swarmdeck: LabInstance

  beforeAll(async () => {
    lab = await freshLab({ hosts: 1, managers: 1 })
    swarmdeck = await startLabInstance(lab, folder)
  })
  afterAll(async () => {
    await swarmdeck.close()
    await lab.down()
    removeFolder(folder)
  })

  it('requires consent', async () => {
    const connection = await swarmdeck.connect('node1')
    await expect(swarmdeck.run(connection, { kind: 'swarm.backup', node: 'node1' })).rejects.toMatchObject({
      code: 'swarm.quorumAtRisk',
      hint: expect.stringContaining('reject changes'),
    })
    const preview = await swarmdeck.preview(connection, {
      kind: 'swarm.backup',
      node: 'node1',
      consent: true,
    })
    expect(preview.consequences[0]).toMatchObject({ tone: 'bad' })
    const finished = await swarmdeck.runToEnd(connection, {
      kind: 'swarm.backup',
      node: 'node1',
      consent: true,
    })
    expect(finished.state, formatOperation(finished)).toBe('converged')
    expect((await lab.exec('node1', 'docker', 'node', 'ls', '--format', '{{.ManagerStatus}}')).trim()).toBe(
      'Leader',
    )
  })
})
