// Tests the files of volumes and host paths on real Docker, without a running task.
import { randomBytes } from 'node:crypto'
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import type { FileLocation } from '#shared/model/containers/containerFile.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { dockerOn, formatOperation, labApp, type LabApp } from '#testing/lab/labApp.ts'
import { hasLab, labScript } from '#testing/lab/labMachines.ts'
import { filesAt } from '#testing/storage/filesAt.ts'
import { stub } from '#testing/stub.ts'
import * as fileHelpers from '#core/containers/fileHelpers.ts'
import * as helperImage from '#core/images/helperImage.ts'

const image = 'registry.lab:5000/web:1.0'
const sh = (script: string): string => labScript('exec', 'node1', 'sh', '-ec', script).trim()
const inVolume = (name: string, script: string) => sh(`cd /var/lib/docker/volumes/${name}/_data; ${script}`)
const helpersOf = (name: string): string => dockerOn(1, 'ps', '-aq', '--filter', `volume=${name}`)

describe.skipIf(!hasLab)('files without a task', () => {
  let lab: LabApp
  let node = ''
  let folder = ''
  const at = (location: FileLocation) => filesAt(lab, location)
  const bind = (target: string) => at({ kind: 'bind', service: 'stopped', target, node })
  function createVolume(volume: string, setup = ':', app = lab) {
    dockerOn(1, 'volume', 'create', volume)
    inVolume(volume, setup)
    return filesAt(app, { kind: 'volume', volume, node })
  }

  beforeAll(async () => {
    lab = await labApp([1])
    node = dockerOn(1, 'info', '-f', '{{.Swarm.NodeID}}')
    folder = sh('mktemp -d /srv/files-XXXXXX')
    sh(`docker pull -q ${image}; docker tag ${image} ${helperImage.HELPER_IMAGE}
      cd ${folder}; mkdir site; echo old | tee site/a conf; ln -s /etc link
      docker service create -qd --name stopped --replicas 0 \
        $(for name in site conf link; do echo --mount type=bind,src=$PWD/$name,dst=/$name,ro; done) \
        --mount src=share,dst=/share,volume-opt=type=nfs,volume-opt=device=:/none,volume-opt=o=addr=127.0.0.1 ${image}`)
  })
  afterAll(async () => {
    await lab.close()
    sh(`docker service rm stopped; rm -rf ${folder}`)
  })

  it(
    'changes a private volume, and browses it through one read-only container',
    { tags: 'data' },
    async () => {
      const volume = createVolume('own', 'printf "old\\r\\n" >a; chmod 700 . a; chown -R 12:34 .')
      expect(await volume.list('/')).toEqual(['a'])
      const reader = helpersOf('own')
      expect(dockerOn(1, 'inspect', '-f', '{{(index .Mounts 0).RW}}', reader)).toBe('false')
      await volume.edit('/a', 'new\n')
      expect(helpersOf('own')).toBe(reader)
      await volume.rename('/a', 'b')
      await volume.createFolder('/', 'sub')
      const bytes = randomBytes(5_000_001)
      await volume.upload('/sub', 'big', bytes)
      expect((await volume.download('/sub/big')).equals(bytes)).toBe(true)
      expect((await volume.download('/sub')).includes(bytes)).toBe(true)
      expect(inVolume('own', 'cat b; stat -c "%u:%g %a" b sub sub/big')).toBe(
        'new\r\n12:34 700\n12:34 755\n12:34 644',
      )
      await volume.remove('/sub')
      expect(inVolume('own', 'ls -A')).toBe('b')
    },
  )

  it('edits a host folder and a mounted file, but not a link to a system folder', async () => {
    await bind('/site').edit('/a', 'one\n')
    expect(await bind('/conf').list('/')).toEqual(['conf'])
    await bind('/conf').edit('/conf', '2')
    expect(sh(`cd ${folder}; cat site/a conf`)).toBe('one\n2')
    await expect(bind('/link').list('/')).rejects.toThrow('system files')
  })

  it('keeps a stack’s token out of the folder of another service', async () => {
    sh(`cd ${folder}; ln -s site relative; ln -s /all/site absolute; ln -s site/a file; ln -s . self; cp site/a before
      mkdir -p /var/log/blog
      docker service create -q --name blog_web --label com.docker.stack.namespace=blog --constraint node.id==${node} \
        --stop-grace-period 100ms --mount type=bind,src=$PWD/self,dst=/all --mount type=bind,src=/var/log/blog,dst=/logs,ro ${image}`)
    onTestFinished(() => void sh('docker service rm blog_web; rmdir /var/log/blog'))
    const caller = { ...lab.context.caller, access: { stacks: { names: new Set(['blog']) } } }
    const scoped = stub<LabApp>({ ...lab, context: { ...lab.context, caller } })
    const all = filesAt(scoped, { kind: 'bind', service: 'blog_web', target: '/all', node })
    const logs = filesAt(scoped, { kind: 'bind', service: 'blog_web', target: '/logs', node })
    const task = filesAt(scoped, { kind: 'task', task: sh('docker service ps -q --no-trunc blog_web') })
    expect(await logs.list('/')).toEqual([])
    for (const change of [
      () => logs.createFolder('/', 'a'),
      () => all.remove('/site'),
      () => all.remove('/relative/a'),
      () => all.edit('/file', 'new'),
      () => all.upload('/', 'file', Buffer.from('new')),
      () => task.upload('/all', 'absolute/a', Buffer.from('new')),
    ])
      await expect(change()).rejects.toMatchObject({ code: 'access.denied' })
    await expect(all.list('/absolute')).rejects.toThrow('uses a link')
    await all.upload('/', 'own/new/a', Buffer.from('new'))
    await task.remove('/all/own')
    await all.remove('/relative')
    sh(`cd ${folder}; cmp site/a before`)
  })

  it('keeps a mounted file and an ordinary file if the disk is full', async () => {
    const volume = createVolume(
      'full',
      'mkdir d; mount -t tmpfs -o size=16k none d; echo old | tee d/a d/b; touch b; mount --bind d/b b',
    )
    onTestFinished(() => void inVolume('full', 'umount b d'))
    for (const path of ['/d/a', '/b'])
      await expect(volume.edit(path, 'x'.repeat(99_000))).rejects.toThrow('No space left')
    expect(inVolume('full', 'cat d/a b; ls -A d')).toBe('old\nold\na\nb')
  })

  it('lists 100,000 entries', async () => {
    const volume = createVolume('many', 'mkdir d; cd d; seq 100000 | xargs touch')
    expect(await volume.list('/d')).toHaveLength(100_000)
  })

  it('does not keep a browsed volume from being removed', async () => {
    const volume = createVolume('unused')
    expect(await volume.list('/')).toEqual([])
    const ended = await lab.runToEnd({ kind: 'volume.remove', volumes: [{ name: 'unused', node }] })
    expect(ended.state, formatOperation(ended)).toBe('converged')
    await expect(volume.list('/')).rejects.toThrow('There is no volume named unused')
  })

  it('does not keep a stack from being removed with its browsed volume', async () => {
    const label = 'com.docker.stack.namespace=shop'
    sh(`docker service create -q --name shop_web --label ${label} --constraint node.id==${node} \
      --stop-grace-period 100ms --mount src=shop_data,dst=/data,volume-label=${label} ${image}`)
    expect(await at({ kind: 'volume', volume: 'shop_data', node }).list('/')).toEqual([])
    const reader = dockerOn(1, 'ps', '-qf', 'volume=shop_data', '-f', 'label=swarmdeck.files')
    expect(reader).not.toBe('')
    const volumes = [{ name: 'shop_data', node }]
    const ended = await lab.runToEnd({ kind: 'stack.remove', stack: 'shop', volumes })
    expect(ended.state, formatOperation(ended)).toBe('converged')
    expect(dockerOn(1, 'volume', 'ls', '-qf', 'name=shop_data')).toBe('')
  })

  it('does not create a volume that is removed while the helper starts', async () => {
    const find = vi.spyOn(helperImage, 'findOfficialHelperImage').mockImplementationOnce(async () => {
      dockerOn(1, 'volume', 'rm', 'gone')
      return image
    })
    onTestFinished(() => find.mockRestore())
    await expect(createVolume('gone').list('/')).rejects.toThrow('volume-was-removed')
    expect(dockerOn(1, 'volume', 'ls', '-q')).not.toContain('gone')
  })

  it('explains a share that cannot be mounted, and leaves no volume', async () => {
    const before = dockerOn(1, 'volume', 'ls', '-q')
    await expect(at({ kind: 'volume', volume: 'share', node }).list('/')).rejects.toMatchObject({
      code: 'volume.mountFailed',
    })
    await eventually(() => expect(dockerOn(1, 'volume', 'ls', '-q')).toBe(before))
  })

  it('loses its container after a crash, but not during a long upload', async () => {
    const { app, connectionId, context } = lab
    const { upload, uploadPiece, uploadCancel } = app.handlers.files
    createVolume('slow', 'echo old >a')
    const location = { kind: 'volume', volume: 'slow', node } as const
    const files = [{ name: 'a', bytes: 1e6 }]
    const id = (await upload({ connectionId, location, folder: '/', files, replace: true }, context)).id ?? ''
    const crashed = await labApp([1])
    await createVolume('left', ':', crashed).list('/')
    const remove = vi.spyOn(fileHelpers, 'removeFileHelper').mockResolvedValue()
    await crashed.close()
    remove.mockRestore()
    expect(helpersOf('left')).not.toBe('')
    await eventually(async () => {
      await uploadPiece({ id, base64: btoa('x') }, context)
      expect(helpersOf('left')).toBe('')
    }, 100_000)
    expect(helpersOf('slow')).not.toBe('')
    await uploadCancel({ id }, context)
    expect([helpersOf('slow'), inVolume('slow', 'cat a; ls -A')]).toEqual(['', 'old\na'])
  })
})
