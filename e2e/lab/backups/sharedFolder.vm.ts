// Tests a host folder that every node mounts from a real NFS server.
import { mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import type { ActionInput } from '#shared/actions/index.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { formatOperation } from '#testing/lab/labApp.ts'
import {
  cleanVm,
  dockerIn,
  hasVm,
  image,
  inVm,
  nfsServer,
  tryInVm,
  VM_TIMEOUT_MS,
  vmApp,
} from '#testing/lab/vmLab.ts'

const EXPORT = '/srv/nfs/host'
const FOLDER = '/mnt/nas/docs'
const NODES = [2, 3]
const destination = 'disk'
const onServer = (script: string): string => inVm('sh', '-ec', `cd ${EXPORT}; ${script}`)
const containerOf = (service: string, node: number): string => dockerIn(node, 'ps', '-qf', `name=${service}.`)

it.skipIf(!hasVm)(
  'backs up a host folder on NFS once, restores it for all nodes, and does not move it',
  async () => {
    const backups = mkdtempSync(join(tmpdir(), 'swarmdeck-shared-'))
    const lab = await vmApp()
    onTestFinished(async () => {
      await lab.close()
      rmSync(backups, { recursive: true })
      for (const node of NODES) tryInVm('lab.sh', 'exec', `node${node}`, 'umount', '-l', '/mnt/nas')
      await cleanVm()
    }, VM_TIMEOUT_MS)
    async function expectSuccess(action: ActionInput) {
      const operation = await lab.runToEnd(action, VM_TIMEOUT_MS)
      expect(operation.state, formatOperation(operation)).toBe('converged')
    }
    inVm('mkdir', '-p', `${EXPORT}/docs`)
    onServer('echo backup >docs/note; chown -R 33:33 docs')
    for (const node of NODES) {
      const mount = `mkdir -p /mnt/nas; mount -i -t nfs -o addr=${nfsServer},nfsvers=4 ${nfsServer}:/host /mnt/nas`
      inVm('lab.sh', 'exec', `node${node}`, 'sh', '-ec', mount)
      const flags = `--name docs${node} --label com.docker.stack.namespace=docs --stop-grace-period 1s --constraint node.hostname==node${node}`
      const mounts = `--mount type=bind,src=${FOLDER},dst=/docs --mount src=index${node},dst=/index`
      dockerIn(1, 'service', 'create', '-d', ...`${flags} ${mounts}`.split(' '), image)
    }
    const containers = (): string[] => NODES.map((node) => containerOf(`docs${node}`, node))
    await eventually(() => expect(containers()).not.toContain(''), VM_TIMEOUT_MS)
    const place = { kind: 'folder', path: backups } as const
    await lab.app.handlers.backups.saveDestination({ name: destination, place, isNew: true }, lab.context)

    await expectSuccess({
      kind: 'backup.create',
      sources: [],
      stack: 'docs',
      exclude: ['index2', 'index3'],
      destination,
    })
    const [copy = '', ...others] = readdirSync(backups, { recursive: true, encoding: 'utf8' }).filter(
      (path) => path.endsWith('.json'),
    )
    expect(others).toEqual([])

    onServer('echo later >docs/note; chmod 700 docs')
    const earlier = containers()
    await expectSuccess({
      kind: 'backup.restore',
      destination,
      copy,
      name: FOLDER,
      into: { kind: 'inPlace' },
    })
    expect(containers().filter((id) => earlier.includes(id))).toEqual([])
    expect(dockerIn(3, 'exec', '-u', '33', containerOf('docs3', 3), 'cat', '/docs/note')).toBe('backup')
    expect(onServer('stat -c %u docs/note; cat docs/.swarmdeck-before-*/note')).toBe('33\nlater')

    const listing = onServer('ls -Ai . docs')
    await expectSuccess({ kind: 'service.move', service: 'docs2', node: 'node3' })
    expect(dockerIn(3, 'exec', '-u', '33', containerOf('docs2', 3), 'cat', '/docs/note')).toBe('backup')
    expect(onServer('ls -Ai . docs')).toBe(listing)

    // Without a local volume, nothing keeps a service on its node.
    const flags = `--name reader --stop-grace-period 1s --constraint node.hostname==node2 --mount type=bind,src=${FOLDER},dst=/docs`
    dockerIn(1, 'service', 'create', '-d', ...flags.split(' '), image)
    await eventually(() => expect(containerOf('reader', 2)).not.toBe(''), VM_TIMEOUT_MS)
    const change = { field: 'constraints' as const, to: ['node.hostname==node3'] }
    await expectSuccess({ kind: 'service.edit', service: 'reader', changes: [change] })
    expect(containerOf('reader', 3)).not.toBe('')
  },
  6 * VM_TIMEOUT_MS,
)
