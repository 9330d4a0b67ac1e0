// Tests removing and draining several nodes. Also tests the quorum checks just after a manager has died.
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { canStartLab, freshLab, type FreshLab } from '../freshLab.ts'
import { formatOperation } from '#testing/lab/labApp.ts'
import { freshFolder, startLabInstance, removeFolder, type LabInstance } from '#testing/lab/isolatedLabApp.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { killDuringStep } from '#testing/lab/killDuringStep.ts'

describe.skipIf(!canStartLab)('a swarm that loses nodes, on the lab', () => {
  const folder = freshFolder()
  let lab: FreshLab
  let swarmdeck: LabInstance | null = null
  const getInstance = async (): Promise<LabInstance> => (swarmdeck ??= await startLabInstance(lab, folder))
  const docker = async (...args: string[]): Promise<string> =>
    (await lab.exec('node1', 'docker', ...args)).trim()
  const statusOf = (node: string): Promise<string> =>
    docker('node', 'inspect', '--format', '{{.Spec.Role}} {{.Spec.Availability}} {{.Status.State}}', node)

  beforeAll(async () => {
    lab = await freshLab({ hosts: 3, managers: 3 })
  })
  afterAll(async () => {
    await swarmdeck?.close()
    await lab.down()
    removeFolder(folder)
  })

  it('reports a removal that was interrupted after the demotion, and can undo it', async () => {
    // Connect once to trust all host keys. Otherwise the Swarmdeck process that this test starts later could
    // connect only to node1.
    const before = await startLabInstance(lab, folder)
    await before.connect('node1')
    await before.close()
    // The task ignores SIGTERM, so the drain is slow.
    const flags = ['--constraint', 'node.hostname==node3', '--stop-grace-period', '20s']
    const ignoreSigterm = ['sh', '-c', "trap '' TERM; while :; do sleep 1; done"]
    await docker(
      'service',
      'create',
      '--name',
      'held',
      ...flags,
      'registry.lab:5000/web:1.0',
      ...ignoreSigterm,
    )
    await killDuringStep(lab, folder, { kind: 'node.remove', node: 'node3' }, 2)
    await docker('service', 'rm', 'held')
    expect(await statusOf('node3')).toMatch(/^worker /)

    const instance = await getInstance()
    const connection = await instance.connect('node1')
    await instance.preview(connection, { kind: 'node.drain', node: 'node2' })
    const listInterrupted = async () => {
      const stop = new AbortController()
      for await (const { operations } of instance.app.handlers.actions.watch(undefined, {
        ...instance.context,
        signal: stop.signal,
      })) {
        stop.abort()
        return operations.filter(({ error }) => error?.details?.['cutOff'] === true)
      }
      return []
    }
    await eventually(async () => expect(await listInterrupted()).toHaveLength(1))
    expect((await listInterrupted())[0]?.detail).toMatch(/node3.*worker/)
    // The first undo promotes the node. If the node was also drained, a second undo sets it to active.
    await eventually(async () => {
      const [interrupted] = await listInterrupted()
      if (interrupted !== undefined && interrupted.undo !== null)
        await instance.runToEnd(connection, interrupted.undo)
      expect(await statusOf('node3')).toBe('manager active ready')
      expect(await listInterrupted()).toEqual([])
    })
  })

  it('does not move tasks between nodes that are drained together', async () => {
    const instance = await getInstance()
    const connection = await instance.connect('node1')
    await docker(
      'service',
      'create',
      '--detach',
      '--name',
      'web',
      '--replicas=6',
      '--stop-grace-period=1s',
      'registry.lab:5000/web:1.0',
    )
    const running = async (): Promise<string[]> =>
      (
        await docker(
          'service',
          'ps',
          'web',
          '--filter',
          'desired-state=running',
          '--format',
          '{{.Node}} {{.CurrentState}}',
        )
      )
        .split('\n')
        .filter((line) => line.includes(' Running'))
        .map((line) => line.split(' ')[0] ?? '')
    let before: string[] = []
    await eventually(async () => {
      before = await running()
      expect(before).toHaveLength(6)
    })
    const started = await instance.run(connection, { kind: 'node.drain', node: 'node2', together: ['node3'] })
    const next = await instance.run(connection, { kind: 'node.drain', node: 'node3', together: ['node2'] })
    for (const each of [started, next]) {
      const ended = await instance.until(each, ({ state }) => state !== 'running')
      expect(ended.state, formatOperation(ended)).toBe('converged')
    }
    await eventually(async () => expect(await running()).toEqual(Array(6).fill('node1')))
    // Each task from a drained node has moved exactly once.
    const moved = before.filter((node) => node !== 'node1').length
    expect(moved).toBeGreaterThan(0)
    expect((await docker('service', 'ps', 'web', '-q')).split('\n')).toHaveLength(6 + moved)
    await docker('node', 'update', '--availability', 'active', 'node2')
    await docker('node', 'update', '--availability', 'active', 'node3')
  })

  it('does not stop Docker for a backup just after another manager has died', async () => {
    const instance = await getInstance()
    const connection = await instance.connect('node1')
    // The node list keeps showing a killed manager as ready for a while.
    await lab.exec('node3', 'sh', '-c', 'kill -9 "$(cat /var/run/docker.pid)"')
    const result = await instance.run(connection, { kind: 'swarm.backup', node: 'node2' }).then(
      (started) => instance.until(started, ({ state }) => state !== 'running'),
      (error: unknown) => ({ error }),
    )
    expect(result).toMatchObject({ error: { code: 'swarm.quorumAtRisk' } })
    expect(await lab.exec('node2', 'docker', 'info', '--format', '{{.Swarm.LocalNodeState}}')).toMatch(
      /^active/,
    )
  })
})
