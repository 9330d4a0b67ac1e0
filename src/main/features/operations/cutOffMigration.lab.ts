// Swarmdeck is killed while it copies a volume whose services it stopped. The next start restarts them.
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { canStartLab, freshLab, type FreshLab } from '../../../../e2e/lab/freshLab.ts'
import type { ActionInput } from '../../../shared/actions/index.ts'
import { told } from '../../../testing/lab/labApp.ts'
import { freshFolder, openLabProgram, removeFolder, type LabProgram } from '../../../testing/lab/raftApp.ts'
import { eventually } from '../../../testing/lab/eventually.ts'
import { killAmid } from '../../../testing/lab/killAmid.ts'

const image = 'registry.lab:5000/web:1.0'

describe.skipIf(!canStartLab)('an interrupted migration, on the lab', () => {
  const folder = freshFolder()
  let lab: FreshLab
  let program: LabProgram | null = null
  const docker = async (...words: string[]): Promise<string> =>
    (await lab.exec('node1', 'docker', ...words)).trim()
  const asked = (): Promise<string> =>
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
    await program?.close()
    await lab.down()
    removeFolder(folder)
  })

  it('restarts the stopped services at the next start', async () => {
    const mount = ['--mount', 'type=volume,source=data,target=/data', '--stop-grace-period', '100ms']
    await docker('service', 'create', '--name', 'app', '--replicas', '2', ...mount, image)
    const wish = {
      kind: 'volume.migrate',
      volume: 'data',
      name: 'data-2',
      options: {},
      copy: true,
      image,
    } as const
    // The steps are: stop, copy, move, start.
    await killAmid(lab, folder, { ...wish, stopFirst: true }, 1)
    expect(await asked()).toBe('data 0')

    const next = await openLabProgram(lab, folder)
    program = next
    const connection = await program.connect('node1')
    await program.preview(connection, { kind: 'service.restart', service: 'app' })
    await eventually(async () => expect(await asked()).toBe('data 2'))
    // The audit entry is written after Docker responds, so it can lag behind the change.
    await eventually(async () => {
      const audit = await next.app.handlers.actions.audit({ limit: 5 }, next.context)
      expect(audit.map(({ what }) => what)).toContain('service.scale')
    })

    // Create the volume in case Swarmdeck was killed before it could.
    await docker('volume', 'create', 'data-2')
    // The partial copy blocks the name. It can be removed even though its container was also left behind.
    const again = { ...wish, stopFirst: true }
    await expect(program.preview(connection, again)).rejects.toMatchObject({ field: 'name' })
    const half: ActionInput = {
      kind: 'volume.remove',
      volumes: [{ node: 'node1', name: 'data-2' }],
      force: true,
    }
    for (const input of [half, again]) {
      const ended = await program.ended(connection, input)
      expect(ended.state, told(ended)).toBe('converged')
    }
    expect(await asked()).toBe('data-2 2')
  })
})
