// Bad days on real machines: power loss, a cut cable, a closed port, the program's end; and what undo leaves there.
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest'
import { canStartLab, freshLab, type FreshLab } from '../../../../e2e/lab/freshLab.ts'
import type { Operation } from '../../../shared/model/operation.ts'
import { swarmOptions } from '../../../shared/model/setup.ts'
import { eventually } from '../../../testing/lab/eventually.ts'
import {
  failed,
  freshFolder,
  labDraft,
  openProgram,
  powerOn,
  removeFolder,
  type LabProgram,
} from '../../../testing/lab/setupApp.ts'
import { caller, ended, ran, stepOf, undone, type Ended } from '../../../testing/setup/programFixture.ts'

const nodes = ['node1', 'node2', 'node3', 'node4']
const autolock = { options: swarmOptions.parse({ autolock: true }) }

describe.skipIf(!canStartLab)('a run that is disturbed, on the lab', () => {
  let lab: FreshLab
  let folder: string
  let program: LabProgram

  beforeAll(async () => {
    lab = await freshLab({ hosts: 4 })
  })
  afterAll(() => lab.down())
  beforeEach(async () => {
    folder = freshFolder()
    program = await openProgram(folder)
  })
  afterEach(async (test) => {
    await program.end()
    removeFolder(folder)
    if (test.task.result?.state === 'fail') await powerOn(lab, nodes)
    await lab.lab('reset')
    await lab.exec('node1', 'iptables', '-F', 'INPUT')
  })

  /** Runs it until the step with this beginning is under way. */
  const runUntil = async (id: string, words: string): Promise<Operation> => {
    const operation = await program.setups.session(id).runner.run([], caller)
    await eventually(() => {
      const { state } = stepOf({ operation: program.operations.get(operation.id) }, words)
      if (state === 'waiting') throw new Error(`${words} has not begun`)
    })
    return operation
  }
  /** Takes it up again; all is done then. */
  const goesOn = async (id: string, gone?: readonly string[]): Promise<Ended> => {
    const done = await ran(program, id, gone)
    expect([failed(done.operation), done.operation.state, done.setup.state]).toEqual([
      [],
      'converged',
      'done',
    ])
    return done
  }
  const listed = async (): Promise<string[]> => {
    const format = '{{.Hostname}} {{.Status}} {{.ManagerStatus}}'
    const text = await lab.exec('node1', 'docker', 'node', 'ls', '--format', format)
    const lines = text.trim().split('\n')
    // The lead may have gone to another one meanwhile.
    return lines.map((line) => line.trim().replace('Leader', 'Reachable')).sort()
  }
  const whole = ['node1 Ready Reachable', 'node2 Ready Reachable', 'node3 Ready Reachable', 'node4 Ready']
  const state = async (node: string): Promise<string> =>
    (await lab.exec(node, 'docker', 'info', '--format', '{{.Swarm.LocalNodeState}}')).trim()
  const states = (): Promise<string[]> => Promise.all(nodes.map(state))

  it.each([
    ['the power loss of the second manager, which takes the majority', 'node2', 'kill', 'start'],
    // Also where it was cut between the engine's request and its certificate, which leaves a neverJoined node in the list.
    ['a cut cable', 'node3', 'cut', 'heal'],
  ])(
    'by %s stops and names it; once that is back it goes on',
    async (_, node, verb, remedy) => {
      const id = await labDraft(program, lab, nodes, 3)
      const run = await runUntil(id, `Join ${node}`)
      await lab.lab(verb, node)
      const { operation, setup } = await ended(program, run, id)
      expect([operation.state, setup.state]).toEqual(['failed', 'stopped'])
      expect(operation.error?.message).toContain(node)
      await lab.lab(remedy, node)
      await goesOn(id)
      expect(await listed()).toEqual(whole)
    },
    600_000,
  )

  it('by machines that never come back goes on without them, also where one took the majority with it', async () => {
    const id = await labDraft(program, lab, nodes, 3)
    const run = await runUntil(id, 'Join node2')
    await Promise.all(['node2', 'node4'].map((node) => lab.lab('kill', node)))
    await ended(program, run, id)
    expect(failed((await ran(program, id)).operation)).toEqual([
      expect.stringMatching(/^Join node2 /),
      expect.stringMatching(/^Join node4 /),
    ])
    const half = await ran(program, id, ['node2'])
    expect(failed(half.operation)).toEqual([expect.stringMatching(/^Join node4 /)])
    await goesOn(id, ['node4'])
    expect(await listed()).toEqual(['node1 Ready Reachable', 'node3 Ready Reachable'])
    await Promise.all(['node2', 'node4'].map((node) => lab.lab('start', node)))
  }, 900_000)

  it('by a second manager that forgets its half join begins the cluster anew on the first, and goes on', async () => {
    // A locked manager could not do that: autolock waits until all are in.
    const id = await labDraft(program, lab, nodes, 3, autolock)
    await runUntil(id, 'Join node2')
    // Its engine was asked: the join goes on without the program.
    await eventually(async () => expect(await state('node2')).not.toBe('inactive'))
    await program.end()
    await eventually(async () => expect(await listed()).toContain('node2 Ready Reachable'))
    await lab.exec('node2', 'sh', '-c', 'mv /var/lib/docker/swarm /var/lib/docker/lost')
    await lab.lab('kill', 'node2')
    await lab.lab('start', 'node2')
    await eventually(async () => expect(await state('node2')).toBe('inactive'))
    program = await openProgram(folder)
    await goesOn(id)
    expect(await listed()).toEqual(whole)
  }, 600_000)

  it('by the power loss of a first manager that comes back locked unlocks it and goes on', async () => {
    const id = await labDraft(program, lab, nodes.slice(0, 3), 3, autolock)
    const run = await runUntil(id, 'Test the network')
    // As where the answer to this run's own request for it is lost.
    await lab.exec('node1', 'docker', 'swarm', 'update', '--autolock=true')
    program.operations.detach(run.id)
    await ended(program, run, id)
    await lab.lab('kill', 'node1')
    await lab.lab('start', 'node1')
    await eventually(async () => expect(await state('node1')).toBe('locked'))
    await goesOn(id)
    expect((await states()).slice(0, 3)).toEqual(['active', 'active', 'active'])
    const told = (await lab.exec('node1', 'docker', 'swarm', 'unlock-key', '-q')).trim()
    expect(program.setups.unlockKey(id)).toBe(told)
  }, 600_000)

  it('by the power loss of a first manager that somebody made lock itself is undone there, too', async () => {
    const id = await labDraft(program, lab, nodes.slice(0, 2), 1)
    const run = await runUntil(id, 'Join node2')
    await lab.exec('node1', 'docker', 'swarm', 'update', '--autolock=true')
    await lab.lab('kill', 'node1')
    await ended(program, run, id)
    await lab.lab('start', 'node1')
    await eventually(async () => expect(await state('node1')).toBe('locked'))
    expect((await undone(program, id)).setup.state).toBe('undone')
    expect((await states()).slice(0, 2)).toEqual(['inactive', 'inactive'])
  }, 600_000)

  it('by a closed port names the machine that cannot join; opened, it goes on', async () => {
    const rule = ['INPUT', '-p', 'tcp', '--dport', '2377', '-s', lab.address('node4'), '-j', 'DROP']
    const id = await labDraft(program, lab, nodes, 1)
    await lab.exec('node1', 'iptables', '-I', ...rule)
    const { operation } = await ran(program, id)
    expect(failed(operation)).toEqual([expect.stringMatching(/^Join node4 /)])
    expect(['timeout', 'docker.unreachable']).toContain(operation.error?.code)
    await lab.exec('node1', 'iptables', '-D', ...rule)
    await goesOn(id)
    expect(await listed()).toEqual(['node1 Ready Reachable', 'node2 Ready', 'node3 Ready', 'node4 Ready'])
  }, 600_000)

  it('by an engine that does not find the others on the overlay has it started again', async () => {
    const id = await labDraft(program, lab, nodes, 3)
    const closed = ['tcp', 'udp'].map((protocol) => `iptables -I INPUT -p ${protocol} --dport 7946 -j DROP`)
    // Until its engine starts anew it hears nobody; the service's script reads this file.
    const untilStart = `${closed.join('; ')}; echo 'iptables -F INPUT' >>/etc/default/docker`
    await lab.exec('node3', 'sh', '-c', untilStart)
    expect(stepOf(await goesOn(id), 'Test the network').detail).toContain('12 of 12')
    expect(await lab.exec('node3', 'iptables', '-S', 'INPUT')).not.toContain('7946')
    expect(await listed()).toEqual(whole)
  }, 600_000)

  it('by the user in the middle of the test leaves nothing of that test, and undo nothing of the swarm', async () => {
    const id = await labDraft(program, lab, nodes, 1)
    const run = await runUntil(id, 'Test the network')
    await eventually(async () =>
      expect(await lab.exec('node1', 'docker', 'service', 'ls', '-q')).not.toBe(''),
    )
    program.operations.detach(run.id)
    const { operation, setup } = await ended(program, run, id)
    expect([operation.state, setup.state]).toEqual(['stopped', 'stopped'])
    expect(await lab.exec('node1', 'docker', 'service', 'ls', '-q')).toBe('')
    // The swarm has forgotten it; each node drops it with its last container.
    await eventually(async () => {
      const left = await lab.exec('node1', 'docker', 'network', 'ls', '--filter', 'name=swarmdeck')
      expect(left.trim().split('\n')).toHaveLength(1)
    })
    expect((await undone(program, id)).setup.state).toBe('undone')
    expect(await states()).toEqual(['inactive', 'inactive', 'inactive', 'inactive'])
  }, 600_000)
})
