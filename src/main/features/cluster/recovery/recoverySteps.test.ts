import { describe, expect, it } from 'vitest'
import type { ManagerDiagnosis } from '#shared/model/swarm/swarm.ts'
import type { RecoveryContext, RecoveryStep, ProbedManager } from './recoveryContext.ts'
import { recoverySteps } from './recoverySteps.ts'

const manager = (
  number: number,
  state: ManagerDiagnosis['state'],
  overrides: Partial<ProbedManager> = {},
): ProbedManager => ({
  nodeId: `n${number}`,
  name: `node${number}`,
  address: `10.0.0.1${number}:2377`,
  state,
  detail: `It is ${state}`,
  error: null,
  seesLeader: false,
  ...overrides,
})
const context = (
  managers: readonly ProbedManager[],
  overrides: Partial<RecoveryContext> = {},
): RecoveryContext => ({
  quorum: false,
  connected: 'manager',
  name: 'node1',
  address: '10.0.0.11:2377',
  managers,
  downNodes: [],
  backup: null,
  ...overrides,
})
const kinds = (steps: readonly RecoveryStep[]): string[] =>
  steps.map(({ kind, manager: index }) => (index === null ? kind : `${kind} ${index}`))
const kindsOf = (managers: readonly ProbedManager[], overrides: Partial<RecoveryContext> = {}): string[] =>
  kinds(recoverySteps(context(managers, overrides)))
const backup = { id: 'b1', at: '2026-01-31T10:00:00.000Z', node: 'node2' }
const connectedManager = manager(1, 'connected')

describe('a damaged Raft state', () => {
  const damaged = manager(1, 'damaged')
  const broken = { connected: 'broken' } as const

  it('on the only manager leads to a restore or rebuild, never to a restart', () => {
    expect(kindsOf([damaged], broken)).toEqual(['rebuild 0'])
    expect(kindsOf([damaged], { ...broken, backup })).toEqual(['restore', 'rebuild 0'])
  })

  it('is replaced from the other managers if they have a leader', () => {
    const leader = manager(2, 'running', { seesLeader: true })
    const steps = recoverySteps(context([damaged, leader], { ...broken, backup }))
    expect(kinds(steps)).toEqual(['rejoin 0'])
    expect(steps[0]?.commands.join('\n')).toMatch(/# on node2\n.*demote n1\n[^]*join .* 10.0.0.12:2377/)
    expect(kindsOf([connectedManager, manager(2, 'damaged')], { quorum: true })).toEqual(['rejoin 1'])
  })

  it('prefers the copies of other managers to a rebuild', () => {
    const steps = recoverySteps(context([damaged, manager(2, 'running'), manager(3, 'locked')], broken))
    expect(kinds(steps)).toEqual(['unlock 2', 'reach 1', 'rebuild 0'])
    expect(steps.at(-1)?.detail).toContain('only if no other manager')
  })
})

describe('recovery steps', () => {
  it('lists safe steps first and forcing a new cluster last', () => {
    expect(
      kindsOf([
        connectedManager,
        manager(2, 'locked'),
        manager(3, 'engineDown'),
        manager(4, 'unreachable'),
        manager(5, 'unknown'),
      ]),
    ).toEqual(['reach 3', 'reach 4', 'start 2', 'unlock 1', 'force 0', 'rejoin'])
  })

  it.each<[string, ProbedManager[], string[]]>([
    [
      'both others are off',
      [connectedManager, manager(2, 'unreachable'), manager(3, 'unreachable')],
      ['reach 1', 'reach 2', 'force 0', 'rejoin'],
    ],
    [
      'Docker is down on one manager',
      [connectedManager, manager(2, 'engineDown'), manager(3, 'running')],
      ['start 1', 'force 0', 'rejoin'],
    ],
    [
      'two are locked after a power loss',
      [connectedManager, manager(2, 'locked'), manager(3, 'locked')],
      ['unlock 1', 'unlock 2', 'force 0', 'rejoin'],
    ],
    ['one of two is off', [connectedManager, manager(2, 'unreachable')], ['reach 1', 'force 0', 'rejoin']],
    [
      'the others left',
      [connectedManager, manager(2, 'otherSwarm'), manager(3, 'otherSwarm')],
      ['force 0', 'rejoin'],
    ],
    ['it is the only one', [connectedManager], ['force 0']],
  ])('plans the steps when %s', (_, managers, expected) => {
    expect(kindsOf(managers)).toEqual(expected)
  })

  it('offers to unlock the connected manager, and notes that forcing needs the key', () => {
    const managers = [manager(1, 'locked'), manager(2, 'locked'), manager(3, 'unreachable')]
    const steps = recoverySteps(context(managers, { connected: 'locked' }))
    expect(kinds(steps)).toEqual(['reach 2', 'unlock 0', 'unlock 1', 'force 0', 'rejoin'])
    expect(steps[1]?.commands).toEqual(['docker swarm unlock'])
    expect(steps[2]?.commands).toEqual(['ssh -t 10.0.0.12 docker swarm unlock'])
    expect(steps[3]?.detail).toContain('requires the unlock key')
  })

  it('offers a restore only if a new cluster cannot be forced', () => {
    const others = [manager(2, 'unreachable'), manager(3, 'unreachable')]
    expect(kindsOf([connectedManager, ...others], { backup })).not.toContain('restore')
    expect(kindsOf([manager(1, 'partDown'), ...others], { connected: 'broken', backup })).toEqual([
      'reach 1',
      'reach 2',
      'start 0',
      'restore',
      'rejoin',
    ])
    expect(kindsOf(others, { connected: 'outside', backup })).toEqual([
      'reach 0',
      'reach 1',
      'restore',
      'rejoin',
    ])
  })

  it('restores with Docker stopped and keeps the previous state', () => {
    const steps = recoverySteps(context([manager(1, 'partDown')], { connected: 'broken', backup }))
    expect(steps[0]).toMatchObject({ title: 'Restart Docker on node1' })
    expect(steps[0]?.commands[0]).toBe('sudo systemctl restart docker')
    expect(steps.find(({ kind }) => kind === 'restore')?.commands).toEqual([
      'sudo systemctl stop docker.socket docker.service',
      'sudo mv /var/lib/docker/swarm /var/lib/docker/swarm.before-restore',
      'sudo tar -C /var/lib/docker -xzf b1.tar.gz',
      'sudo rm /var/lib/docker/swarm/docker-state.json',
      'sudo systemctl start docker.socket docker.service',
      'docker swarm init --force-new-cluster',
    ])
  })

  it('offers no last resort on a non-manager without a backup', () => {
    expect(kindsOf([manager(2, 'unreachable')], { connected: 'outside' })).toEqual(['reach 0'])
    expect(kindsOf([], { connected: 'outside' })).toEqual([])
  })

  it('mentions the backup as a fallback if forcing a new cluster fails', () => {
    const steps = recoverySteps(context([connectedManager, manager(2, 'unreachable')], { backup }))
    expect(steps.find(({ kind }) => kind === 'force')?.detail).toContain('2026-01-31 10:00 UTC')
  })

  it('does not offer to force a new cluster if other managers still have a leader', () => {
    const partitioned = [
      connectedManager,
      manager(2, 'running', { seesLeader: true }),
      manager(3, 'running', { seesLeader: true }),
    ]
    const steps = recoverySteps(context(partitioned, { backup }))
    expect(kinds(steps)).toEqual(['reach 1'])
    expect(steps[0]?.detail).toContain('do not force a new cluster')
    expect(kindsOf([manager(1, 'locked'), ...partitioned.slice(1)], { connected: 'locked' })).toEqual([
      'unlock 0',
    ])
    expect(kindsOf(partitioned.slice(1), { connected: 'outside', backup })).toEqual(['reach 0'])
    const broken = recoverySteps(
      context([manager(1, 'partDown'), ...partitioned.slice(1)], { connected: 'broken', backup }),
    )
    expect(kinds(broken)).toEqual(['reach 1', 'start 0'])
    expect(broken[0]?.detail).toContain('force that node to leave the swarm and rejoin')
  })

  it('shows how each recovered manager affects quorum', () => {
    const five = [
      connectedManager,
      manager(2, 'engineDown'),
      manager(3, 'engineDown'),
      manager(4, 'unreachable'),
      manager(5, 'otherSwarm'),
    ]
    const [first] = recoverySteps(context(five))
    expect(first?.detail).toBe(
      'It is unreachable. Power it on or fix its network connection. Once this node is back, 2 of 5 managers will be up, but quorum requires 3.',
    )
    const three = [connectedManager, manager(2, 'engineDown'), manager(3, 'unreachable')]
    expect(recoverySteps(context(three))[1]?.detail).toBe(
      'It is engineDown. Once this node is back, 2 of 3 managers will be up, which restores quorum without data loss.',
    )
  })

  it('states whether enough managers can be recovered', () => {
    const force = (managers: readonly ProbedManager[]): string =>
      recoverySteps(context(managers)).find(({ kind }) => kind === 'force')?.detail ?? ''
    expect(force([connectedManager, manager(2, 'unreachable'), manager(3, 'otherSwarm')])).toContain(
      'Do this only if',
    )
    expect(force([connectedManager, manager(2, 'otherSwarm'), manager(3, 'otherSwarm')])).toContain(
      'Too few managers can be recovered',
    )
  })

  it('provides ready-to-run commands for each node', () => {
    const steps = recoverySteps(
      context([connectedManager, manager(2, 'unreachable'), manager(3, 'engineDown')]),
    )
    expect(steps.map(({ commands }) => commands)).toEqual([
      ['ping -c 3 10.0.0.12', 'ssh 10.0.0.12'],
      ['ssh 10.0.0.13 sudo systemctl start docker', 'ssh 10.0.0.13 sudo journalctl -u docker -n 50'],
      ['docker swarm init --force-new-cluster --advertise-addr 10.0.0.11'],
      [
        '# on node2',
        'docker swarm leave --force',
        'docker swarm join --token SWMTKN-1-… 10.0.0.11:2377',
        '# on node3',
        'docker swarm leave --force',
        'docker swarm join --token SWMTKN-1-… 10.0.0.11:2377',
      ],
    ])
  })

  it('restarts Docker if it responds, and starts it if it does not', () => {
    const steps = recoverySteps(context([connectedManager, manager(2, 'partDown'), manager(3, 'engineDown')]))
    expect(steps.slice(0, 2).map(({ title, commands }) => [title, commands[0]])).toEqual([
      ['Start Docker on node3', 'ssh 10.0.0.13 sudo systemctl start docker'],
      ['Restart Docker on node2', 'ssh 10.0.0.12 sudo systemctl restart docker'],
    ])
  })

  it('does not rejoin the node that starts the new cluster', () => {
    const steps = recoverySteps(
      context([manager(1, 'locked'), manager(2, 'unreachable')], { connected: 'locked' }),
    )
    expect(steps.at(-1)?.commands.filter((line) => line.startsWith('#'))).toEqual(['# on node2'])
  })

  it('has nothing to do if the swarm has a leader and all managers are up', () => {
    const steps = recoverySteps(
      context([connectedManager, manager(2, 'running'), manager(3, 'running')], { quorum: true }),
    )
    expect(kinds(steps)).toEqual(['done'])
  })

  it('recovers missing managers without forcing or restoring if there is a leader', () => {
    const managers = [connectedManager, manager(2, 'running'), manager(3, 'locked')]
    expect(kindsOf(managers, { quorum: true, backup })).toEqual(['unlock 2'])
  })

  it('warns against forcing if a manager rejects the login, since it may be running', () => {
    const steps = recoverySteps(
      context([connectedManager, manager(2, 'loginRefused'), manager(3, 'unreachable')]),
    )
    expect(kinds(steps)).toEqual(['reach 2', 'reach 1', 'force 0', 'rejoin'])
    expect(steps[1]?.detail).not.toContain('Power it on')
    expect(steps[1]?.detail).toContain('Fix the login problem and check again')
    expect(steps[2]?.detail).toContain('Check node2 first')
  })

  it('rejoins former managers after a forced new cluster', () => {
    const away = [{ id: 'n2', hostname: 'node2' }]
    const steps = recoverySteps(context([connectedManager], { quorum: true, downNodes: away }))
    expect(kinds(steps)).toEqual(['rejoin'])
    expect(steps[0]).toMatchObject({ title: 'Rejoin node2' })
    expect(steps[0]?.commands.at(-1)).toBe('docker node rm --force n2')
  })

  it('gives every step a unique title', () => {
    const managers = [
      connectedManager,
      manager(2, 'unreachable'),
      manager(3, 'unknown'),
      manager(4, 'engineDown'),
    ]
    const titles = recoverySteps(context(managers)).map(({ kind, title }) => kind + title)
    expect(new Set(titles).size).toBe(titles.length)
  })
})

describe('managers whose certificates have expired', () => {
  const expired = (number: number): ProbedManager =>
    manager(number, 'expired', { detail: 'Its certificate expired in April' })

  it('are recovered by forcing a new cluster from outside the swarm, not by a restart', () => {
    const steps = recoverySteps(
      context([expired(1), expired(2), expired(3)], { connected: 'broken', backup }),
    )
    expect(kinds(steps)).toEqual(['force 0', 'rejoin'])
    expect(steps[0]?.detail).toMatch(
      /^Its certificate expired in April\. If the node’s clock is wrong, correct it /,
    )
    expect(steps[0]?.detail).toContain('Too few managers can be recovered')
    expect(steps[0]?.commands).toEqual([
      'sudo systemctl stop docker.socket docker.service',
      'sudo mv /var/lib/docker/swarm/docker-state.json /var/lib/docker/docker-state.before-force.json',
      'sudo systemctl start docker.socket docker.service',
      'docker swarm init --force-new-cluster --advertise-addr 10.0.0.11',
    ])
  })

  it('are not assumed to be the last managers if the swarm is unknown', () => {
    const unknownManager = { ...expired(1), nodeId: '' }
    const [step] = recoverySteps(context([unknownManager], { connected: 'broken' }))
    expect(step?.detail).toContain(
      'only if the swarm has no leader. Otherwise, force node1 to leave the swarm and rejoin',
    )
    expect(step?.detail).not.toContain('Too few managers')
  })

  it('rejoin without forcing if the others have a leader', () => {
    const steps = recoverySteps(
      context([connectedManager, manager(2, 'running'), expired(3)], { quorum: true }),
    )
    expect(kinds(steps)).toEqual(['rejoin 2'])
    expect(steps[0]?.title).toBe('Rejoin node3')
    expect(steps[0]?.commands).toContain('docker swarm leave --force')
    const leading = manager(2, 'running', { seesLeader: true })
    const partitioned = recoverySteps(
      context([expired(1), leading, manager(3, 'running')], { connected: 'broken' }),
    )
    expect(kinds(partitioned)).toEqual(['reach 1'])
    expect(partitioned[0]?.detail).toContain('Its certificate expired in April')
  })
})
