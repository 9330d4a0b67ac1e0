// Sets up a swarm behind three kinds of firewall, and then cuts the power. node1 is like Oracle Cloud's Ubuntu
// image, node2 has ufw, and node3 has nftables and a Docker that was started by hand.
import { connect } from 'node:net'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { canStartLab, freshLab, type FreshLab } from '../freshLab.ts'
import { eventually } from '#testing/lab/eventually.ts'
import {
  failedSteps,
  freshFolder,
  labDraft,
  labServers,
  removeFolder,
  startSetupInstance,
  type SetupInstance,
} from '#testing/lab/swarmSetupApp.ts'
import { runSetup, undoSetup } from '#testing/setup/appFixture.ts'

const BOOT_TIMEOUT_MS = 240_000
const oracleRules = `# Written by the cloud image
*filter
:INPUT ACCEPT [0:0]
:FORWARD ACCEPT [0:0]
:OUTPUT ACCEPT [0:0]
:InstanceServices - [0:0]
-A INPUT -m state --state RELATED,ESTABLISHED -j ACCEPT
-A INPUT -p icmp -j ACCEPT
-A INPUT -i lo -j ACCEPT
-A INPUT -p tcp -m state --state NEW -m tcp --dport 22 -j ACCEPT
-A INPUT -j REJECT --reject-with icmp-host-prohibited
-A FORWARD -j REJECT --reject-with icmp-host-prohibited
-A OUTPUT -d 169.254.0.0/16 -j InstanceServices
-A InstanceServices -d 169.254.0.2/32 -p tcp -m tcp --dport 3260 -j ACCEPT
COMMIT
`
const nftRules = `flush ruleset
table inet guard {
  chain input {
    type filter hook input priority 0; policy drop;
    ct state established,related accept
    iif lo accept
    tcp dport 22 accept
  }
}
`

describe.skipIf(!canStartLab)('a new swarm after a power cut', { timeout: 600_000 }, () => {
  const folder = freshFolder()
  const nodes = ['node1', 'node2', 'node3']
  let lab: FreshLab
  let wizard: SetupInstance
  let connectionId: string | undefined
  let additionId: string

  const run = (node: string, script: string) => lab.exec(node, 'bash', '-ec', script)
  const isReachable = (node: string, port: number) =>
    new Promise<boolean>((resolve) => {
      const socket = connect({ host: lab.address(node), port, timeout: 2000 })
      socket.on('connect', () => resolve(true)).on('error', () => resolve(false))
      socket.on('connect', () => socket.destroy()).on('timeout', () => socket.destroy(new Error('timeout')))
    })
  async function powerCycle(names: readonly string[]): Promise<void> {
    for (const node of names) await lab.lab('kill', node)
    await Promise.all(names.map((node) => lab.lab('start', node)))
  }
  async function expectOverlayTraffic(): Promise<void> {
    expect(await run('node1', 'docker node ls --format {{.Status}}')).toBe('Ready\n'.repeat(3))
    const format = '{{.NetworkSettings.Networks.shared.IPAddress}}'
    const addresses = await Promise.all(
      nodes.map(async (node) => (await run(node, `docker inspect -f ${format} $(docker ps -q)`)).trim()),
    )
    const script = `for ip in ${addresses.join(' ')}; do wget -qO /dev/null http://$ip/index.html 2>&1 && echo ok || echo $ip; done`
    const results = await Promise.all(
      nodes.map((node) => run(node, `timeout 20 docker exec $(docker ps -q) sh -c '${script}'`)),
    )
    expect(results).toEqual(nodes.map(() => 'ok\n'.repeat(3)))
  }
  async function setUp(names: readonly string[], managers: number): Promise<string> {
    const machines = labServers(lab, names, 'admin')
    const id = await labDraft(wizard, lab, names, managers, { machines }, connectionId)
    const { operation, setup } = await runSetup(wizard, id)
    expect([operation.state, failedSteps(operation), setup.restartWarnings]).toEqual(['converged', [], []])
    connectionId = setup.connectionId ?? undefined
    return id
  }

  beforeAll(async () => {
    lab = await freshLab({ hosts: 3, system: 'server' })
    await lab.lab('uplink', 'on')
    // Debian's ufw conflicts with these packages, but Oracle's images can have both. They come from a stable
    // release, because a mirror's index of sid expires within days.
    await run(
      'node1',
      `ufw disable; sed -i 's/ sid / trixie /' /etc/apt/sources.list; apt-get update
      cd /tmp; apt-get download netfilter-persistent iptables-persistent
      DEBIAN_FRONTEND=noninteractive dpkg -i --force-breaks ./*-persistent_*.deb
      printf %s '${oracleRules}' >/etc/iptables/rules.v4; rm -f /etc/iptables/rules.v6`,
    )
    await lab.lab('uplink', 'off')
    await run('node3', `ufw disable; printf %s '${nftRules}' >/etc/nftables.conf; systemctl enable nftables`)
    await powerCycle(['node1', 'node3'])
    await run('node3', 'systemctl disable docker.service docker.socket')
    wizard = await startSetupInstance(folder)
  }, 600_000)
  afterAll(async () => {
    await wizard?.end()
    await lab.down()
    removeFolder(folder)
  })

  it('has overlay traffic between all nodes, and is still closed to others', async () => {
    await setUp(['node1', 'node3'], 1)
    additionId = await setUp(['node2'], 0)
    await run(
      'node1',
      `docker network create -d overlay shared
      docker service create -d --name web --mode global --network shared --endpoint-mode dnsrr registry.lab:5000/web:1.0`,
    )
    const saved = await run('node1', 'cat /etc/iptables/rules.v4')
    expect(saved.replaceAll(/^.*swarmdeck-node.*\n/gm, '')).toBe(oracleRules)

    await eventually(expectOverlayTraffic, BOOT_TIMEOUT_MS)
    await powerCycle(nodes)
    await eventually(expectOverlayTraffic, BOOT_TIMEOUT_MS)
    const reachable = await Promise.all(
      nodes.map((node) => Promise.all([22, 2377, 7946].map((port) => isReachable(node, port)))),
    )
    expect(reachable).toEqual(nodes.map(() => [true, false, false]))
  })

  it('does not bring back the rules for a removed node', async () => {
    const readRules = () =>
      Promise.all([run('node1', 'iptables-save'), run('node3', 'nft list table inet guard')])
    const count = async (node: string) =>
      (await readRules()).map((rules) => rules.split(lab.address(node)).length - 1)
    expect(await count('node2')).toEqual([5, 5])
    await eventually(async () => {
      const { operation } = await undoSetup(wizard, additionId)
      expect(operation.state, operation.detail).toBe('converged')
    }, BOOT_TIMEOUT_MS)
    await powerCycle(['node1', 'node3'])
    expect(await count('node2')).toEqual([0, 0])
    expect([await count('node1'), await count('node3')]).toEqual([
      [0, 5],
      [5, 0],
    ])
  })
})
