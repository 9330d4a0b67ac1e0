// Restricts the swarm ports of real servers without ufw. node3 starts outside the swarm, joins it and is removed again.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { canStartLab, freshLab, type FreshLab } from '../freshLab.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { connectTestApp, type LabApp } from '#testing/lab/labApp.ts'
import {
  failedSteps,
  freshFolder,
  labDraft,
  removeFolder,
  startSetupInstance,
  type SetupInstance,
} from '#testing/lab/swarmSetupApp.ts'
import { runSetup, undoSetup } from '#testing/setup/appFixture.ts'
import { formatScriptCommand } from '../../../src/main/features/firewall/portRestrictionScript.ts'

const TIMEOUT_MS = 300_000
const allPorts = ['2377/tcp', '7946/tcp', '7946/udp', '4789/udp']

describe.skipIf(!canStartLab)('restricting the swarm ports', { timeout: TIMEOUT_MS }, () => {
  const folder = freshFolder()
  const nodes = ['node1', 'node2', 'node3']
  let lab: FreshLab
  let wizard: SetupInstance
  let app: LabApp
  let connectionId: string

  const run = (node: string, script: string) => lab.exec(node, 'bash', '-c', script)
  const readRules = (node: string) =>
    run(node, '(iptables-save; ip6tables-save) | grep "^-A.*SWARMDECK" || true')
  const connects = (from: string, address: string, port: number) =>
    run(from, `timeout 2 bash -c '</dev/tcp/${address}/${port}'`).then(
      () => true,
      () => false,
    )
  const countDatagrams = async () =>
    Number(await run('node1', "awk '/^Udp: [0-9]/ { print $2 + $3 + $4 }' /proc/net/snmp"))
  /** Lists the swarm ports on node1 that node3 can reach. */
  async function listReachablePorts(): Promise<string[]> {
    const reached: string[] = []
    for (const port of [2377, 7946])
      if (await connects('node3', lab.address('node1'), port)) reached.push(`${port}/tcp`)
    for (const port of [7946, 4789]) {
      const before = await countDatagrams()
      await run(
        'node3',
        `for i in {1..400}; do echo test packet >/dev/udp/${lab.address('node1')}/${port}; done; sleep 0.5`,
      )
      if ((await countDatagrams()) - before >= 200) reached.push(`${port}/udp`)
    }
    return reached
  }

  beforeAll(async () => {
    lab = await freshLab({ hosts: 3, system: 'server' })
    for (const node of nodes)
      await run(node, `ufw disable; ip addr add fd00:5d::${node.slice(4)}/64 dev eth0 nodad`)
    wizard = await startSetupInstance(folder)
  })
  afterAll(async () => {
    await Promise.all([wizard.end(), app?.close()])
    await lab.down()
    removeFolder(folder)
  })

  it('warns in the wizard, and blocks other hosts after the setup', async () => {
    await run('node2', `sed -i 's|{|{ "hosts": ["tcp://0.0.0.0:2375"],|' /etc/docker/daemon.json`)
    const id = await labDraft(wizard, lab, ['node1', 'node2'], 1)
    await run('node2', String.raw`sed -i 's|"hosts": [^ ]*||' /etc/docker/daemon.json`)
    const warnings = wizard.setups
      .get(id)
      .checks[1]?.findings.filter(({ severity }) => severity === 'warning')
    expect(warnings?.map(({ about }) => about)).toEqual(
      expect.arrayContaining(['firewall', 'sshPasswords', 'dockerTcp']),
    )
    const { operation, setup } = await runSetup(wizard, id)
    expect([operation.state, failedSteps(operation)]).toEqual(['converged', []])
    connectionId = setup.connectionId ?? ''
    const readKey = (node: string) =>
      readFileSync(join(lab.folder, node, 'host_key.pub'), 'utf8')
        .split(' ', 2)
        .join(' ')
    app = await connectTestApp(
      () => lab.ssh('node1'),
      () => nodes.map((node) => ({ host: lab.address(node), port: 22, key: readKey(node) })),
    )
    expect(await listReachablePorts()).toEqual([])
    expect(await connects('node3', lab.address('node1'), 22)).toBe(true)
    expect(await connects('node2', 'fd00:5d::1', 2377)).toBe(true)
    expect(await connects('node3', 'fd00:5d::1', 2377)).toBe(false)
  })

  it.each(['undo', 'remove'])('lets a new node join, and blocks it again after %s', async (exit) => {
    const id = await labDraft(wizard, lab, ['node3'], 0, {}, connectionId)
    const { operation } = await runSetup(wizard, id)
    expect([operation.state, failedSteps(operation)]).toEqual(['converged', []])
    expect(await listReachablePorts()).toEqual(allPorts)
    expect(await readRules('node3')).toContain('DROP')
    const removal =
      exit === 'undo'
        ? (await undoSetup(wizard, id)).operation
        : await app.runToEnd({ kind: 'node.remove', node: 'node3' })
    expect(removal.state, removal.detail).toBe('converged')
    expect(await listReachablePorts()).toEqual([])
    expect(await readRules('node3')).toBe('')
  })

  it('restores the previous rules on the node if a change is never confirmed', async () => {
    const before = await readRules('node2')
    const during = await run(
      'node2',
      `${formatScriptCommand(['try', 'crashed', '5', '4789', lab.address('node3')])}; iptables-save`,
    )
    expect(during).toContain(lab.address('node3'))
    await eventually(async () => expect(await readRules('node2')).toBe(before))
    await expect(run('node2', formatScriptCommand(['keep', 'crashed']))).rejects.toThrow('expired')
  })

  it('removes the rules, including a saved copy', async () => {
    await run('node1', 'mkdir -p /etc/iptables; iptables-save >/etc/iptables/rules.v4')
    const removal = await app.runToEnd({ kind: 'cluster.unrestrictPorts' })
    expect(removal.detail).toBe('Removed the rules from 2 nodes')
    expect(await listReachablePorts()).toEqual(allPorts)
    expect(await run('node1', 'ls /etc /etc/systemd/system')).not.toContain('swarmdeck-firewall')
    expect(
      await run('node1', 'cd /etc/iptables; iptables-restore --test rules.v4 && cat rules.v4'),
    ).not.toContain('SWARMDECK')
  })

  it('reverts the rules if they break the network or if the network test is stopped', async () => {
    // Make node2's overlay packets come from an address outside the swarm, so that the new rules block them.
    const nat = `POSTROUTING -p udp --dport 4789 -j SNAT --to-source ${lab.address('node3')}`
    await run('node2', `iptables -t nat -I ${nat}`)
    const failed = await app.runToEnd({ kind: 'cluster.restrictPorts' })
    expect(failedSteps(failed).join()).toContain('node2 cannot reach node1. The change was undone')
    expect([await readRules('node1'), await readRules('node2')]).toEqual(['', ''])

    // Hold the firewall script's lock, so that the operation is still running when the test stops it.
    await run(
      'node2',
      'exec 9>/run/swarmdeck-firewall.lock; flock 9; until [ -e /run/stopped ]; do sleep 0.2; done &>/dev/null &',
    )
    const running = await app.run({ kind: 'cluster.restrictPorts' })
    await eventually(async () => expect(await readRules('node1')).toContain('DROP'))
    const stopped = app.stop(running)
    await run('node2', `touch /run/stopped; iptables -t nat -D ${nat}`)
    expect((await stopped).detail).toBe('Stopped. The change was undone')
    expect([await readRules('node1'), await readRules('node2')]).toEqual(['', ''])
  })

  it('keeps the ports closed after a restart', async () => {
    const done = await app.runToEnd({ kind: 'cluster.restrictPorts' })
    expect(done.detail).toBe('The swarm ports are restricted on 2 nodes')
    await lab.lab('kill', 'node1')
    await lab.lab('start', 'node1')
    await eventually(
      async () => expect(await connects('node2', lab.address('node1'), 7946)).toBe(true),
      120_000,
    )
    expect(await listReachablePorts()).toEqual([])
  })
})
