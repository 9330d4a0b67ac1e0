// Kills Swarmdeck while it copies a volume. The services that use the volume are stopped at that point.
// Swarmdeck must restart them at its next start.
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { canStartLab, freshLab, type FreshLab } from '../../../../e2e/lab/freshLab.ts'
import type { ActionInput } from '../../../shared/actions/index.ts'
import { formatOperation } from '../../../testing/lab/labApp.ts'
import {
  freshFolder,
  startLabInstance,
  removeFolder,
  type LabInstance,
} from '../../../testing/lab/isolatedLabApp.ts'
import { eventually } from '../../../testing/lab/eventually.ts'
import { killDuringStep } from '../../../testing/lab/killDuringStep.ts'

const image = 'registry.lab:5000/web:1.0'

describe.skipIf(!canStartLab)('an interrupted migration, on the lab', () => {
  const folder = freshFolder()
  let lab: FreshLab
  let swarmdeck: LabInstance | null = null
  const docker = async (...args: string[]): Promise<string> =>
    (await lab.exec('node1', 'docker', ...args)).trim()
  const volumeAndReplicas = (): Promise<string> =>
    docker(
      'service',
      'inspect',
      '--format',
      '{{(index .Spec.TaskTemplate.ContainerSpec.Mounts 0).Source}} {{.Spec.Mode.Replicated.Replicas}}',
      'app',
    )

  beforeAll(async () => {
    lab = await freshLab({ hosts: 1, managers: 1 })
  })
  afterAll(async () => {
    await swarmdeck?.close()
    await lab.down()
    removeFolder(folder)
  })

  it('restarts the stopped services at the next start', async () => {
    const mount = ['--mount', 'type=volume,source=data,target=/data', '--stop-grace-period', '100ms']
    await docker('service', 'create', '--name', 'app', '--replicas', '2', ...mount, image)
    const action = {
      kind: 'volume.migrate',
      volume: 'data',
      name: 'data-2',
      options: {},
      copy: true,
      image,
    } as const
    // The steps are: stop, copy, move, start.
    await killDuringStep(lab, folder, { ...action, stopFirst: true }, 1)
    expect(await volumeAndReplicas()).toBe('data 0')

    const next = await startLabInstance(lab, folder)
    swarmdeck = next
    const connection = await swarmdeck.connect('node1')
    await swarmdeck.preview(connection, { kind: 'service.restart', service: 'app' })
    await eventually(async () => expect(await volumeAndReplicas()).toBe('data 2'))
    // The audit entry is written after Docker responds, so it can lag behind the change.
    await eventually(async () => {
      const audit = await next.app.handlers.actions.audit({ limit: 5 }, next.context)
      expect(audit.map(({ what }) => what)).toContain('service.scale')
    })

    // Create the target volume here, in case Swarmdeck was killed before creating it.
    await docker('volume', 'create', 'data-2')
    // The retry fails because the first attempt left a partly copied target volume. The user must be able to
    // remove that volume, even though the copy container still exists.
    const retry = { ...action, stopFirst: true }
    await expect(swarmdeck.preview(connection, retry)).rejects.toMatchObject({ field: 'name' })
    const removePartial: ActionInput = {
      kind: 'volume.remove',
      volumes: [{ node: 'node1', name: 'data-2' }],
      force: true,
    }
    for (const input of [removePartial, retry]) {
      const ended = await swarmdeck.runToEnd(connection, input)
      expect(ended.state, formatOperation(ended)).toBe('converged')
    }
    expect(await volumeAndReplicas()).toBe('data-2 2')
  })
})
