// Kills Swarmdeck during a drain that added temporary replicas. Swarmdeck must remove the replicas at its
// next start.
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { canStartLab, freshLab, type FreshLab } from '../freshLab.ts'
import { freshFolder, startLabInstance, removeFolder, type LabInstance } from '#testing/lab/isolatedLabApp.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { killDuringStep } from '#testing/lab/killDuringStep.ts'

describe.skipIf(!canStartLab)('an interrupted drain, on the lab', () => {
  const folder = freshFolder()
  let lab: FreshLab
  let swarmdeck: LabInstance | null = null
  const docker = async (...args: string[]): Promise<string> =>
    (await lab.exec('node1', 'docker', ...args)).trim()
  const replicas = (name: string): Promise<string> =>
    docker('service', 'inspect', '--format', '{{.Spec.Mode.Replicated.Replicas}}', name)

  beforeAll(async () => {
    lab = await freshLab({ hosts: 3, managers: 1 })
  })
  afterAll(async () => {
    await swarmdeck?.close()
    await lab.down()
    removeFolder(folder)
  })

  it('removes the temporary replicas at the next start, and reports the paused node', async () => {
    const flags = ['--constraint', 'node.hostname!=node1', '--stop-grace-period', '100ms']
    // The drain adds a temporary task and monitors it for 60 seconds. That gives the test time to kill
    // Swarmdeck in the middle of the drain.
    const monitor = ['--update-monitor', '60s']
    const image = 'registry.lab:5000/web:1.0'
    await docker('service', 'create', '--detach', '--name', 'one', ...flags, ...monitor, image)
    await eventually(async () => {
      expect(
        await docker(
          'service',
          'ps',
          '--filter',
          'desired-state=running',
          '--format',
          '{{.CurrentState}}',
          'one',
        ),
      ).toMatch(/^Running/)
    })
    const node = await docker(
      'service',
      'ps',
      '--filter',
      'desired-state=running',
      '--format',
      '{{.Node}}',
      'one',
    )
    await killDuringStep(lab, folder, { kind: 'node.drain', node, scaleUpFirst: true }, 2)
    expect(await replicas('one')).toBe('2')

    swarmdeck = await startLabInstance(lab, folder)
    const connection = await swarmdeck.connect('node1')
    await swarmdeck.preview(connection, { kind: 'service.restart', service: 'one' })
    await eventually(async () => expect(await replicas('one')).toBe('1'))
    const { context } = swarmdeck
    const { actions } = swarmdeck.app.handlers
    // The audit entry is written after Docker responds, so it can lag behind the change.
    await eventually(async () => {
      const audit = await actions.audit({ limit: 5 }, context)
      expect(audit.map(({ what }) => what)).toContain('service.scale')
    })

    const listInterrupted = async () => {
      const stop = new AbortController()
      const watchContext = { ...context, signal: stop.signal }
      for await (const { operations } of actions.watch(undefined, watchContext)) {
        stop.abort()
        return operations.filter(({ error }) => error?.details?.['cutOff'] === true)
      }
      return []
    }
    const [interrupted] = await listInterrupted()
    expect(interrupted).toMatchObject({
      action: { kind: 'node.drain' },
      state: 'stopped',
      detail: expect.stringMatching(`${node}.*paused`),
    })
    const availability = (): Promise<string> =>
      docker('node', 'inspect', '--format', '{{.Spec.Availability}}', node)
    expect(await availability()).toBe('pause')
    if (interrupted?.undo === null || interrupted === undefined)
      throw new Error('The operation has no undo action.')
    await swarmdeck.runToEnd(connection, interrupted.undo)
    expect(await availability()).toBe('active')
    await eventually(async () => expect(await listInterrupted()).toEqual([]))
  })
})
