// Tests the built-in registry on the lab swarm. The registry's two images are built from the Debian packages
// docker-registry and nginx.
import { existsSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { REGISTRY_PORT, registryStack, storeService, swarmRegistry } from '#shared/apps/swarmRegistry.ts'
import {
  addressOfNode,
  hasLab,
  lab as labFolder,
  labInput,
  labScript,
  tryOn,
} from '#testing/lab/labMachines.ts'
import { dockerOn, labApp, formatOperation, type LabApp } from '#testing/lab/labApp.ts'
import { labRepository } from '#testing/lab/labRepository.ts'
import { packProgram } from '#testing/lab/substituteImages.ts'
import {
  passwordFile,
  relayImage,
  storeFolder,
  storeImage,
} from '../../../src/main/features/apps/registry/registryStackFiles.ts'

/** Builds the images locally, because the lab cannot pull from Docker Hub. */
function installImages(node: number): void {
  const make = (program: string, name: string, image: string, command: string) => {
    const tar = packProgram(program, name)
    labInput(tar, 'exec', `node${node}`, 'docker', 'import', '-c', `CMD ${command}`, '-', image)
  }
  make('docker-registry', 'registry', storeImage, '["/etc/distribution/config.yml"]')
  make('nginx', 'nginx', relayImage, '["nginx"]')
}

/** Removes the extra node that this file adds, because other tests expect exactly three nodes. */
function removeNode4(): void {
  const folder = join(labFolder, 'node4')
  if (!existsSync(folder)) return
  labScript('kill', 'node4')
  rmSync(folder, { recursive: true })
  tryOn(1, 'docker', 'node', 'rm', '-f', 'node4')
}

const waitFor = (check: () => void) => vi.waitFor(check, { timeout: 180_000, interval: 1000 })
const containerOf = (node: number, service: string): string =>
  dockerOn(node, 'ps', '-ql', '-f', 'status=running', '-f', `label=com.docker.swarm.service.name=${service}`)
const inStore = (script: string): string =>
  dockerOn(2, 'exec', containerOf(2, storeService), 'sh', '-c', script)
const storedMiB = (): number => Math.round(parseInt(inStore(`du -sk ${storeFolder}`), 10) / 1024)
const versions = (): number =>
  Number(inStore(`find ${storeFolder} -path '*/_manifests/revisions/*' -name link | wc -l`))
const imageOfShop = (): string =>
  dockerOn(1, 'service', 'inspect', '-f', '{{.Spec.TaskTemplate.ContainerSpec.Image}}', 'shop')

describe.skipIf(!hasLab)('the built-in registry, on the lab', { timeout: 900_000 }, () => {
  let lab: LabApp
  const shop = labRepository('shop', () => lab)
  /** Each version has 4 MiB of unique data. */
  const deploy = (page: string) => {
    const uniqueLayer = `RUN echo ${page} >/www/page.txt && head -c 4194304 /dev/urandom >/www/big`
    shop.commit(page, {
      Dockerfile: `FROM registry.lab:5000/web:1.0\n${uniqueLayer}\nEXPOSE 80\nSTOPSIGNAL SIGKILL\n`,
    })
    return shop.deploy({ replicas: 1 })
  }
  beforeAll(async () => {
    tryOn(1, 'docker', 'service', 'rm', 'shop')
    for (const node of [1, 2, 3]) installImages(node)
    lab = await labApp()
  })
  afterAll(async () => {
    await lab?.close()
    shop.remove()
    removeNode4()
    tryOn(1, 'docker', 'service', 'rm', 'shop')
    tryOn(1, 'docker', 'stack', 'rm', registryStack)
  })

  it('starts with one action, and accepts only authenticated requests from the node itself', async () => {
    await deploy('copied')
    const action = { kind: 'app.registry', node: 'node2' } as const
    const preview = JSON.stringify(await lab.preview(action))
    expect(preview).toContain('1 app')
    expect(preview).toMatch(new RegExp(`IPv6.*${REGISTRY_PORT}`))
    const done = await lab.runToEnd(action, 400_000)
    expect(done.state, formatOperation(done)).toBe('converged')
    expect(done.undo).toMatchObject({ kind: 'stack.remove', stack: registryStack })
    const command = `busybox wget -O - http://${swarmRegistry}/v2/ 2>&1 || true`
    await waitFor(() => expect(labScript('exec', 'node3', 'sh', '-c', command)).toContain('401'))
    expect(await fetch(`http://${addressOfNode(3)}:${REGISTRY_PORT}/v2/`)).toMatchObject({ status: 403 })
    expect(lab.hasRecorded(inStore(`cat ${passwordFile}`))).toBe(false)
    await expect(lab.preview(action)).rejects.toMatchObject({ code: 'engine.conflict' })
  })

  it('accepts a push from another Swarmdeck, and serves a new node while Swarmdeck is closed', async () => {
    await lab.close()
    lab = await labApp()
    await deploy('pushed')
    expect(imageOfShop()).toMatch(`${swarmRegistry}/shop:`)
    await lab.close()

    labScript('add', 'node4')
    // Docker enables docker-proxy by default, but the test swarm disables it. Enable it on this node so that
    // the test covers both configurations.
    const enableProxy = `sed -i 's/"userland-proxy": false, //' /etc/docker/daemon.json; service docker restart
      until docker info; do sleep 1; done`
    labInput(enableProxy, 'exec', 'node4', 'timeout', '120', 'sh')
    installImages(4)
    const token = dockerOn(1, 'swarm', 'join-token', '-q', 'worker')
    dockerOn(4, 'swarm', 'join', '--token', token, `${addressOfNode(1)}:2377`)
    // Wait until the registry relay on the new node responds, because image pulls fail until then. After a
    // failed pull, Swarm would schedule the task on another node and would not move it back.
    const probe = ['curl', '-sm', '5', '-o', '/dev/null', '-w', '%{http_code}', `http://${swarmRegistry}/v2/`]
    await waitFor(() => expect(labScript('exec', 'node4', ...probe)).toBe('401'))
    dockerOn(1, 'service', 'scale', '-d', 'shop=4')
    await waitFor(() =>
      expect(containerOf(4, 'shop'), dockerOn(1, 'service', 'ps', '--no-trunc', 'shop')).not.toBe(''),
    )
    expect(dockerOn(4, 'exec', containerOf(4, 'shop'), 'cat', '/www/page.txt')).toBe('pushed')
    removeNode4()
    lab = await labApp()
  })

  it('deletes old versions, and the retained versions can still be pulled', async () => {
    const images: string[] = []
    const sizes: number[] = []
    for (const page of ['a', 'b', 'c', 'd', 'e', 'f', 'g']) {
      expect(formatOperation(await deploy(page))).not.toContain('Could not clean up')
      images.push(imageOfShop())
      sizes.push(storedMiB())
    }
    // The registry keeps five versions, plus the version that a service rollback would need.
    expect(versions()).toBeLessThanOrEqual(6)
    expect((sizes.at(-1) ?? 0) - (sizes.at(-3) ?? 0)).toBeLessThan(2)
    const image = images.at(-5) ?? ''
    for (const node of [1, 2, 3]) tryOn(node, 'docker', 'rmi', '-f', image, image.split('@')[0] ?? '')
    const back = await lab.runToEnd({ kind: 'app.switch', app: 'shop', image })
    expect(back.state, formatOperation(back)).toBe('converged')
  })

  it('deletes the images of a removed app', async () => {
    const done = await lab.runToEnd({ kind: 'app.remove', app: 'shop' })
    expect(done.state, formatOperation(done)).toBe('converged')
    expect([versions(), storedMiB()]).toEqual([0, 0])
  })

  it('warns before it is removed, and apps are then copied to the nodes again', async () => {
    await deploy('last')
    const undo = { kind: 'stack.remove', stack: registryStack } as const
    expect(JSON.stringify(await lab.preview(undo))).toContain('shop')
    const done = await lab.runToEnd(undo)
    expect(done.state, formatOperation(done)).toBe('converged')
    expect(formatOperation(await deploy('copied again'))).toContain('3 of 3 nodes')
  })
})
