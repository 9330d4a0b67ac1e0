// The routing mesh and the virtual IP of a server behind nginx need the VM's kernel.
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { hasTraefik } from '#testing/apps/traefikBinary.ts'
import { makeTraefikImage } from '#testing/apps/traefikImage.ts'
import { checkedServer, startSite } from '#testing/compose/deployUnderTraffic.ts'
import { projectA, projectB, projectC, pushBaseImages, toFiles } from '#testing/compose/ordinaryProjects.ts'
import { httpsSite } from '#testing/compose/siteTraffic.ts'
import {
  cleanVm,
  copyDatabaseImages,
  dockerIn,
  forwardToVm,
  hasVm,
  nodeAddress,
  pipeToVm,
  VM_TIMEOUT_MS,
  writeVmSshConfig,
} from '#testing/lab/vmLab.ts'

/** Returns a user's terminal, and a socket that leads to a node's port. */
function connect(node: number, port: number) {
  const homeDir = mkdtempSync(join(tmpdir(), 'swarmdeck-mesh-'))
  onTestFinished(() => rmSync(homeDir, { recursive: true, force: true }))
  mkdirSync(join(homeDir, '.ssh'))
  writeVmSshConfig(join(homeDir, '.ssh'))
  const socketPath = join(homeDir, 'site.sock')
  const forward = forwardToVm(socketPath, `${nodeAddress(node)}:${port}`)
  onTestFinished(() => void forward.kill())
  return { terminal: { homeDir, env: { DOCKER_HOST: `ssh://root@${nodeAddress(1)}` } }, site: { socketPath } }
}

/** nginx resolves its upstream only when it starts, so a restart would hide a stale address. */
async function deployBehindNginx(options: Parameters<typeof startSite>[0]): Promise<void> {
  const deploy = await startSite(options)
  const listTasks = () => dockerIn(1, 'service', 'ps', '-q', `${options.name}_nginx`)
  const before = listTasks()
  await deploy('v2', 'crash')
  expect(listTasks()).toBe(before)
}

describe.skipIf(!hasVm)('deploys drop no request', { timeout: 2_400_000 }, () => {
  beforeAll(async () => {
    await cleanVm()
    await copyDatabaseImages()
    await pushBaseImages((input, ...command) => pipeToVm(input, 'lab.sh', 'exec', 'node1', ...command))
  }, 2 * VM_TIMEOUT_MS)
  afterEach(() => cleanVm(), VM_TIMEOUT_MS)

  it.each([
    ['a', projectA],
    ['b', projectB],
  ])('in project %s, through the routing mesh', async (name, project) => {
    const files = toFiles(project, { ports: ['8080:8000'] })
    const deploy = await startSite({ name, files, ...connect(2, 8080) })
    await deploy('v2', 'crash')
  })

  it('in project c, through the routing mesh', () =>
    deployBehindNginx({ name: 'c', files: toFiles(projectC, { ports: ['8080:80'] }), ...connect(2, 8080) }))

  it.skipIf(!hasTraefik)('in project c, which has a domain', async () => {
    await makeTraefikImage(null, (input, ...args) => pipeToVm(Buffer.from(input), 'lab.sh', ...args))
    const { terminal, site } = connect(1, 443)
    await deployBehindNginx({
      name: 'c-domain',
      files: toFiles(projectC),
      terminal,
      site: httpsSite('shop.test', site),
      domain: 'nginx=shop.test',
    })
  })

  it('if a version stays unhealthy, or the old one exits at once', async () => {
    const files = {
      ...checkedServer,
      'compose.yaml': 'services: { web: { build: ., ports: ["8080:80"] } }\n',
    }
    const deploy = await startSite({ name: 'shop', files, ...connect(2, 8080) })
    await deploy('unhealthy', 'v2')
  })
})
