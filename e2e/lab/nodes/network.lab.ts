// Adds a firewall rule that drops overlay packets on one of three nodes. Within minutes, Swarmdeck must
// report the blocked direction and the rule. The health warning must disappear once the rule is removed.
import { existsSync } from 'node:fs'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { sendRequest, startTestHost } from '#testing/server/webHostFixture.ts'
import type { WebHost } from '../../../src/main/server/webServer.ts'
import { addressOfNode, hasLab, labScript, tryOn } from '#testing/lab/labMachines.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { dockerOn, labApp, type LabApp } from '#testing/lab/labApp.ts'

const TIMEOUT_MS = 5 * 60_000

describe.skipIf(!hasLab)('a blocked port on node3', () => {
  let lab: LabApp
  let host: WebHost
  const rule = ['INPUT', '-p', 'udp', '-s', addressOfNode(2), '--dport', '4789', '-j', 'DROP']
  beforeAll(async () => {
    lab = await labApp([1, 2, 3], true)
    const { connectionId, context, app } = lab
    await app.handlers.connections.connect({ id: connectionId }, context)
    await app.handlers.nodes.setNetworkInterval({ connectionId, minutes: 1 }, context)
    host = await startTestHost(app.handlers)
  })
  afterAll(async () => {
    tryOn(3, 'iptables', '-F', 'INPUT')
    await host.close()
    await lab.close()
  })
  const textOf = async (path: string): Promise<string> => (await sendRequest(host, 'GET', path)).text
  const openAlerts = async (): Promise<string[]> => {
    const { connectionId, context, app } = lab
    for await (const all of app.handlers.alerts.watch({ connectionId }, context))
      return all.filter(({ endedAt }) => endedAt === null).map(({ text }) => text)
    return []
  }

  it('can be opened from Swarmdeck, after which the overlay network works', async () => {
    labScript('exec', 'node3', 'iptables', '-I', ...rule)
    const before = await sendRequest(host, 'POST', '/api/swarm/network-test')
    expect(before.text).toContain('"port":"4789/udp"')
    const opened = await lab.runToEnd({ kind: 'node.openPort', node: 'node3', port: '4789/udp' })
    expect(opened.state, opened.detail).toBe('converged')
    expect(opened.commands).toEqual([
      `iptables -I INPUT 1 -p udp --dport 4789 -s ${addressOfNode(2)} -m comment --comment swarmdeck-node -j ACCEPT`,
    ])
    const overlayTest = await lab.runToEnd({
      kind: 'cluster.testOverlay',
      image: 'registry.lab:5000/web:1.0',
    })
    expect([overlayTest.state, overlayTest.detail]).toEqual(['converged', expect.stringMatching(/\b6\b/)])
    // The lab shares this computer's kernel.
    expect(overlayTest.detail).toMatch(
      existsSync('/proc/net/ip_vs') ? /mesh work$/ : /mesh were not tested because the kernel has no IPVS$/,
    )
    await eventually(() =>
      expect(dockerOn(1, 'network', 'ls', '-q', '-f', 'name=swarmdeck-network-test')).toBe(''),
    )
    labScript('exec', 'node3', 'iptables', '-F', 'INPUT')
  })

  it('is found on port 7946, with the rule for each protocol and an action that opens it', async () => {
    const { connectionId, context, app } = lab
    const readReasons = async () => (await app.handlers.cluster.health({ connectionId }, context)).reasons
    for (const proto of ['tcp', 'udp'])
      labScript('exec', 'node3', 'iptables', '-A', 'INPUT', '-p', proto, '--dport', '7946', '-j', 'DROP')
    for (const proto of ['tcp', 'udp']) {
      const evidence = `-A INPUT -p ${proto} -m ${proto} --dport 7946 -j DROP`
      await eventually(async () => expect(await readReasons()).toMatchObject([{ evidence }]), TIMEOUT_MS)
      const opened = await lab.runToEnd((await readReasons())[0]!.action!.action)
      expect(opened.state, opened.detail).toBe('converged')
    }
    await eventually(async () => expect(await readReasons()).toEqual([]))
    labScript('exec', 'node3', 'iptables', '-F', 'INPUT')
  })

  it('ends the overlay test with an MTU problem if it drops only large packets', async () => {
    labScript('exec', 'node3', 'iptables', '-I', ...rule, '-m', 'length', '--length', '1000:65535')
    const test = await lab.runToEnd(
      { kind: 'cluster.testOverlay', image: 'registry.lab:5000/web:1.0' },
      TIMEOUT_MS,
    )
    labScript('exec', 'node3', 'iptables', '-F', 'INPUT')
    expect(test).toMatchObject({ state: 'failed', error: { hint: expect.stringContaining('MTU') } })
  })

  it('is detected automatically and reported in health, metrics and alerts until it is fixed', async () => {
    await eventually(
      async () => expect(await textOf('/api/swarm/network-test')).toContain('"tested":6,"broken":[]'),
      TIMEOUT_MS,
    )
    labScript('exec', 'node3', 'iptables', '-I', ...rule)
    const finding = /node3[^"]*node2[^"]*4789/
    await eventually(async () => expect(await textOf('/api/swarm/health')).toMatch(finding), TIMEOUT_MS)
    const health = await textOf('/api/swarm/health')
    expect(health).toContain(`-A INPUT -s ${addressOfNode(2)}/32 -p udp -m udp --dport 4789 -j DROP`)
    const metric = 'swarmdeck_network_broken{connection="lab",from="node2",to="node3",port="4789/udp"} 1'
    expect(await textOf('/metrics')).toContain(metric)
    await eventually(async () => expect(await openAlerts()).toContainEqual(expect.stringMatching(finding)))

    labScript('exec', 'node3', 'iptables', '-D', ...rule)
    await eventually(async () => expect(await textOf('/api/swarm/health')).not.toMatch(finding), TIMEOUT_MS)
    expect(await textOf('/metrics')).not.toContain('swarmdeck_network_broken{')
    await eventually(async () => expect(await openAlerts()).toEqual([]))
  })
})
