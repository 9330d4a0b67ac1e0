// Removing or draining several nodes, and quorum checks just after a manager has died.
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { canStartLab, freshLab, type FreshLab } from '../../../../e2e/lab/freshLab.ts'
import { told } from '../../../testing/lab/labApp.ts'
import { freshFolder, openLabProgram, removeFolder, type LabProgram } from '../../../testing/lab/raftApp.ts'
import { eventually } from '../../../testing/lab/eventually.ts'
import { killAmid } from '../../../testing/lab/killAmid.ts'

describe.skipIf(!canStartLab)('a swarm that loses nodes, on the lab', () => {
  const folder = freshFolder()
  let lab: FreshLab
  let program: LabProgram | null = null
  const opened = async (): Promise<LabProgram> => (program ??= await openLabProgram(lab, folder))
  const docker = async (...words: string[]): Promise<string> =>
    (await lab.exec('node1', 'docker', ...words)).trim()
  const standing = (node: string): Promise<string> =>
    docker('node', 'inspect', '--format', '{{.Spec.Role}} {{.Spec.Availability}} {{.Status.State}}', node)

  beforeAll(async () => {
    lab = await freshLab({ hosts: 3, managers: 3 })
  })
  afterAll(async () => {
    await program?.close()
    await lab.down()
    removeFolder(folder)
  })

  it('reports a removal that was interrupted after the demotion, and can undo it', async () => {
    // Trust all host keys first. Otherwise the process to be killed would know only node1's key.
    const before = await openLabProgram(lab, folder)
    await before.connect('node1')
    await before.close()
    // The task ignores SIGTERM, so the drain is slow.
    const place = ['--constraint', 'node.hostname==node3', '--stop-grace-period', '20s']
    const stubborn = ['sh', '-c', "trap '' TERM; while :; do sleep 1; done"]
    await docker('service', 'create', '--name', 'held', ...place, 'registry.lab:5000/web:1.0', ...stubborn)
    await killAmid(lab, folder, { kind: 'node.remove', node: 'node3' }, 2)
    await docker('service', 'rm', 'held')
    expect(await standing('node3')).toMatch(/^worker /)

    const own = await opened()
    const connection = await own.connect('node1')
    await own.preview(connection, { kind: 'node.drain', node: 'node2' })
    const listed = async () => {
      const stop = new AbortController()
      for await (const { operations } of own.app.handlers.actions.watch(undefined, {
        ...own.context,
        signal: stop.signal,
      })) {
        stop.abort()
        return operations.filter(({ error }) => error?.details?.['cutOff'] === true)
      }
      return []
    }
    await eventually(async () => expect(await listed()).toHaveLength(1))
    expect((await listed())[0]?.detail).toMatch(/node3.*worker/)
    // The first undo promotes the node. If it was also drained, a second undo activates it.
    await eventually(async () => {
      const [left] = await listed()
      if (left !== undefined && left.undo !== null) await own.ended(connection, left.undo)
      expect(await standing('node3')).toBe('manager active ready')
      expect(await listed()).toEqual([])
    })
  })

  it('does not move tasks between nodes that are drained together', async () => {
    const own = await opened()
    const connection = await own.connect('node1')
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
    const begun = await own.run(connection, { kind: 'node.drain', node: 'node2', together: ['node3'] })
    const next = await own.run(connection, { kind: 'node.drain', node: 'node3', together: ['node2'] })
    for (const each of [begun, next]) {
      const ended = await own.until(each, ({ state }) => state !== 'running')
      expect(ended.state, told(ended)).toBe('converged')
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
    const own = await opened()
    const connection = await own.connect('node1')
    // The node list keeps showing a killed manager as ready for a while.
    await lab.exec('node3', 'sh', '-c', 'kill -9 "$(cat /var/run/docker.pid)"')
    const end = await own.run(connection, { kind: 'swarm.backup', node: 'node2' }).then(
      (begun) => own.until(begun, ({ state }) => state !== 'running'),
      (error: unknown) => ({ error }),
    )
    expect(end).toMatchObject({ error: { code: 'swarm.quorumAtRisk' } })
    expect(await lab.exec('node2', 'docker', 'info', '--format', '{{.Swarm.LocalNodeState}}')).toMatch(
      /^active/,
    )
  })
})
