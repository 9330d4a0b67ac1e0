// Uses real NFS exports that only some nodes may mount, or that squash root.
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import type { ActionInput } from '#shared/actions/index.ts'
import { share } from '#shared/model/data/networkShare.ts'
import { shareOptions } from '#shared/storage/shareOptions.ts'
import { openDestination } from '#testing/backups/labDestination.ts'
import { eventually } from '#testing/lab/eventually.ts'
import type { LabApp } from '#testing/lab/labApp.ts'
import {
  addExport,
  cleanVm,
  dockerIn,
  hasVm,
  image,
  inVm,
  nfsServer,
  nodeAddress,
  onNode,
  VM_TIMEOUT_MS,
  vmApp,
  writeVmSshConfig,
} from '#testing/lab/vmLab.ts'
import { createProjectFolder } from '#testing/stacks/projectFolder.ts'
import { filesAt } from '#testing/storage/filesAt.ts'
import { clientOf, runToSuccess, toSource } from '#testing/storage/volumeMigrationFixture.ts'
import { HELPER_IMAGE } from '#core/images/helperImage.ts'

const optionsOf = (path: string) =>
  shareOptions(share.parse({ kind: 'nfs', server: nfsServer, path, version: '3' }))
const inspect = (service: string, field: string) =>
  dockerIn(1, 'service', 'inspect', '-f', `{{json ${field}}}`, service)

const readNodeId = () => dockerIn(1, 'info', '-f', '{{.Swarm.NodeID}}')

function createService(name: string, flags: string): void {
  const common = `--name ${name} --stop-grace-period 1s --update-monitor 1s`
  dockerIn(1, 'service', 'create', '-q', ...`${common} ${flags}`.split(' '), image)
}

function exportToNode1(name: string): string {
  const path = addExport(name, 'no_root_squash')
  inVm('exportfs', '-u', `*:${path}`)
  inVm(
    'exportfs',
    '-o',
    `rw,no_subtree_check,no_root_squash,fsid=${name.length + 50}`,
    `${nodeAddress(1)}:${path}`,
  )
  return path
}

describe.skipIf(!hasVm)('a restricted NFS export', { timeout: 3 * VM_TIMEOUT_MS }, () => {
  let lab: LabApp
  const succeed = (action: ActionInput) => runToSuccess(lab, action, VM_TIMEOUT_MS)
  beforeAll(async () => {
    lab = await vmApp()
    for (const node of [1, 2, 3])
      onNode(node, `docker pull -q ${image} && docker tag ${image} ${HELPER_IMAGE}`)
  }, 900_000)
  afterAll(async () => {
    await lab.close()
    await cleanVm()
    for (const node of [1, 2, 3]) dockerIn(node, 'rmi', HELPER_IMAGE)
  }, VM_TIMEOUT_MS)

  it('keeps the pin after a migration if another node cannot mount it', async () => {
    createService('wiki', '--constraint node.hostname==node1 --mount src=wikidata,dst=/data')
    const options = optionsOf(exportToNode1('wiki'))
    const migration = { kind: 'volume.migrate', volume: 'wikidata', name: 'wikidata-2', options } as const
    const { detail } = await succeed({ ...migration, copy: true, stopFirst: true, image, unpin: ['wiki'] })
    expect(detail).toContain('Kept the pin of wiki. wikidata-2 does not work on node2 and node3.')
    expect(inspect('wiki', '.Spec.TaskTemplate.Placement.Constraints')).toContain('node1')

    const unpinned = await succeed({ kind: 'service.unpin', pins: [{ service: 'wiki', node: readNodeId() }] })
    expect(JSON.stringify(unpinned)).toContain('does not work on node2 and node3')
  })

  it('is not mounted or deployed if a node with a task cannot mount it', async () => {
    const text = (volumes: string) => `services:
  web:
    image: ${image}
    stop_grace_period: 1s
    volumes: [${volumes}]
    deploy: { mode: global, update_config: { monitor: 1s } }
volumes: { media: { driver_opts: ${JSON.stringify(options)} } }`
    async function deploy(volumes: string) {
      const source = toSource(text(volumes))
      const request = { connectionId: lab.connectionId, stack: 'site', prune: false, source }
      const plan = await clientOf(lab).stacks.plan({ ...request, resolveImage: 'never' })
      return succeed({ kind: 'stack.deploy', stack: 'site', plan: plan.id })
    }
    const options = optionsOf(exportToNode1('media'))
    await deploy('')
    const version = inspect('site_web', '.Version.Index')
    const refusal = /On node[23]: .* cannot be mounted/
    const mount = {
      kind: 'volume.mount',
      service: 'site_web',
      name: 'media',
      target: '/media',
      options,
    } as const
    await expect(lab.run(mount)).rejects.toThrow(refusal)
    await expect(deploy('media:/media')).rejects.toThrow(refusal)
    expect(inspect('site_web', '.Version.Index')).toBe(version)

    inVm('exportfs', '-o', 'rw,no_subtree_check,no_root_squash,fsid=55', '*:/srv/extra/media')
    expect(JSON.stringify(await deploy('media:/media'))).not.toMatch(/does not work|could not be tested/)
  })

  it('is deployed by a pipeline that knows only the manager’s host key', async () => {
    const homeDir = mkdtempSync(join(tmpdir(), 'swarmdeck-home-'))
    onTestFinished(() => rmSync(homeDir, { recursive: true, force: true }))
    const ssh = join(homeDir, '.ssh')
    mkdirSync(ssh)
    writeVmSshConfig(ssh)
    const knownHosts = readFileSync(join(ssh, 'known_hosts'), 'utf8').split('\n')
    const isWorker = (line: string) => [2, 3].some((node) => line.startsWith(nodeAddress(node)))
    writeFileSync(join(ssh, 'known_hosts'), knownHosts.filter((line) => !isWorker(line)).join('\n'))
    const files = {
      'stack.yml': `services:
  web: { image: ${image}, stop_grace_period: 1s, volumes: ['files:/files'] }
volumes: { files: { driver_opts: ${JSON.stringify(optionsOf(addExport('open', 'no_root_squash')))} } }`,
    }
    const env = { DOCKER_HOST: `ssh://root@${nodeAddress(1)}` }
    const { code, out, err } = await createProjectFolder('ci', files, { homeDir, env }).run(
      'deploy -c stack.yml ci',
    )
    expect(code, out + err).toBe(0)
    expect(out + err).toContain('ci_files could not be tested on node2 and node3')
  })

  it('gives an upload an owner that the service and a restore can use', async () => {
    const folder = `${addExport('squashed', 'root_squash')}/sq`
    const onServer = (script: string) => inVm('sh', '-ec', `cd ${folder}; ${script}`)
    const inTask = (script: string) =>
      onNode(1, `docker exec $(docker ps -qf name=app.) sh -ec 'cd /data; ${script}'`)
    createService(
      'app',
      '--user 1000:1000 --constraint node.hostname==node1 --sysctl net.ipv4.ip_unprivileged_port_start=0',
    )
    const options = optionsOf(folder)
    await succeed({
      kind: 'volume.mount',
      service: 'app',
      name: 'sq',
      target: '/data',
      options,
      createFolder: true,
    })
    expect(onServer('stat -c %u:%a .')).toBe('65534:777')

    const files = filesAt(lab, {
      kind: 'volume',
      volume: 'sq',
      node: readNodeId(),
    })
    await files.upload('/', 'first.txt', Buffer.from('1'))
    inTask('echo own >own.txt')
    await files.upload('/', 'second.txt', Buffer.from('2'))
    await files.createFolder('/', 'img')
    expect(onServer('stat -c %u:%g * | uniq')).toBe('1000:1000')
    inTask('echo a >>first.txt; echo b >>second.txt; touch img/c')

    const storage = await openDestination('disk')
    onTestFinished(() => storage.close())
    await storage.addTo(lab)
    const sources = [{ kind: 'volume', volume: 'sq', node: 'node1' } as const]
    const backUp = async () => (await succeed({ kind: 'backup.create', sources, destination: 'disk' })).detail
    expect(await backUp()).not.toContain('owners')
    const copy = (await storage.listBackups('sq')).at(-1)?.path ?? ''
    inTask('rm first.txt')
    await succeed({
      kind: 'backup.restore',
      destination: 'disk',
      copy,
      name: 'sq',
      into: { kind: 'inPlace' },
    })
    await eventually(() => expect(inTask('cat first.txt')).toBe('1a'), VM_TIMEOUT_MS)

    onServer('touch stray; chown 33:33 stray')
    expect(await backUp()).toMatch(/can be restored only into another volume.*several owners/)
    const fsid = /^\/srv\/extra\/squashed\s.*fsid=(\d+)/m.exec(inVm('cat', '/var/lib/nfs/etab'))?.[1]
    inVm('exportfs', '-o', `rw,no_subtree_check,no_root_squash,fsid=${fsid}`, '*:/srv/extra/squashed')
    expect(await backUp()).not.toContain('owners')
  })
})
