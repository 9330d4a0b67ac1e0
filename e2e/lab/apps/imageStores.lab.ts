// App images in a swarm with both image stores: containerd on node1 and node2, and overlay2 on node3.
import { readFileSync, rmSync, readdirSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { canStartLab, freshLab, type FreshLab } from '../freshLab.ts'
import type { ActionInput } from '#shared/actions/index.ts'
import { contract } from '#shared/contract/index.ts'
import { localClient } from '#shared/rpc/localClient.ts'
import { connectTestApp, formatOperation, type LabApp } from '#testing/lab/labApp.ts'
import { freshFolder, removeFolder } from '#testing/lab/isolatedLabApp.ts'
import { labRepository } from '#testing/lab/labRepository.ts'
import { chunksToStream } from '../../../src/main/features/backups/chunksToStream.ts'
import { encrypt } from '../../../src/main/features/backups/clusterDefinitions/definitionFiles.ts'
import { TUNNEL_PORT } from '#shared/apps/localImages.ts'

const BASE = 'registry.lab:5000/base:1'
const destination = 'vault'
const passphrase = 'open sesame'
/** overlay2 compresses this layer differently when it pushes, and node1 then does not download it again. */
const PUSH_BASE = `id=$(docker create registry.lab:5000/web:1.0)
docker export $id | gzip -1 | docker import -c 'CMD ["httpd","-f","-h","/www"]' - ${BASE}
docker rm $id; docker push -q ${BASE}`
const EXPORT_WITHOUT_LAYERS = `cd $(mktemp -d)
docker save $(tar -C /etc -c passwd | docker import -) | tar -x
rm $(grep -o 'blobs/sha256/[0-9a-f]*' manifest.json); tar -c * | base64 -w0`

describe.skipIf(!canStartLab)('a swarm with both image stores', () => {
  let hosts: FreshLab
  let lab: LabApp
  let folder: string
  const sh = async (node: string, script: string) => (await hosts.exec(node, 'sh', '-ec', script)).trim()
  const imageOf = (app: string) =>
    sh('node1', `docker service inspect -f '{{.Spec.TaskTemplate.ContainerSpec.Image}}' ${app}`)
  const client = () => localClient(contract, lab.app.handlers, lab.context.caller)
  async function succeed(action: ActionInput): Promise<string> {
    const operation = await lab.runToEnd(action, 280_000)
    expect(operation.state, formatOperation(operation)).toBe('converged')
    return formatOperation(operation)
  }
  beforeAll(async () => {
    folder = freshFolder()
    hosts = await freshLab({ hosts: 2, system: 'sid', more: { node3: 'sid-overlay2' }, managers: 1 })
    lab = await connectTestApp(
      () => hosts.ssh('node1'),
      () =>
        ['node1', 'node2', 'node3'].map((node) => ({
          host: hosts.address(node),
          port: 22,
          key: readFileSync(join(hosts.folder, node, 'host_key.pub'), 'utf8')
            .split(' ', 2)
            .join(' '),
        })),
      false,
      { dataDir: join(folder, 'data') },
    )
    const place = { kind: 'folder', path: folder } as const
    await client().backups.saveDestination({ name: destination, place, passphrase, isNew: true })
  })
  afterAll(async () => {
    await lab?.close()
    await hosts?.down()
    removeFolder(folder)
  })

  it('saves an image from a node that has its layers, and builds the commit if a saved image lacks them', async () => {
    const repository = labRepository('site', () => lab)
    onTestFinished(repository.remove)
    await sh('node1', PUSH_BASE)
    repository.commit('first', {
      Dockerfile: `FROM ${BASE}\nRUN touch /site\nEXPOSE 80\nSTOPSIGNAL SIGKILL\n`,
    })
    await sh('node2', `docker pull -q ${BASE}`)
    await repository.deploy({ buildOn: 'node3' })
    await succeed({ kind: 'backup.create', sources: [], destination, images: true })
    const [saved] = await client().backups.definitions({ connectionId: lab.connectionId })
    expect(saved).toMatchObject({ missingCount: 0, images: [expect.any(String)] })
    const path = saved?.path ?? ''
    const check = { kind: 'backup.testDefinition', destination, path, name: 'lab' } as const
    await succeed(check)

    // Earlier releases stored this export.
    const incomplete = await sh('node1', `docker save ${await imageOf('site')} | base64`)
    await writeFile(
      join(folder, saved?.images[0] ?? ''),
      encrypt(chunksToStream(Buffer.from(incomplete, 'base64')), passphrase, lab.context.signal),
    )
    expect((await lab.runToEnd(check)).error?.message).toContain('The image of site is damaged')
    await succeed({ kind: 'app.remove', app: 'site' })
    const log = await succeed({
      kind: 'cluster.rebuild',
      scope: { kind: 'cluster', destination, copy: path },
    })
    expect(log).toContain('will be built again')
    await succeed({ kind: 'app.remove', app: 'site' })
  })

  it('saves a local build that has taken the tag of an image in a registry', async () => {
    const edited = 'registry.lab:5000/edited:1'
    const create = `docker service create -q --no-resolve-image --stop-grace-period 1s --constraint node.hostname==node1`
    await sh(
      'node1',
      `docker tag ${BASE} ${edited}; docker push -q ${edited}
      ${create} --name edited ${edited}; ${create} --name pushed ${BASE}
      id=$(docker create ${BASE}); docker commit -c 'ENV EDITED=1' $id ${edited}; docker rm $id`,
    )
    onTestFinished(async () => void (await sh('node1', 'docker service rm edited pushed')))
    await succeed({ kind: 'backup.create', sources: [], destination, images: true })
    const [saved] = await client().backups.definitions({ connectionId: lab.connectionId })
    const id = await sh('node1', `docker image inspect -f '{{.Id}}' ${edited}`)
    expect(saved?.images).toEqual([expect.stringContaining(id.slice(7, 19))])
  })

  it('moves an app from the overlay2 node, with the image from a containerd node', async () => {
    const repository = labRepository('shop', () => lab)
    onTestFinished(repository.remove)
    repository.write('shop')
    await repository.deploy({ buildOn: 'node1', volumes: [{ name: 'shop_data', path: '/data' }] })
    await succeed({ kind: 'service.move', service: 'shop', node: 'node3', image: BASE })
    await sh('node2', `docker rmi ${await imageOf('shop')}`)
    const cache = join(folder, 'data', 'images')
    for (const name of readdirSync(cache)) if (name !== 'uploads') rmSync(join(cache, name))
    await succeed({ kind: 'service.move', service: 'shop', node: 'node2', image: BASE })
  })

  it('keeps a large image off the link, and relays it if the nodes cannot connect', async () => {
    const repository = labRepository('large', () => lab)
    onTestFinished(repository.remove)
    const megabytes = 40
    const Dockerfile = `FROM registry.lab:5000/web:1.0
RUN dd if=/dev/urandom of=/large bs=1M count=${megabytes}\nCOPY page /www/\nEXPOSE 80\nSTOPSIGNAL SIGKILL\n`
    const nodes = ['node1', 'node2', 'node3']
    const countRules = `for port in sport dport; do iptables -I INPUT -i lo -p tcp --$port ${TUNNEL_PORT}; done`
    for (const node of nodes) await sh(node, countRules)
    /** Returns the share of the image that crossed the node's tunnel to Swarmdeck since the last call. */
    const readTunnelShare = async (node: string): Promise<number> =>
      Number(
        await sh(node, `iptables -nvxL INPUT -Z | awk '/pt:${TUNNEL_PORT}/ { sum += $2 } END { print sum }'`),
      ) /
      (megabytes * 2 ** 20)
    async function expectLittleInTunnel(log: string, checked = nodes): Promise<void> {
      for (const node of checked) expect(await readTunnelShare(node), `${node}\n${log}`).toBeLessThan(0.005)
    }
    async function deploy(files: Record<string, string>, buildOn = 'node1'): Promise<string> {
      repository.commit('next', files)
      const { log } = await repository.deploy({ buildOn, replicas: 1 })
      const image = await imageOf('large')
      for (const node of nodes) await sh(node, `docker run --rm --pull=never ${image} ls /large`)
      return log.map(({ text }) => text).join('\n')
    }
    const listUnnamed = () => sh('node2', `docker images -aq -f dangling=true`)
    const unnamedBefore = await listUnnamed()
    const first = await deploy({ Dockerfile, page: 'first' })
    expect(first).toContain('directly from node1 to node2')
    await expectLittleInTunnel(first)
    const second = await deploy({ page: 'second' })
    expect(second).toContain('small change to node2')
    await expectLittleInTunnel(second)
    await expectLittleInTunnel(await deploy({ page: 'third' }, 'node3'), ['node1', 'node2'])
    expect(await listUnnamed()).toBe(unnamedBefore)

    // Swarmdeck caches whether the program exists, so break it instead of removing it.
    await sh('node2', 'ln -s /bin/false /usr/local/bin/ssh-keygen')
    onTestFinished(async () => void (await sh('node2', 'rm /usr/local/bin/ssh-keygen')))
    const relayed = await deploy({ Dockerfile: Dockerfile.replace('bs=1M', 'bs=100k') })
    expect(relayed).toContain('to node2 through Swarmdeck, because node2 could not log in')
    expect(await readTunnelShare('node2')).toBeGreaterThan(0.09)
  })

  it('backs up a volume on a node whose smallest image has no layers', async () => {
    const archive = await sh('node2', EXPORT_WITHOUT_LAYERS)
    await sh(
      'node1',
      `echo ${archive} | base64 -d | docker load
      docker service create -q --name files --constraint node.hostname==node1 --mount source=files,target=/www registry.lab:5000/web:1.0`,
    )
    await succeed({ kind: 'backup.create', sources: [], destination })
  })
})
