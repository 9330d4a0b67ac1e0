// Like sameAnswers.lab.ts, for the projects that need IPVS. Only the VM's kernel is sure to have it.
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { ProjectServer } from '#testing/compose/projectServer.ts'
import { HOST_NGINX_CONFIG, runningProjects } from '#testing/compose/runningProjects.ts'
import { sampleProjects, sendProbe, type ProbeTarget } from '#testing/compose/sampleProjects.ts'
import type { LabApp } from '#testing/lab/labApp.ts'
import { importNginx, packProgram, type PipeToHost } from '#testing/lab/substituteImages.ts'
import {
  cleanVm,
  hasVm,
  inVm,
  isEngine20,
  nfsServer,
  nodeAddress,
  onNode,
  pipeToVm,
  VM_TIMEOUT_MS,
  vmApp,
} from '#testing/lab/vmLab.ts'

const projects = [...sampleProjects, ...runningProjects].filter(({ needsIpvs }) => needsIpvs)

const pipeToServer: PipeToHost = (input, ...command) => pipeToVm(input, 'lab.sh', 'exec', 'node1', ...command)
const target: ProbeTarget = {
  addresses: [nodeAddress(1)],
  clientAddress: nfsServer,
  run: (address, command) => inVm(...(address === null ? [] : ['lab.sh', 'exec', 'node1']), ...command),
}

const NGINX_ROOT = '/opt/host-nginx'
const startHostNginx = () => onNode(1, `chroot ${NGINX_ROOT} nginx >/var/log/nginx.log 2>&1`)

function installHostNginx(): void {
  const script = `mkdir -p ${NGINX_ROOT}/dev; cd ${NGINX_ROOT}; tar -x; cp -a /dev/null dev/; printf %s "$0" >etc/nginx/nginx.conf`
  pipeToServer(packProgram('nginx'), 'sh', '-ec', script, HOST_NGINX_CONFIG)
}

// The nodes with Engine 20.10 have no Compose.
describe.skipIf(!hasVm || isEngine20())('the sample projects', { timeout: 2 * VM_TIMEOUT_MS }, () => {
  let swarmdeck: LabApp
  let server: ProjectServer

  beforeAll(async () => {
    await cleanVm()
    importNginx(pipeToServer)
    installHostNginx()
    startHostNginx()
    swarmdeck = await vmApp()
    server = new ProjectServer(swarmdeck, target, VM_TIMEOUT_MS)
  }, 2 * VM_TIMEOUT_MS)
  afterAll(async () => {
    await swarmdeck?.close()
    await cleanVm()
    onNode(1, `chroot ${NGINX_ROOT} nginx -s stop; rm -r ${NGINX_ROOT}`)
  }, VM_TIMEOUT_MS)

  it.each(projects)('$name answers under Compose', async (project) => {
    await server.start(project)
    await server.waitForAnswers(project)
  })

  it.each(projects)(
    '$name keeps its answers in a conversion, and opens no port on another node',
    async (project) => {
      await server.convert(project)
      for (const port of new Set(project.probes.map((probe) => probe.port)))
        expect(await sendProbe({ port, answer: null }, { ...target, addresses: [nodeAddress(2)] })).toBeNull()
    },
  )

  describe('after a reboot', () => {
    beforeAll(async () => {
      inVm('lab.sh', 'kill', 'node1')
      inVm('lab.sh', 'start', 'node1')
      startHostNginx()
      await server.waitForConnection()
    }, VM_TIMEOUT_MS)

    it.each(projects)('$name answers', (project) => server.waitForAnswers(project))
  })

  it.each(projects)('$name answers after the return to Compose', (project) => server.returnToCompose(project))
})
