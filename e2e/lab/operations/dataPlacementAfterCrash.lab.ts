// Tests that a service stays with its local data in two failure scenarios:
// - Swarmdeck is killed while the service is stopped.
// - The node that holds the data is lost.
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { canStartLab, freshLab, type FreshLab } from '../freshLab.ts'
import type { ActionInput } from '#shared/actions/index.ts'
import { freshFolder, startLabInstance, removeFolder, type LabInstance } from '#testing/lab/isolatedLabApp.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { killDuringStep } from '#testing/lab/killDuringStep.ts'
import { formatOperation } from '#testing/lab/labApp.ts'

const image = 'registry.lab:5000/web:1.0'

describe.skipIf(!canStartLab)('a service with a local volume, after a failure', () => {
  const folder = freshFolder()
  let lab: FreshLab
  let swarmdeck: LabInstance | null = null
  const docker = async (...args: string[]): Promise<string> =>
    (await lab.exec('node1', 'docker', ...args)).trim()
  const constraintsOf = (name: string): Promise<string> =>
    docker(
      'service',
      'inspect',
      '--format',
      '{{range .Spec.TaskTemplate.Placement.Constraints}}{{.}} {{end}}',
      name,
    )
  const tasksOf = (name: string): Promise<string> =>
    docker(
      'service',
      'ps',
      '--filter',
      'desired-state=running',
      '--format',
      '{{.Node}} {{.CurrentState}}',
      name,
    )
  const create = (name: string, node: string, ...flags: string[]): Promise<string> =>
    docker(
      'service',
      'create',
      '--name',
      name,
      '--stop-grace-period',
      '100ms',
      '--constraint',
      `node.hostname==${node}`,
      ...flags,
      image,
    )

  beforeAll(async () => {
    lab = await freshLab({ hosts: 2, managers: 1 })
  })
  afterAll(async () => {
    await swarmdeck?.close()
    await lab.down()
    removeFolder(folder)
  })

  it('is restarted on its node after a crash during a migration, which can then be repeated', async () => {
    await create('ballast', 'node1', '--replicas', '3')
    await create('app', 'node1', '--replicas', '2', '--mount', 'type=volume,source=data,target=/data')
    await docker('service', 'update', '-d', '--constraint-rm', 'node.hostname==node1', 'app')
    const migration = {
      kind: 'volume.migrate',
      volume: 'data',
      name: 'data-2',
      options: {},
      image,
      copy: true,
      stopFirst: true,
    } as const
    const steps = { stop: 0, copy: 1 }
    await killDuringStep(lab, folder, migration, steps.copy)
    expect(await constraintsOf('app')).toMatch(/previous-task!=none node\.id==/)

    const next = (swarmdeck = await startLabInstance(lab, folder))
    const connection = await next.connect('node1')
    await next.preview(connection, { kind: 'service.restart', service: 'ballast' })
    await eventually(async () => expect(await constraintsOf('app')).toBe(''), 90_000)
    expect((await tasksOf('app')).match(/^node1 Running/gm)).toHaveLength(2)
    const audit = await next.app.handlers.actions.audit({ limit: 5 }, next.context)
    expect(audit.map(({ what }) => what)).toContain('service.scale')

    // The crash may have come before the target volume was created.
    await docker('volume', 'create', 'data-2')
    await expect(next.preview(connection, migration)).rejects.toMatchObject({ field: 'name' })
    // The partial copy must be removable, although the copy's container still exists.
    const removal: ActionInput = {
      kind: 'volume.remove',
      volumes: [{ node: 'node1', name: 'data-2' }],
      force: true,
    }
    for (const input of [removal, migration]) {
      const ended = await next.runToEnd(connection, input)
      expect(ended.state, formatOperation(ended)).toBe('converged')
    }
    expect((await docker('ps', '-qf', 'volume=data-2')).split('\n')).toHaveLength(2)
  })

  it('keeps its constraint while its node is down or removed, unless the loss is accepted', async () => {
    const next = (swarmdeck ??= await startLabInstance(lab, folder))
    const connection = await next.connect('node1')
    await create('db', 'node2', '--mount', 'type=volume,source=db,target=/data')
    await lab.exec('node2', 'docker', 'swarm', 'leave')
    await eventually(async () => expect(await tasksOf('db')).toMatch(/^Pending/), 90_000)
    const unpin: ActionInput = {
      kind: 'service.edit',
      service: 'db',
      changes: [{ field: 'constraints', to: [] }],
    }
    await eventually(async () => {
      expect((await next.preview(connection, unpin)).dataRisks).toHaveLength(1)
    }, 90_000)
    await expect(next.run(connection, unpin)).rejects.toMatchObject({ code: 'data.atRisk' })
    await docker('node', 'rm', 'node2')
    await expect(next.run(connection, unpin)).rejects.toMatchObject({ code: 'data.atRisk' })
    expect((await next.runToEnd(connection, { ...unpin, acceptDataLoss: true })).state).toBe('converged')
  })
})
