// The routing mesh and encrypted overlays need a kernel with IPVS and IPsec.
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { eventually } from '../../../../testing/lab/eventually.ts'
import { formatOperation, type LabApp } from '../../../../testing/lab/labApp.ts'
import {
  cleanVm,
  dockerIn,
  hasVm,
  image,
  inVm,
  nodeAddress,
  VM_TIMEOUT_MS,
  vmApp,
} from '../../../../testing/lab/vmLab.ts'

const nodes = [1, 2, 3]
/** Only the nodes can resolve these names, so the site checks go through SSH. */
const urlOf = (node: number) => `http://node${node}:8080`

/** Uses Bash, because BusyBox's wget crashes on User Mode Linux. */
const fetchPage = (node: number) =>
  inVm(
    'timeout',
    '20',
    'bash',
    '-c',
    `exec 3<>/dev/tcp/${nodeAddress(node)}/8080; printf 'GET / HTTP/1.0\\r\\n\\r\\n' >&3; tail -n 1 <&3`,
  )

describe.skipIf(!hasVm)('swarm networking, on the virtual machine', { timeout: 1_200_000 }, () => {
  let lab: LabApp
  beforeAll(async () => {
    await cleanVm()
    const siteChecks = { resolve: () => Promise.reject(new Error('no DNS')), intervalMs: 5000 }
    lab = await vmApp({ worksInBackground: true, siteChecks })
  }, 900_000)
  afterEach(() => cleanVm(), VM_TIMEOUT_MS)
  afterAll(() => lab.close())

  async function deploy(stack: string, compose: object) {
    const files = [{ path: 'stack.yml', text: JSON.stringify(compose), encoding: 'utf8' as const }]
    const source = { files, compose: ['stack.yml'], env: {}, profiles: [] }
    const plan = await lab.app.handlers.stacks.plan(
      { connectionId: lab.connectionId, stack, prune: false, resolveImage: 'never', source },
      lab.context,
    )
    const deployed = await lab.runToEnd({ kind: 'stack.deploy', stack, plan: plan.id }, VM_TIMEOUT_MS)
    expect(deployed.state, formatOperation(deployed)).toBe('converged')
  }

  it('serves and checks a published port on every node', async () => {
    const web = {
      image,
      ports: ['8080:80'],
      stop_grace_period: '1s',
      deploy: {
        placement: { constraints: ['node.hostname == node3'] },
        labels: { 'swarmdeck.check': nodes.map(urlOf).join(' ') },
      },
    }
    await deploy('mesh', { services: { web } })
    for (const node of nodes) await eventually(() => expect(fetchPage(node)).toBe('web 1.0'), VM_TIMEOUT_MS)
    await eventually(async () => {
      const sites = await lab.app.handlers.sites.list({ connectionId: lab.connectionId }, lab.context)
      expect(sites).toMatchObject(nodes.map((node) => ({ url: urlOf(node), state: 'up', code: 200 })))
    }, VM_TIMEOUT_MS)
  })

  it('finds blocked ESP, and the fix lets an encrypted network carry traffic', async () => {
    const onNode2 = (...command: string[]) => inVm('lab.sh', 'exec', 'node2', ...command)
    onNode2('iptables', '-I', 'INPUT', '-p', 'esp', '-j', 'DROP')
    onTestFinished(() => void onNode2('iptables', '-F', 'INPUT'))
    const serviceOn = (node: string) => ({
      image,
      stop_grace_period: '1s',
      deploy: { placement: { constraints: [`node.hostname == ${node}`] } },
    })
    await deploy('secure', {
      services: { client: serviceOn('node1'), web: serviceOn('node2') },
      networks: { default: { driver_opts: { encrypted: '' } } },
    })
    const format = '{{.NetworkSettings.Networks.secure_default.IPAddress}}'
    const address = dockerIn(2, 'inspect', '-f', format, dockerIn(2, 'ps', '-q'))
    const ping = () => dockerIn(1, 'exec', dockerIn(1, 'ps', '-q'), 'ping', '-c1', '-W5', address)
    const testEsp = async () =>
      (await lab.app.handlers.nodes.testNetwork({ connectionId: lab.connectionId }, lab.context)).latest?.ways
        .esp

    expect(ping).toThrow()
    await eventually(async () => expect(await testEsp()).toBe('-xoo-oox-'), 120_000)

    const opened = await lab.runToEnd({ kind: 'node.openPort', node: 'node2', port: 'esp' }, VM_TIMEOUT_MS)
    expect(opened.state, formatOperation(opened)).toBe('converged')
    await eventually(() => expect(ping()).toContain('1 packets received'), 120_000)
    expect(await testEsp()).toBe('-ooo-ooo-')
  })
})
