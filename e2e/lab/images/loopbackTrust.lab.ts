// The lab's `insecure-registries` setting makes Engine 29.10 refuse plain HTTP on the loopback address.
// node1 and node2 have the containerd image store, and node3 has overlay2.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, onTestFinished, test } from 'vitest'
import { canStartLab, freshLab, type FreshLab } from '../freshLab.ts'
import { swarmRegistry } from '#shared/apps/swarmRegistry.ts'
import { AppError } from '#shared/errors.ts'
import { isVersionBelow } from '#shared/util/compareVersions.ts'
import { connectTestApp, type LabApp } from '#testing/lab/labApp.ts'
import { labRepository } from '#testing/lab/labRepository.ts'
import { createProjectFolder, labTerminal } from '#testing/stacks/projectFolder.ts'

const NODES = [1, 2, 3]
const files = {
  'compose.yaml': `services:
  web:
    build: .
    stop_grace_period: 0s
    deploy: { mode: global, endpoint_mode: dnsrr, update_config: { monitor: 1s, parallelism: 0 } }
`,
  Dockerfile: 'FROM registry.lab:5000/web:1.0\nCOPY page.txt /www/\n',
  'page.txt': 'one',
}

describe.skipIf(!canStartLab)('Engine 29.10 with its own insecure registries', { timeout: 600_000 }, () => {
  let lab: FreshLab
  let app: LabApp
  let isOlder = false
  const sh = async (node: number, script: string) =>
    (await lab.exec(`node${node}`, 'sh', '-ec', script)).trim()
  const readPages = () =>
    Promise.all(
      NODES.map((node) => sh(node, 'docker exec $(docker ps -ql -f status=running) cat /www/page.txt')),
    )
  const expectPages = (page: string) =>
    expect.poll(readPages, { timeout: 30_000 }).toEqual([page, page, page])
  const create = (name: string, nodes = NODES) => createProjectFolder(name, files, labTerminal(lab, nodes))
  async function succeed(running: Promise<{ code: number; out: string; err: string }>) {
    const { code, out, err } = await running
    expect(code, out + err).toBe(0)
    return out + err
  }
  async function setInsecure(node: number, entries: readonly string[]): Promise<void> {
    const list = JSON.stringify(['registry.lab:5000', ...entries])
    await sh(
      node,
      String.raw`sed -i 's|\[[^]]*]|${list}|' /etc/docker/daemon.json; kill -HUP $(pidof dockerd)`,
    )
    await expect
      .poll(() => sh(node, "docker info -f '{{len .RegistryConfig.InsecureRegistryCIDRs}}'"))
      .toBe(String(entries.length))
  }

  beforeAll(async () => {
    lab = await freshLab({ hosts: 2, more: { node3: 'sid-overlay2' }, managers: 1 })
    isOlder = isVersionBelow(await sh(1, "docker version -f '{{.Server.Version}}'"), '29.10')
    const toHostKey = (node: number) => ({
      host: lab.address(`node${node}`),
      port: 22,
      key: readFileSync(join(lab.folder, `node${node}/host_key.pub`), 'utf8')
        .split(' ', 2)
        .join(' '),
    })
    app = await connectTestApp(
      () => lab.ssh('node1'),
      () => NODES.map(toHostKey),
      false,
    )
  }, 600_000)
  beforeEach(({ skip }) => skip(isOlder, 'Set DOCKERD_PATH to Engine 29.10 or later'))
  afterEach(async () => {
    if (isOlder) return
    await sh(1, 'docker service ls -q | xargs -r docker service rm')
    for (const node of NODES) {
      await setInsecure(node, [])
      await expect.poll(() => sh(node, 'docker ps -q'), { timeout: 30_000 }).toBe('')
    }
  }, 120_000)
  afterAll(async () => {
    await app?.close()
    await lab?.down()
  })

  test('a project reaches both image stores from either, and rolls back', async () => {
    const project = create('notes')
    await succeed(project.run('up --build-on node1'))
    await expectPages('one')
    const tasks = await sh(1, 'docker service ps -q notes_web')
    expect(await succeed(project.run('up'))).not.toMatch(/Built|Copied/)
    expect(await sh(1, 'docker service ps -q notes_web')).toBe(tasks)

    // node1 accepts the tunnel, and node2 cannot connect to the build node.
    await setInsecure(1, ['127.0.0.0/8'])
    await sh(2, 'ln -s /bin/false /usr/local/bin/ssh-keygen')
    onTestFinished(async () => void (await sh(2, 'rm /usr/local/bin/ssh-keygen')))
    project.write({ 'page.txt': 'two' })
    await succeed(project.run('up --build-on node3'))
    await expectPages('two')
    await succeed(project.run('rollback --yes'))
    await expectPages('one')
  })

  test('an image from before the Engine update is copied, or else built again', async () => {
    for (const node of NODES) await setInsecure(node, ['127.0.0.0/8'])
    const project = create('older')
    const constrain = (rule: string) =>
      project.write({
        'compose.yaml': files['compose.yaml'].replace(
          'global,',
          `global, placement: { constraints: [${rule}] },`,
        ),
        '.dockerignore': 'compose.yaml',
      })
    constrain('node.hostname==node1')
    await succeed(project.run('up'))
    for (const node of NODES) await setInsecure(node, [])
    constrain('node.hostname!=node3')
    expect(await succeed(project.run('up'))).not.toContain('Built')
    expect(await sh(2, "docker ps --no-trunc --format '{{.Image}}'")).toContain('@sha256:')

    constrain('')
    const refused = await project.run('up')
    expect(refused.code).toBe(1)
    expect(refused.err).toMatch(/global service.*node3 \(its Engine needs a new build/)
    await succeed(project.run('up --rebuild'))
    await expectPages('one')
  })

  test('an app reaches every node, and its images are removed with it', async () => {
    const shop = labRepository('shop', () => app)
    onTestFinished(shop.remove)
    shop.write('first')
    await shop.deploy({ replicas: 3, buildOn: 'node3' })
    await expectPages('first')
    expect(await app.runToEnd({ kind: 'app.remove', app: 'shop' })).toMatchObject({ state: 'converged' })
    for (const node of NODES) expect(await sh(node, "docker images -q '127.0.0.1:*/shop'")).toBe('')
  })

  test('the swarm’s registry is refused until its fix has run', async () => {
    const action = { kind: 'app.registry', node: 'node2' } as const
    const error = await app.preview(action).catch((thrown: unknown) => thrown)
    expect(error).toMatchObject({ code: 'registry.unreachable', fixes: [{ node: 'node1, node2 and node3' }] })
    const [fix] = error instanceof AppError ? (error.toData().fixes ?? []) : []
    await sh(2, String.raw`sed -i 's|\[[^]]*]|[\n]|' /etc/docker/daemon.json`)
    const relay = 'busybox nc -ll -p 27271 -e busybox nc registry.lab 5000'
    const pull = `docker pull -q ${swarmRegistry}/web:2.0`
    for (const node of NODES) {
      await sh(node, `setsid -f ${relay} >/dev/null 2>&1`)
      await expect(sh(node, pull)).rejects.toThrow('HTTP response to HTTPS client')
      const daemon = await sh(node, 'pidof dockerd')
      await sh(node, fix?.kind === 'shell' ? fix.command : 'false')
      await expect.poll(() => sh(node, pull), { timeout: 30_000 }).toContain('web:2.0')
      expect(await sh(node, 'pidof dockerd')).toBe(daemon)
    }
    await app.preview(action)
  })
})
