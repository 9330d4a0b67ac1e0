// The routing mesh and encrypted overlays need a kernel with IPVS and IPsec.
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { eventually } from '#testing/lab/eventually.ts'
import { formatOperation, type LabApp } from '#testing/lab/labApp.ts'
import {
  cleanVm,
  dockerIn,
  hasVm,
  image,
  inVm,
  nodeAddress,
  onNode,
  VM_TIMEOUT_MS,
  vmApp,
} from '#testing/lab/vmLab.ts'
import { loadInspection } from '#testing/setup/inspectionFixture.ts'
import { kernelFinding } from '../../../src/main/features/setup/probe/findings/capacity.ts'
import { machineScript } from '../../../src/main/features/setup/probe/machine/inspectMachine.ts'
import { parseInspectionOutput } from '../../../src/main/features/setup/probe/machine/parseInspectionOutput.ts'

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

  const testOverlay = () => lab.runToEnd({ kind: 'cluster.testOverlay', image }, VM_TIMEOUT_MS)
  const readMeshProblems = async () => {
    const { reasons } = await lab.app.handlers.cluster.health({ connectionId: lab.connectionId }, lab.context)
    return reasons.filter(({ kind }) => kind === 'meshMissing')
  }

  it('tests virtual IPs and the routing mesh, also behind firewalls', async () => {
    const rules = [
      [1, 'INPUT'],
      [1, 'OUTPUT'],
      [3, 'DOCKER-USER'],
    ] as const
    const setRules = (flag: string) => {
      for (const [node, chain] of rules)
        onNode(node, `iptables ${flag} ${chain} -p tcp --syn --dport 61000:65535 -j DROP`)
    }
    setRules('-I')
    onTestFinished(() => setRules('-D'))
    const test = await testOverlay()
    expect(test.detail, formatOperation(test)).toBe(
      '6 of 6 overlay routes work; virtual IPs and the routing mesh work',
    )
    expect(dockerIn(1, 'service', 'ls', '-q')).toBe('')
  })

  // The nodes are containers on the VM's kernel, so they inherit IP forwarding from the VM as in LXC.
  it('names a broken mesh in an LXC container, and its fix works', async () => {
    const checkKernel = () =>
      kernelFinding({
        ...loadInspection('debianSid'),
        reading: parseInspectionOutput(onNode(2, machineScript)),
      })
    const restartDocker = async () => {
      onNode(2, 'service docker stop; service docker start')
      await eventually(() => {
        expect(onNode(2, 'ls /run/docker/netns')).toContain('ingress_sbox')
        expect(dockerIn(1, 'node', 'inspect', '-f', '{{.Status.State}}', 'node2')).toBe('ready')
      }, VM_TIMEOUT_MS)
    }
    onTestFinished(() => {
      inVm('sysctl', '-w', 'net.ipv4.ip_forward=1')
      onNode(2, 'rm /run/systemd/container')
    })
    onNode(2, 'mkdir -p /run/systemd; echo lxc >/run/systemd/container')
    inVm('sysctl', '-w', 'net.ipv4.ip_forward=0')
    await restartDocker()

    expect(checkKernel().reason).toContain('disabled IP forwarding')
    const broken = await testOverlay()
    expect(broken.error?.message, formatOperation(broken)).toContain(
      'Virtual IPs and published ports do not work on node2',
    )
    const problem = (await readMeshProblems()).find(({ subject }) => subject === 'lxcForwarding')

    // The VM has no systemd, which creates this folder.
    inVm('mkdir', '-p', '/etc/modules-load.d')
    inVm('sh', '-ec', /“(.*)”/.exec(problem?.remedy ?? '')?.[1] ?? 'false')
    expect(checkKernel().severity).toBe('fine')
    const beforeRestart = await testOverlay()
    expect(await readMeshProblems(), formatOperation(beforeRestart)).toMatchObject([
      { subject: 'ingress', text: 'published ports do not work on node2' },
    ])

    await restartDocker()
    const fixed = await testOverlay()
    expect(fixed.detail, formatOperation(fixed)).toMatch(/virtual IPs and the routing mesh work$/)
    expect(await readMeshProblems()).toEqual([])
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
