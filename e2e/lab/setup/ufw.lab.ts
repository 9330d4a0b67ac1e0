// Follows the ufw rules of real servers through a setup, an added node, a removal and a promotion.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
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

describe.skipIf(!canStartLab)('a swarm behind ufw', { timeout: 400_000 }, () => {
  const folder = freshFolder()
  const nodes = ['node1', 'node2', 'node3']
  const promotion = { kind: 'node.role', node: 'node2', role: 'manager' } as const
  let lab: FreshLab
  let wizard: SetupInstance
  let app: LabApp
  let connectionId: string | undefined

  const run = (node: string, script: string) => lab.exec(node, 'bash', '-ec', script)
  const listRules = async (node: string, peer: string) =>
    (await run(node, 'ufw show added'))
      .split('\n')
      .filter((line) => line.includes(lab.address(peer)))
      .toSorted()
  const getExpectedRules = (peer: string) =>
    ['proto esp', 'to any port 2377,7946 proto tcp', 'to any port 4789,7946 proto udp'].map(
      (traffic) => `ufw allow from ${lab.address(peer)} ${traffic} comment 'swarmdeck-node'`,
    )
  const createDraft = (names: readonly string[], managers: number) => {
    const machines = names.map((id) => ({
      id,
      way: { kind: 'own' as const, endpoint: lab.ssh(id, 'admin') },
    }))
    return labDraft(wizard, lab, names, managers, { machines }, connectionId)
  }
  const expectSetup = async (id: string) => {
    const { operation, setup } = await runSetup(wizard, id)
    expect([operation.state, failedSteps(operation)]).toEqual(['converged', []])
    connectionId = setup.connectionId ?? undefined
  }
  /** Swarmdeck has SSH access only to the trusted nodes. */
  const connect = (trusted: readonly string[]) =>
    connectTestApp(
      () => lab.ssh('node1', 'admin'),
      () =>
        trusted.map((node) => ({
          host: lab.address(node),
          port: 22,
          key: readFileSync(join(lab.folder, node, 'host_key.pub'), 'utf8')
            .split(' ', 2)
            .join(' '),
        })),
    )
  const testNetwork = async () =>
    (await app.app.handlers.nodes.testNetwork({ connectionId: app.connectionId }, app.context)).latest

  beforeAll(async () => {
    lab = await freshLab({ hosts: 3, system: 'server' })
    wizard = await startSetupInstance(folder)
  })
  afterAll(async () => {
    await Promise.all([wizard.end(), app?.close()])
    await lab.down()
    removeFolder(folder)
  })

  it('gets one fix per server, which also prepares for promotions and encrypted networks', async () => {
    const id = await createDraft(['node1', 'node2'], 1)
    const fixes = wizard.setups.get(id).repairs.filter(({ commands }) => commands.join().includes('ufw'))
    expect(fixes.map(({ label }) => label).toSorted()).toEqual([
      'Open the swarm ports on node1',
      'Open the swarm ports on node2',
    ])
    await expectSetup(id)
    app = await connect(nodes)
    expect(await listRules('node1', 'node2')).toEqual(getExpectedRules('node2'))
    expect(await listRules('node2', 'node1')).toEqual(getExpectedRules('node1'))
  })

  it('allows an added node, and deletes only Swarmdeck’s rules when the node leaves', async () => {
    const address = lab.address('node3')
    await run(
      'node2',
      `ufw allow from ${address} proto esp; ufw allow from ${address} to any port 22 proto tcp comment swarmdeck`,
    )
    const readAll = () => Promise.all(nodes.map((node) => run(node, 'ufw show added')))
    const before = await readAll()
    const id = await createDraft(['node3'], 0)
    await expectSetup(id)
    expect(await listRules('node1', 'node3')).toEqual(getExpectedRules('node3'))
    expect((await undoSetup(wizard, id)).operation.state).toBe('converged')
    expect(await readAll()).toEqual(before)

    await expectSetup(await createDraft(['node3'], 0))
    const untagged = `allow from ${address} to any port 2377 proto tcp`
    await run('node1', `ufw ${untagged}`)
    const removal = await app.runToEnd({ kind: 'node.remove', node: 'node3' })
    expect([removal.state, removal.detail]).toEqual([
      'converged',
      expect.stringContaining(`The firewall on node1 may still allow ${address}`),
    ])
    expect(await listRules('node1', 'node3')).toEqual([`ufw ${untagged}`])
    expect((await readAll()).slice(1)).toEqual(before.slice(1))
  })

  describe('with the untagged rules of an earlier release', () => {
    beforeAll(async () => {
      for (const [node, peer] of [
        ['node1', 'node2'],
        ['node2', 'node1'],
      ] as const) {
        const ports = [
          '7946 proto tcp',
          '7946 proto udp',
          '4789 proto udp',
          ...(node === 'node1' ? ['2377 proto tcp'] : []),
        ]
        await run(
          node,
          [
            ...ports.map((port) => `ufw allow from ${lab.address(peer)} to any port ${port}`),
            ...getExpectedRules(peer).map((rule) => rule.replace('ufw', 'ufw delete')),
          ].join('\n'),
        )
      }
    })

    it('tests ESP if an encrypted network exists, and allows it', async () => {
      expect((await testNetwork())?.ways).not.toHaveProperty('esp')
      await run('node1', 'docker network create -d overlay -o encrypted private')
      await eventually(async () => expect((await testNetwork())?.ways.esp).toBe('-xx-'), 120_000)
      const allow = async (node: string) =>
        (await app.runToEnd({ kind: 'node.openPort', node, port: 'esp' })).state
      expect(await allow('node1')).toBe('converged')
      // node2 has now sent test packets, so it temporarily accepts node1's packets as replies.
      expect((await testNetwork())?.broken).toMatchObject([
        { label: 'esp', remedies: [{ label: 'Allow ESP on node2' }] },
      ])
      expect(await allow('node2')).toBe('converged')
      expect((await testNetwork())?.ways.esp).toBe('-oo-')

      // Only the packets can reveal a loss outside the receiver's firewall.
      await run('node2', 'iptables -I OUTPUT -p esp -j DROP')
      expect((await testNetwork())?.ways.esp).toBe('-ox-')
      await run('node2', 'iptables -D OUTPUT -p esp -j DROP')
    })

    it('refuses a promotion if the manager port is blocked and cannot be opened', async () => {
      const limited = await connect(['node1'])
      onTestFinished(async () => void (await limited.close()))
      await expect(limited.run(promotion)).rejects.toMatchObject({
        message: expect.stringContaining('node1 cannot reach node2 on 2377/tcp'),
        details: { forcible: true },
      })
      expect(await run('node1', 'docker node inspect node2 -f {{.Spec.Role}}')).toBe('worker\n')
    })

    it('opens the manager port before a promotion', async () => {
      const promoted = await app.runToEnd(promotion)
      expect(promoted.state, promoted.detail).toBe('converged')
      expect(promoted.commands).toEqual([
        `ufw prepend allow proto tcp from ${lab.address('node1')} to any port 2377 comment swarmdeck-node # on node2`,
        'docker node promote node2',
      ])
    })

    it('promotes a node without SSH access if the manager port is open', async () => {
      await expectSetup(await createDraft(['node3'], 0))
      const limited = await connect(['node1'])
      onTestFinished(async () => void (await limited.close()))
      const promoted = await limited.runToEnd({ ...promotion, node: 'node3' })
      expect(promoted.state, promoted.detail).toBe('converged')
    })
  })
})
