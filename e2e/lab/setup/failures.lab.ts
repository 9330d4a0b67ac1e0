// Tests setup and undo on real servers during these failures: power loss, network outages, closed ports and
// an exit of Swarmdeck.
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest'
import { canStartLab, freshLab, type FreshLab } from '../freshLab.ts'
import type { Operation } from '#shared/state/operation.ts'
import { swarmOptions } from '#shared/model/setup/setup.ts'
import { eventually } from '#testing/lab/eventually.ts'
import {
  failedSteps,
  freshFolder,
  labDraft,
  startSetupInstance,
  powerOn,
  removeFolder,
  type SetupInstance,
} from '#testing/lab/swarmSetupApp.ts'
import {
  caller,
  waitForRun,
  runSetup,
  findStep,
  undoSetup,
  type RunResult,
} from '#testing/setup/appFixture.ts'

const nodes = ['node1', 'node2', 'node3', 'node4']
const autolock = { options: swarmOptions.parse({ autolock: true }) }

describe.skipIf(!canStartLab)('a setup with failures, on the lab', () => {
  let lab: FreshLab
  let folder: string
  let swarmdeck: SetupInstance

  beforeAll(async () => {
    lab = await freshLab({ hosts: 4 })
  })
  afterAll(() => lab.down())
  beforeEach(async () => {
    folder = freshFolder()
    swarmdeck = await startSetupInstance(folder)
  })
  afterEach(async (test) => {
    await swarmdeck.end()
    removeFolder(folder)
    if (test.task.result?.state === 'fail') await powerOn(lab, nodes)
    await lab.lab('reset')
    await lab.exec('node1', 'iptables', '-F', 'INPUT')
  })

  /** Runs the setup until the step with this title prefix has started. */
  const runUntil = async (id: string, titlePrefix: string): Promise<Operation> => {
    const operation = await swarmdeck.setups.session(id).runner.run([], caller)
    await eventually(() => {
      const { state } = findStep({ operation: swarmdeck.operations.get(operation.id) }, titlePrefix)
      if (state === 'waiting') throw new Error(`${titlePrefix} has not started`)
    })
    return operation
  }
  /** Resumes the setup and expects it to finish. */
  const resume = async (id: string, gone?: readonly string[]): Promise<RunResult> => {
    const done = await runSetup(swarmdeck, id, gone)
    expect([failedSteps(done.operation), done.operation.state, done.setup.state]).toEqual([
      [],
      'converged',
      'done',
    ])
    return done
  }
  const listNodes = async (): Promise<string[]> => {
    const format = '{{.Hostname}} {{.Status}} {{.ManagerStatus}}'
    const text = await lab.exec('node1', 'docker', 'node', 'ls', '--format', format)
    const lines = text.trim().split('\n')
    // Treat the leader like any other reachable manager, because the test may cause a new election.
    return lines.map((line) => line.trim().replace('Leader', 'Reachable')).sort()
  }
  const allReady = ['node1 Ready Reachable', 'node2 Ready Reachable', 'node3 Ready Reachable', 'node4 Ready']
  const state = async (node: string): Promise<string> =>
    (await lab.exec(node, 'docker', 'info', '--format', '{{.Swarm.LocalNodeState}}')).trim()
  const states = (): Promise<string[]> => Promise.all(nodes.map(state))

  it.each([
    ['a power loss on the second manager that breaks the quorum', 'node2', 'kill', 'start'],
    // An outage leaves an orphaned node if it occurs between the join request and the issuing of the node
    // certificate.
    ['a network outage', 'node3', 'cut', 'heal'],
  ])(
    'stops after %s, names the server, and resumes once it is back',
    async (_, node, verb, remedy) => {
      const id = await labDraft(swarmdeck, lab, nodes, 3)
      const run = await runUntil(id, `Join ${node}`)
      await lab.lab(verb, node)
      const { operation, setup } = await waitForRun(swarmdeck, run, id)
      expect([operation.state, setup.state]).toEqual(['failed', 'stopped'])
      expect(operation.error?.message).toContain(node)
      await lab.lab(remedy, node)
      await resume(id)
      expect(await listNodes()).toEqual(allReady)
    },
    600_000,
  )

  it('continues without lost servers, even if one of them broke the quorum', async () => {
    const id = await labDraft(swarmdeck, lab, nodes, 3)
    const run = await runUntil(id, 'Join node2')
    await Promise.all(['node2', 'node4'].map((node) => lab.lab('kill', node)))
    await waitForRun(swarmdeck, run, id)
    expect(failedSteps((await runSetup(swarmdeck, id)).operation)).toEqual([
      expect.stringMatching(/^Join node2 /),
      expect.stringMatching(/^Join node4 /),
    ])
    const partial = await runSetup(swarmdeck, id, ['node2'])
    expect(failedSteps(partial.operation)).toEqual([expect.stringMatching(/^Join node4 /)])
    await resume(id, ['node4'])
    expect(await listNodes()).toEqual(['node1 Ready Reachable', 'node3 Ready Reachable'])
    await Promise.all(['node2', 'node4'].map((node) => lab.lab('start', node)))
  }, 900_000)

  it('forces a new cluster and continues if the second manager loses its swarm state', async () => {
    // Swarmdeck cannot recover a locked manager, so the setup enables autolock only after all nodes have
    // joined.
    const id = await labDraft(swarmdeck, lab, nodes, 3, autolock)
    await runUntil(id, 'Join node2')
    // Wait until Docker has received the join request. From then on, the join continues without Swarmdeck.
    await eventually(async () => expect(await state('node2')).not.toBe('inactive'))
    await swarmdeck.end()
    await eventually(async () => expect(await listNodes()).toContain('node2 Ready Reachable'))
    await lab.exec('node2', 'sh', '-c', 'mv /var/lib/docker/swarm /var/lib/docker/lost')
    await lab.lab('kill', 'node2')
    await lab.lab('start', 'node2')
    await eventually(async () => expect(await state('node2')).toBe('inactive'))
    swarmdeck = await startSetupInstance(folder)
    await resume(id)
    expect(await listNodes()).toEqual(allReady)
  }, 600_000)

  it('unlocks a first manager that is locked after a power loss, and continues', async () => {
    const id = await labDraft(swarmdeck, lab, nodes.slice(0, 3), 3, autolock)
    const run = await runUntil(id, 'Test the network')
    // Simulate the case in which Docker turned autolock on, but the setup never received the response.
    await lab.exec('node1', 'docker', 'swarm', 'update', '--autolock=true')
    swarmdeck.operations.detach(run.id)
    await waitForRun(swarmdeck, run, id)
    await lab.lab('kill', 'node1')
    await lab.lab('start', 'node1')
    await eventually(async () => expect(await state('node1')).toBe('locked'))
    await resume(id)
    expect((await states()).slice(0, 3)).toEqual(['active', 'active', 'active'])
    const actualKey = (await lab.exec('node1', 'docker', 'swarm', 'unlock-key', '-q')).trim()
    expect(swarmdeck.setups.unlockKey(id)).toBe(actualKey)
  }, 600_000)

  it('can be undone on a first manager that was locked outside Swarmdeck', async () => {
    const id = await labDraft(swarmdeck, lab, nodes.slice(0, 2), 1)
    const run = await runUntil(id, 'Join node2')
    await lab.exec('node1', 'docker', 'swarm', 'update', '--autolock=true')
    await lab.lab('kill', 'node1')
    await waitForRun(swarmdeck, run, id)
    await lab.lab('start', 'node1')
    await eventually(async () => expect(await state('node1')).toBe('locked'))
    expect((await undoSetup(swarmdeck, id)).setup.state).toBe('undone')
    expect((await states()).slice(0, 2)).toEqual(['inactive', 'inactive'])
  }, 600_000)

  it('names the server that a closed port keeps from joining, and resumes once it is open', async () => {
    const rule = ['INPUT', '-p', 'tcp', '--dport', '2377', '-s', lab.address('node4'), '-j', 'DROP']
    const id = await labDraft(swarmdeck, lab, nodes, 1)
    await lab.exec('node1', 'iptables', '-I', ...rule)
    const { operation } = await runSetup(swarmdeck, id)
    expect(failedSteps(operation)).toEqual([expect.stringMatching(/^Join node4 /)])
    expect(['timeout', 'docker.unreachable']).toContain(operation.error?.code)
    await lab.exec('node1', 'iptables', '-D', ...rule)
    await resume(id)
    expect(await listNodes()).toEqual(['node1 Ready Reachable', 'node2 Ready', 'node3 Ready', 'node4 Ready'])
  }, 600_000)

  it('restarts Docker on a node that cannot find its overlay peers', async () => {
    const id = await labDraft(swarmdeck, lab, nodes, 3)
    const closed = ['tcp', 'udp'].map((protocol) => `iptables -I INPUT -p ${protocol} --dport 7946 -j DROP`)
    // Block the gossip port until Docker restarts. Docker's init script runs /etc/default/docker, so a
    // command added to that file removes the firewall rules during the restart.
    const untilStart = `${closed.join('; ')}; echo 'iptables -F INPUT' >>/etc/default/docker`
    await lab.exec('node3', 'sh', '-c', untilStart)
    expect(findStep(await resume(id), 'Test the network').detail).toContain('12 of 12')
    expect(await lab.exec('node3', 'iptables', '-S', 'INPUT')).not.toContain('7946')
    expect(await listNodes()).toEqual(allReady)
  }, 600_000)

  it('cleans up the network test if the user stops it, and undo removes the swarm', async () => {
    const id = await labDraft(swarmdeck, lab, nodes, 1)
    const run = await runUntil(id, 'Test the network')
    await eventually(async () =>
      expect(await lab.exec('node1', 'docker', 'service', 'ls', '-q')).not.toBe(''),
    )
    swarmdeck.operations.detach(run.id)
    const { operation, setup } = await waitForRun(swarmdeck, run, id)
    expect([operation.state, setup.state]).toEqual(['stopped', 'stopped'])
    expect(await lab.exec('node1', 'docker', 'service', 'ls', '-q')).toBe('')
    // The network is removed from the swarm, but stays on each node until its last container exits.
    await eventually(async () => {
      const networks = await lab.exec('node1', 'docker', 'network', 'ls', '--filter', 'name=swarmdeck')
      expect(networks.trim().split('\n')).toHaveLength(1)
    })
    expect((await undoSetup(swarmdeck, id)).setup.state).toBe('undone')
    expect(await states()).toEqual(['inactive', 'inactive', 'inactive', 'inactive'])
  }, 600_000)
})
