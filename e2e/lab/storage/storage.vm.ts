// Tests NFS volumes on a real kernel. It covers sharing a volume among nodes, migrating to a share and a
// failed mount.
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { share as shareSchema } from '#shared/model/data/networkShare.ts'
import { shareOptions } from '#shared/storage/shareOptions.ts'
import { formatOperation, type LabApp } from '#testing/lab/labApp.ts'
import { eventually } from '#testing/lab/eventually.ts'
import {
  addExport,
  dockerIn,
  hasVm,
  image,
  inVm,
  nfsServer,
  VM_TIMEOUT_MS,
  cleanVm,
  vmApp,
} from '#testing/lab/vmLab.ts'
import { filesAt } from '#testing/storage/filesAt.ts'
import { HELPER_IMAGE } from '#core/images/helperImage.ts'

const validShare = { kind: 'nfs', server: nfsServer, path: '/trusted', version: '4.2' } as const
const lines = (text: string): string[] => text.split('\n').filter(Boolean)

describe.skipIf(!hasVm)('storage, on the virtual machine', { timeout: 1_200_000 }, () => {
  let lab: LabApp
  beforeAll(async () => {
    await cleanVm()
    lab = await vmApp()
  }, 900_000)
  afterEach(() => cleanVm(), VM_TIMEOUT_MS)
  afterAll(() => lab.close())

  it('deploys a stack that shares one volume among the tasks on all nodes, and shows it as one', async () => {
    const { connectionId } = lab
    const {
      type = '',
      device = '',
      o = '',
    } = shareOptions(shareSchema.parse({ ...validShare, path: '/site' }))
    const text = JSON.stringify({
      version: '3.8',
      services: { writer: { image, volumes: ['site:/www'], deploy: { mode: 'global' } } },
      volumes: { site: { name: 'site', driver_opts: { type, device, o } } },
    })
    const source = { files: [{ path: 'stack.yml', text, encoding: 'utf8' as const }], compose: ['stack.yml'] }
    const plan = await lab.app.handlers.stacks.plan(
      {
        connectionId,
        stack: 'shared',
        prune: false,
        resolveImage: 'never',
        source: { ...source, env: {}, profiles: [] },
      },
      lab.context,
    )
    const deployed = await lab.runToEnd(
      { kind: 'stack.deploy', stack: 'shared', plan: plan.id },
      VM_TIMEOUT_MS,
    )
    expect(deployed.state, formatOperation(deployed)).toBe('converged')
    await eventually(() => {
      for (const node of [1, 2, 3]) expect(dockerIn(node, 'volume', 'ls', '-q')).toBe('site')
    }, VM_TIMEOUT_MS)
    const container = lines(dockerIn(2, 'ps', '-q'))[0] ?? ''
    dockerIn(2, 'exec', container, 'sh', '-c', 'echo from node2 >/www/note')
    expect(dockerIn(3, 'exec', lines(dockerIn(3, 'ps', '-q'))[0] ?? '', 'cat', '/www/note')).toBe(
      'from node2',
    )
    let last = null
    for await (const each of lab.app.handlers.volumes.read({ connectionId, sizes: false }, lab.context))
      last = each
    expect(last?.volumes.find(({ name }) => name === 'site')).toMatchObject({
      kind: 'nfs',
      differs: [],
      drifted: [],
    })
  })

  it('mounts squashed shares with nocopy, fills a trusted share, and refuses an unusable share', async () => {
    inVm('sh', '-ec', 'cd /srv/nfs; install -d -o33 -g33 -m770 own; mkdir -m755 closed')
    const flags = '--name=app --constraint=node.hostname==node2 --update-monitor=1s --stop-grace-period=1s'
    dockerIn(1, 'service', 'create', ...flags.split(' '), image)
    const mount = (name: string, target: string) => {
      const options = shareOptions(shareSchema.parse({ ...validShare, path: `/${name}` }))
      return lab.runToEnd({ kind: 'volume.mount', service: 'app', name, target, options }, VM_TIMEOUT_MS)
    }
    await expect(mount('closed', '/www')).rejects.toHaveProperty(
      'hint',
      expect.stringContaining('no_root_squash'),
    )
    for (const [name, target] of Object.entries({ anonymous: '/tmp', own: '/data', trusted: '/www' })) {
      const mounted = await mount(name, target)
      expect(mounted.state, formatOperation(mounted)).toBe('converged')
    }
    const format = '{{range .Spec.TaskTemplate.ContainerSpec.Mounts}}{{.VolumeOptions.NoCopy}} {{end}}'
    expect(dockerIn(1, 'service', 'inspect', '-f', format, 'app')).toBe('true true false')
    expect(inVm('ls', '/srv/nfs/trusted')).toContain('index.html')
  })

  it('changes private files on a root_squash share, before and after the node has its volume', async () => {
    const path = addExport('private', 'root_squash')
    inVm('sh', '-ec', `cd ${path}; mkdir -m 700 own; echo old >own/a; chown -R 12:34 own`)
    dockerIn(1, 'tag', image, HELPER_IMAGE)
    onTestFinished(() => void dockerIn(1, 'rmi', HELPER_IMAGE))
    const mount = `source=private,target=/www,volume-opt=type=nfs,volume-opt=device=:${path},"volume-opt=o=addr=${nfsServer},nfsvers=3,nolock"`
    dockerIn(1, 'service', 'create', '-d', '--replicas=0', '--mount', mount, image)
    const node = dockerIn(1, 'info', '-f', '{{.Swarm.NodeID}}')
    const volume = filesAt(lab, { kind: 'volume', volume: 'private', node })
    await volume.edit('/own/a', 'new\n')
    await volume.upload('/own', 'b', Buffer.from('b'))
    expect(String(await volume.download('/own/b'))).toBe('b')
    await eventually(() => expect(dockerIn(1, 'volume', 'ls', '-q')).toBe(''), VM_TIMEOUT_MS)
    expect(inVm('sh', '-ec', `cd ${path}/own; cat a; stat -c %u:%g a b`)).toBe('new\n12:34\n12:34')

    const options = ['type=nfs', `device=:${path}`, `o=addr=${nfsServer},nfsvers=3,nolock`]
    dockerIn(1, 'volume', 'create', ...options.map((option) => `--opt=${option}`), 'private')
    await volume.edit('/own/a', 'newer\n')
    await volume.createFolder('/own', 'folder')
    await volume.rename('/own/a', 'c')
    await volume.remove('/own/b')
    expect((await volume.list('/own')).toSorted()).toEqual(['c', 'folder'])
    expect(inVm('sh', '-ec', `cd ${path}/own; cat c; stat -c %u:%g c folder`)).toBe('newer\n12:34\n12:34')
    await eventually(() => expect(dockerIn(1, 'ps', '-aq')).toBe(''), VM_TIMEOUT_MS)
  })

  it('migrates a local volume with its data to the share', async () => {
    dockerIn(
      1,
      'service',
      'create',
      '--name',
      'app',
      '--mount',
      'type=volume,source=old,target=/data',
      '--constraint',
      'node.hostname==node2',
      '--update-monitor',
      '1s',
      image,
    )
    inVm('lab.sh', 'exec', 'node2', 'sh', '-c', 'echo precious >/var/lib/docker/volumes/old/_data/file')
    const action = {
      kind: 'volume.migrate',
      volume: 'old',
      name: 'team',
      options: shareOptions(shareSchema.parse(validShare)),
      copy: true,
      image,
      stopFirst: true,
      removeOld: true,
    } as const
    const ended = await lab.runToEnd(action, VM_TIMEOUT_MS)
    expect(ended.state, formatOperation(ended)).toBe('converged')
    expect(inVm('cat', '/srv/nfs/trusted/file')).toBe('precious')
    expect(lines(dockerIn(2, 'volume', 'ls', '-q'))).toEqual(['team'])
  })

  it('reports the cause of a failed mount on both the service and the volume', async () => {
    const mount =
      'type=volume,source=gone,target=/data,volume-opt=type=nfs,volume-opt=device=:/not/there,"volume-opt=o=addr=10.77.0.1,nfsvers=4.2"'
    dockerIn(
      1,
      'service',
      'create',
      '--detach',
      '--name',
      'lost',
      '--mount',
      mount,
      '--restart-delay',
      '2s',
      image,
    )
    const { connectionId } = lab
    await eventually(async () => {
      const service = await lab.app.handlers.services.get({ connectionId, service: 'lost' }, lab.context)
      expect(service.reason?.plain ?? '').toMatch(/gone.*\/not\/there/)
      let last = null
      for await (const each of lab.app.handlers.volumes.read({ connectionId, sizes: false }, lab.context))
        last = each
      const gone = last?.volumes.find(({ name }) => name === 'gone')
      expect(gone?.failures[0]?.plain).toMatch(/10\.77\.0\.1.*\/not\/there/)
    }, VM_TIMEOUT_MS)
  })
})
