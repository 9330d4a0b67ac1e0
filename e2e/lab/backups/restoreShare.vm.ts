// Tests an in-place restore of a share on a real NFS server. Two services mount the share under different
// volume names.
import { mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { eventually } from '#testing/lab/eventually.ts'
import { formatOperation } from '#testing/lab/labApp.ts'
import { dockerIn, hasVm, image, inVm, nfsServer, VM_TIMEOUT_MS, tryInVm, vmApp } from '#testing/lab/vmLab.ts'

const FOLDER = '/srv/nfs/restore'
const services = { 'restore-a': 2, 'restore-b': 3 }
const onServer = (script: string): string => inVm('sh', '-ec', `cd ${FOLDER}; ${script}`)
const containers = (): string[] =>
  Object.entries(services).map(([name, node]) => dockerIn(node, 'ps', '-q', '--filter', `name=${name}.`))

it.skipIf(!hasVm)(
  'restores a share in place with its services stopped on every node',
  async () => {
    const backups = mkdtempSync(join(tmpdir(), 'swarmdeck-restore-'))
    const lab = await vmApp()
    onTestFinished(async () => {
      await lab.close()
      rmSync(backups, { recursive: true })
      for (const [name, node] of Object.entries(services)) {
        tryInVm('lab.sh', 'exec', 'node1', 'docker', 'service', 'rm', name)
        await eventually(() => void dockerIn(node, 'volume', 'rm', '--force', name), VM_TIMEOUT_MS)
      }
      inVm('rm', '-rf', FOLDER)
    }, VM_TIMEOUT_MS)
    inVm('mkdir', '-p', `${FOLDER}/photos`)
    onServer('echo backup >photos/note; chown -R 33:33 photos')
    for (const [name, node] of Object.entries(services)) {
      const options = `volume-opt=type=nfs,volume-opt=device=:/restore,"volume-opt=o=addr=${nfsServer},nfsvers=4"`
      const mount = `source=${name},target=/data,volume-nocopy,${options}`
      const flags = [
        '--name',
        name,
        '--stop-grace-period',
        '1s',
        '--constraint',
        `node.hostname==node${node}`,
      ]
      dockerIn(1, 'service', 'create', '-d', ...flags, '--mount', mount, image)
    }
    await eventually(() => expect(containers()).not.toContain(''), VM_TIMEOUT_MS)
    const place = { kind: 'folder', path: backups } as const
    await lab.app.handlers.backups.saveDestination({ name: 'disk', place, isNew: true }, lab.context)
    const source = { kind: 'volume', volume: 'restore-a', node: 'node2' } as const
    const backup = await lab.runToEnd(
      { kind: 'backup.create', sources: [source], destination: 'disk' },
      VM_TIMEOUT_MS,
    )
    expect(backup.state, formatOperation(backup)).toBe('converged')
    onServer('echo later >photos/note; echo later >extra; chown 33:100 .; chmod 2770 .')
    const earlier = containers()

    const copy =
      readdirSync(backups, { recursive: true, encoding: 'utf8' }).find((path) => path.endsWith('.json')) ?? ''
    const restore = { kind: 'backup.restore', destination: 'disk', copy, name: 'restore-a' } as const
    const restored = await lab.runToEnd({ ...restore, into: { kind: 'inPlace' } }, VM_TIMEOUT_MS)
    expect(restored.state, formatOperation(restored)).toBe('converged')

    const current = containers()
    expect(current.filter((id) => earlier.includes(id))).toEqual([])
    expect(dockerIn(3, 'exec', '-u', '33', current[1] ?? '', 'cat', '/data/photos/note')).toBe('backup')
    expect(onServer('stat -c %u:%g:%a .; stat -c %u photos/note')).toBe('33:100:2770\n33')
    expect(onServer('ls -A').split('\n').sort()).toEqual([
      expect.stringMatching(/^\.swarmdeck-before-/),
      'photos',
    ])
    expect(onServer('cat .swarmdeck-before-*/photos/note .swarmdeck-before-*/extra')).toBe('later\nlater')
  },
  3 * VM_TIMEOUT_MS,
)

it.skipIf(!hasVm)(
  'loads a share during a stack restore only if the share is empty',
  async () => {
    const [stack, name, destination] = ['refill', 'refill_web', 'disk']
    const path = mkdtempSync(join(tmpdir(), 'swarmdeck-refill-'))
    const lab = await vmApp()
    const removeService = async (): Promise<void> => {
      tryInVm('lab.sh', 'exec', 'node1', 'docker', 'service', 'rm', name)
      await eventually(() => void dockerIn(2, 'volume', 'rm', '--force', name), VM_TIMEOUT_MS)
    }
    onTestFinished(async () => {
      await lab.close()
      rmSync(path, { recursive: true })
      await removeService()
      inVm('rm', '-rf', '/srv/nfs/refill')
    }, VM_TIMEOUT_MS)
    const onShare = (script: string): string => inVm('sh', '-ec', `cd /srv/nfs/refill; ${script}`)
    inVm('mkdir', '-p', '/srv/nfs/refill')
    onShare('echo backup >note; chown -R 33:33 .')
    const mount = `source=${name},target=/data,volume-nocopy,volume-opt=type=nfs,volume-opt=device=:/refill,"volume-opt=o=addr=${nfsServer},nfsvers=4"`
    const flags = `--name ${name} --label com.docker.stack.namespace=${stack} --stop-grace-period 1s --constraint node.hostname==node2`
    dockerIn(1, 'service', 'create', '-d', ...flags.split(' '), '--mount', mount, image)
    await eventually(() => expect(dockerIn(2, 'ps', '-qf', `name=${name}.`)).not.toBe(''), VM_TIMEOUT_MS)
    const { backups } = lab.app.handlers
    await backups.saveDestination(
      {
        name: destination,
        place: { kind: 'folder', path },
        passphrase: 'correct horse battery',
        isNew: true,
      },
      lab.context,
    )
    const backup = await lab.runToEnd(
      { kind: 'backup.create', sources: [], stack, destination },
      VM_TIMEOUT_MS,
    )
    expect(backup.state, formatOperation(backup)).toBe('converged')
    const [definition] = await backups.definitions({ connectionId: lab.connectionId }, lab.context)
    const scope = { kind: 'stack', stack, destination, copy: definition?.path ?? '' } as const

    for (const [change, note] of [
      ['echo later >note', 'later'],
      ['rm note; chmod 700 .', 'backup'],
    ] as const) {
      await removeService()
      onShare(change)
      const restored = await lab.runToEnd({ kind: 'cluster.rebuild', scope }, VM_TIMEOUT_MS)
      expect(restored.state, formatOperation(restored)).toBe('converged')
      expect(onShare('ls -A; cat note')).toBe(`note\n${note}`)
    }
  },
  5 * VM_TIMEOUT_MS,
)
