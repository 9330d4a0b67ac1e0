// Adds servers to an existing swarm through its saved connections, and removes them again.
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { canStartLab, freshLab, type FreshLab } from '../freshLab.ts'
import {
  failedSteps,
  freshFolder,
  labDraft,
  labServers,
  startSetupInstance,
  removeFolder,
  type SetupInstance,
} from '#testing/lab/swarmSetupApp.ts'
import { runSetup, findStep, undoSetup } from '#testing/setup/appFixture.ts'

describe.skipIf(!canStartLab)('adding servers to a swarm, on the lab', () => {
  const folder = freshFolder()
  const { signal } = new AbortController()
  let lab: FreshLab
  let swarmdeck: SetupInstance
  let connectionId: string

  beforeAll(async () => {
    lab = await freshLab({ hosts: 4, system: 'server' })
    for (const [node, peer] of [
      ['node1', 'node2'],
      ['node2', 'node1'],
    ] as const)
      await lab.exec(node, 'sh', '-ec', `ufw allow from ${lab.address(peer)}; usermod -aG docker admin`)
    await lab.exec('node1', 'docker', 'swarm', 'init', '--advertise-addr', lab.address('node1'))
    const token = (await lab.exec('node1', 'docker', 'swarm', 'join-token', '-q', 'worker')).trim()
    await lab.exec('node2', 'docker', 'swarm', 'join', '--token', token, `${lab.address('node1')}:2377`)
    swarmdeck = await startSetupInstance(folder)
    const saved = { name: 'old', readOnly: false, endpoint: lab.ssh('node1', 'admin') }
    connectionId = (await swarmdeck.clusters.add(saved)).id
    // Trust node2's host key by saving a node connection. The cluster connection already trusts node1's key.
    const nodeId = await lab.exec('node2', 'docker', 'info', '--format', '{{.Swarm.NodeID}}')
    await swarmdeck.clusters.get(connectionId).feed.synced(signal)
    await swarmdeck.nodeConnections.set(connectionId, nodeId.trim(), lab.ssh('node2', 'admin'), signal)
  })
  afterAll(async () => {
    await swarmdeck.end()
    await lab.down()
    removeFolder(folder)
  })

  const names = async (): Promise<string> => {
    const format = '{{.Hostname}} {{.Status}}{{.ManagerStatus}}'
    const listed = await lab.exec('node1', 'docker', 'node', 'ls', '--format', format)
    return listed.trim().split('\n').sort().join(', ')
  }

  it('adds a manager and a worker, and tests the overlay network with the existing nodes', async () => {
    const nodes = ['node4', 'node3']
    const machines = labServers(lab, nodes, 'admin')
    const id = await labDraft(swarmdeck, lab, nodes, 1, { machines }, connectionId)
    const done = await runSetup(swarmdeck, id)
    expect([done.operation.state, failedSteps(done.operation)]).toEqual(['converged', []])
    expect(await names()).toBe('node1 ReadyLeader, node2 Ready, node3 Ready, node4 ReadyReachable')
    expect(findStep(done, 'Test the network').detail).toContain('12 of 12')
    const links = await swarmdeck.nodeConnections.test(connectionId, undefined, signal)
    expect(links.map(({ hostname, state }) => `${hostname} ${state.state}`).sort()).toEqual([
      'node1 ready',
      'node2 ready',
      'node3 ready',
      'node4 ready',
    ])
    expect((await undoSetup(swarmdeck, id)).setup.state).toBe('undone')
    expect(await names()).toBe('node1 ReadyLeader, node2 Ready')
  }, 400_000)
})
