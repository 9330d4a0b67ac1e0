// Adds a volume to a running service and removes it again, verified with the Docker CLI.
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { hasLab, tryOn } from '#testing/lab/labMachines.ts'
import { dockerOn, labApp, formatOperation, type LabApp } from '#testing/lab/labApp.ts'

const mounts = (): string =>
  dockerOn(
    1,
    'service',
    'inspect',
    '-f',
    '{{range .Spec.TaskTemplate.ContainerSpec.Mounts}}{{.Source}}:{{.Target}} {{end}}',
    'app',
  )

describe.skipIf(!hasLab)('mounts of a service, on the lab', () => {
  let lab: LabApp
  beforeAll(async () => {
    lab = await labApp()
    const flags = ['--constraint', 'node.hostname==node2', '--update-monitor=1s', '--stop-grace-period=1s']
    dockerOn(1, 'service', 'create', '--name', 'app', ...flags, 'registry.lab:5000/web:1.0')
  })
  afterAll(async () => {
    tryOn(1, 'docker', 'service', 'rm', 'app')
    await lab.close()
  })

  it('can be added and removed without deleting the volume', async () => {
    const mount = { kind: 'volume.mount', service: 'app', name: 'kept', target: '/data' } as const
    const preview = await lab.preview(mount)
    expect(preview.consequences.map(({ text }) => text)).toContain(
      'Each node has a separate volume, so a task will see only the data on its own node.',
    )
    const mounted = await lab.runToEnd(mount)
    expect(mounted.state, formatOperation(mounted)).toBe('converged')
    expect(mounts()).toBe('kept:/data')
    const [container = ''] = dockerOn(2, 'ps', '-q', '-f', 'name=app').split('\n')
    dockerOn(2, 'exec', container, 'sh', '-c', 'echo precious >/data/file')

    await expect(lab.run(mount)).rejects.toMatchObject({ code: 'input.invalid', field: 'target' })
    if (mounted.undo === null) throw new Error('The operation has no undo action.')
    const undone = await lab.runToEnd(mounted.undo)
    expect(undone.state, formatOperation(undone)).toBe('converged')
    expect(mounts()).toBe('')
    expect(dockerOn(2, 'volume', 'ls', '-q')).toContain('kept')
  })
})
