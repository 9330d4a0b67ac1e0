// Migrates a stack's volume on a real swarm. The service has no placement constraint, so Swarmdeck must add
// a temporary one to keep the service on the node with its data.
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { hasLab, labScript, tryOn } from '#testing/lab/labMachines.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { dockerOn, labApp, formatOperation, type LabApp } from '#testing/lab/labApp.ts'
import { removeStack } from '#testing/lab/labStack.ts'
import {
  deployWithVolume,
  planSavedFile,
  runToSuccess,
  serviceVerbs,
} from '#testing/storage/volumeMigrationFixture.ts'

const image = 'registry.lab:5000/web:1.0'
const NODES = [1, 2, 3]
const migrate = {
  kind: 'volume.migrate',
  volume: 'mig_data',
  name: 'mig_new',
  options: {},
  copy: true,
  image,
} as const
const CHECKSUM = 'cd /data && find . -type f -exec md5sum {} + | sort && ls -ln deep'

function runningTask(): { readonly node: number; readonly id: string } {
  const [task, ...others] = NODES.flatMap((node) =>
    dockerOn(node, 'ps', '-q', '--filter', 'name=mig_app')
      .split('\n')
      .flatMap((id) => (id === '' ? [] : { node, id })),
  )
  if (task === undefined || others.length > 0) throw new Error('mig_app does not run exactly one task')
  return task
}

/** The running task's node, volume, file checksums and constraints. */
function observe() {
  const { node, id } = runningTask()
  return {
    node,
    volume: dockerOn(node, 'inspect', '-f', '{{range .Mounts}}{{.Name}}{{end}}', id),
    files: dockerOn(node, 'exec', id, 'sh', '-c', CHECKSUM),
    constraints: dockerOn(
      1,
      'service',
      'inspect',
      '-f',
      '{{.Spec.TaskTemplate.Placement.Constraints}}',
      'mig_app',
    ),
  }
}

describe.skipIf(!hasLab)('migrating a volume', () => {
  let lab: LabApp
  beforeAll(async () => {
    lab = await labApp()
  })
  afterEach(async () => {
    await removeStack('mig')
    await eventually(() => {
      for (const node of NODES) {
        tryOn(node, 'docker', 'volume', 'rm', '-f', 'mig_data', 'mig_new')
        expect(dockerOn(node, 'volume', 'ls', '-q', '--filter', 'name=mig_')).toBe('')
      }
    })
  })
  afterAll(() => lab.close())

  async function deployWithData(): Promise<ReturnType<typeof observe>> {
    await deployWithVolume(lab, 'mig', image)
    const { node, id } = runningTask()
    const fill =
      'cd /data && mkdir deep && head -c 2000000 /dev/urandom >deep/blob && chown 999:998 deep/blob && echo a >.hidden'
    dockerOn(node, 'exec', '-u', '0', id, 'sh', '-c', fill)
    return observe()
  }

  it('keeps the data, and updates the saved stack file to use the new volume', { tags: 'data' }, async () => {
    const before = await deployWithData()
    await runToSuccess(lab, { ...migrate, stopFirst: true, removeOld: true })
    expect(observe()).toEqual({ ...before, volume: 'mig_new' })
    expect(dockerOn(before.node, 'volume', 'ls', '-q', '--filter', 'name=mig_')).toBe('mig_new')

    const plan = await planSavedFile(lab, 'mig')
    expect(serviceVerbs(plan)).toEqual(['leave'])
    await runToSuccess(lab, { kind: 'stack.deploy', stack: 'mig', plan: plan.id })
    expect(observe()).toEqual({ ...before, volume: 'mig_new' })
  })

  it('starts the service again on its old data if the target fills up', { tags: 'data' }, async () => {
    const before = await deployWithData()
    const device = '/tmp/mig-small'
    labScript(
      'exec',
      `node${before.node}`,
      'sh',
      '-c',
      `mkdir -p ${device} && mount -t tmpfs -o size=64k tmpfs ${device}`,
    )
    onTestFinished(() => void tryOn(before.node, 'umount', '-l', device))
    const options = { type: 'none', o: 'bind', device }
    const failed = await lab.runToEnd({ ...migrate, options, stopFirst: true, removeOld: true })
    expect(failed.error?.code, formatOperation(failed)).toBe('host.commandFailed')
    expect(failed.steps.slice(0, 3).map(({ state }) => state)).toEqual(['done', 'done', 'failed'])
    expect(observe()).toEqual(before)
    expect(serviceVerbs(await planSavedFile(lab, 'mig'))).toEqual(['leave'])
  })

  it('keeps a service that is not stopped on the node with the copy', async () => {
    const before = await deployWithData()
    await runToSuccess(lab, migrate)
    expect(observe()).toEqual({ ...before, volume: 'mig_new' })
  })
})
