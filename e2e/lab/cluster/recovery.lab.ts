// Quorum loss on real managers: the diagnosis of each manager, and forcing a new cluster with and without autolock.
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { canStartLab, freshLab, type FreshLab } from '../freshLab.ts'
import { formatOperation } from '#testing/lab/labApp.ts'
import { freshFolder, startLabInstance, removeFolder, type LabInstance } from '#testing/lab/isolatedLabApp.ts'
import { eventually } from '#testing/lab/eventually.ts'

describe.skipIf(!canStartLab)('quorum recovery, on the lab', { timeout: 420_000 }, () => {
  const folder = freshFolder()
  let lab: FreshLab
  let swarmdeck: LabInstance
  let connection = ''
  const docker = async (node: string, ...args: string[]): Promise<string> =>
    (await lab.exec(node, 'docker', ...args)).trim()
  const states = async (): Promise<string[]> =>
    (await swarmdeck.recovery(connection)).managers.map(({ name, state }) => `${name} ${state}`)
  const kinds = async (): Promise<string[]> =>
    (await swarmdeck.recovery(connection)).steps.map(({ kind }) => kind)
  const waitForNoLeader = (): Promise<number> =>
    eventually(async () => {
      expect(await lab.exec('node1', 'sh', '-c', 'docker node ls 2>&1 || :')).toContain(
        'does not have a leader',
      )
    })
  const listNodes = (): Promise<string> =>
    docker('node1', 'node', 'ls', '--format', '{{.Hostname}} {{.Status}} {{.ManagerStatus}}')
  const expectNodesConnected = async (): Promise<void> => {
    const links = await swarmdeck.app.handlers.nodes.testLink({ connectionId: connection }, swarmdeck.context)
    expect(links.map(({ state }) => state.state)).toEqual(['ready', 'ready', 'ready'])
  }
  /** Uses a long timeout, because Docker 20.10 managers can take two minutes to reconnect after a long outage. */
  const waitForAllManagers = (): Promise<number> =>
    eventually(async () => {
      const now = await docker('node1', 'node', 'ls', '--format', '{{.Status}} {{.ManagerStatus}}')
      expect(now.split('\n').filter((line) => /^Ready (?:Leader|Reachable)$/.test(line))).toHaveLength(3)
    }, 180_000)
  /** Retries, because the leader may reject changes just after another role change. */
  const promoteBoth = (): Promise<number> =>
    eventually(async () => void (await docker('node1', 'node', 'promote', 'node2', 'node3')))

  beforeAll(async () => {
    lab = await freshLab({ hosts: 3, managers: 3 })
    swarmdeck = await startLabInstance(lab, folder)
    connection = await swarmdeck.connect('node1')
    await docker(
      'node1',
      'service',
      'create',
      '--detach',
      '--stop-grace-period=1s',
      '--name',
      'web',
      '--replicas',
      '3',
      'registry.lab:5000/web:1.0',
    )
    // The preview's result is unused. The call only waits until Swarmdeck has loaded the cluster state,
    // including the nodes.
    await swarmdeck.preview(connection, { kind: 'swarm.backup', node: 'node2' })
    await eventually(expectNodesConnected)
  })
  afterAll(async () => {
    await swarmdeck.close()
    await lab.down()
    removeFolder(folder)
  })

  it('has nothing to do, and refuses to force a new cluster, while there is a quorum', async () => {
    expect(await swarmdeck.recovery(connection)).toMatchObject({ quorum: true, needed: 2, up: 3 })
    expect(await kinds()).toEqual(['done'])
    await expect(swarmdeck.run(connection, { kind: 'swarm.forceNew' })).rejects.toMatchObject({
      code: 'engine.conflict',
    })
  })

  it('reports each manager’s problem and the steps to fix it', async () => {
    await lab.exec('node2', 'service', 'docker', 'stop')
    await lab.lab('kill', 'node3')
    await waitForNoLeader()
    expect(await states()).toEqual(['node1 connected', 'node2 engineDown', 'node3 unreachable'])
    expect(await swarmdeck.recovery(connection)).toMatchObject({ quorum: false, needed: 2, up: 1 })
    expect(await kinds()).toEqual(['reach', 'start', 'force', 'rejoin'])
  })

  it('shows the end of Docker’s log if Docker does not start', async () => {
    const { managers } = await swarmdeck.recovery(connection)
    const node = managers.find(({ name }) => name === 'node2')?.nodeId ?? ''
    await lab.exec(
      'node2',
      'sh',
      '-c',
      'cd /etc/docker && cp -p daemon.json kept && echo nonsense >daemon.json',
    )
    const finished = await swarmdeck.runToEnd(connection, { kind: 'swarm.startEngine', node, name: 'node2' })
    await lab.exec('node2', 'sh', '-c', 'cd /etc/docker && mv kept daemon.json')
    expect(finished.state, formatOperation(finished)).toBe('failed')
    expect(finished.error?.code).toBe('docker.notRunning')
    expect(finished.error?.message).toContain('node2')
    expect(formatOperation(finished)).toContain('daemon.json')
    expect(await states()).toContain('node2 engineDown')
  })

  it('regains the quorum by starting Docker over SSH', async () => {
    const { managers } = await swarmdeck.recovery(connection)
    const node = managers.find(({ name }) => name === 'node2')?.nodeId ?? ''
    const action = { kind: 'swarm.startEngine', node, name: 'node2' } as const
    const preview = await swarmdeck.preview(connection, action)
    expect(preview.consequences.map(({ text }) => text)).toContainEqual(
      expect.stringContaining('service docker start'),
    )
    const finished = await swarmdeck.runToEnd(connection, action)
    expect(finished.state, formatOperation(finished)).toBe('converged')
    // Docker is running, but the managers may not have reconnected yet.
    await eventually(async () => {
      expect(await docker('node2', 'info', '--format', '{{.Swarm.LocalNodeState}}')).toBe('active')
    })
    const [audited] = await swarmdeck.app.handlers.actions.audit({ limit: 1 }, swarmdeck.context)
    expect(audited).toMatchObject({ what: 'swarm.startEngine' })
    await eventually(async () => expect((await swarmdeck.recovery(connection)).quorum).toBe(true))
    await lab.lab('start', 'node3')
    await waitForAllManagers()
  })

  it('remembers the managers after Swarmdeck restarts', async () => {
    await lab.lab('kill', 'node2')
    await lab.lab('kill', 'node3')
    await waitForNoLeader()
    await swarmdeck.close()
    swarmdeck = await startLabInstance(lab, folder)
    connection = await swarmdeck.connect('node1')
    expect(await states()).toEqual(['node1 connected', 'node2 unreachable', 'node3 unreachable'])
  })

  it('lists the lost managers in the preview of a forced new cluster', async () => {
    const preview = await swarmdeck.preview(connection, { kind: 'swarm.forceNew' })
    expect(preview).toMatchObject({ typedName: 'node1', destructive: true })
    expect(preview.consequences[0]?.text).toMatch(/node2 and node3|node3 and node2/)
    expect(preview.consequences[1]).toMatchObject({ tone: 'warn', text: 'Tasks on node1 will restart.' })
  })

  it('keeps nodes and services when forcing a new cluster, and restarts the node’s tasks', async () => {
    const listContainers = async () => (await docker('node1', 'ps', '-q')).split('\n').filter(Boolean)
    const before = await listContainers()
    expect(before).not.toEqual([])
    const finished = await swarmdeck.runToEnd(connection, { kind: 'swarm.forceNew' })
    expect(finished.state, formatOperation(finished)).toBe('converged')
    expect(finished.detail).toContain('Docker restarts its tasks')
    await eventually(async () => {
      const after = await listContainers()
      expect(after).not.toEqual([])
      expect(after.filter((id) => before.includes(id))).toEqual([])
    })
    expect(await listNodes()).toContain('node1 Ready Leader')
    expect(await docker('node1', 'service', 'ls', '--format', '{{.Name}}')).toBe('web')
    expect(await docker('node1', 'info', '--format', '{{.Swarm.Managers}}')).toBe('1')
    expect(formatOperation(finished)).toContain('managers will regain their role within two minutes')
    await eventually(async () => expect(await kinds()).toEqual(['rejoin']))
  })

  it('lets the other nodes rejoin as managers automatically', async () => {
    await lab.lab('start', 'node2')
    await lab.lab('start', 'node3')
    await eventually(async () => {
      const now = await listNodes()
      expect(now).toContain('node2 Ready')
      expect(now).toContain('node3 Ready')
    })
    await waitForAllManagers()
    expect(await kinds()).toEqual(['done'])
  })

  it('does not suggest a new cluster if only this manager is isolated', async () => {
    const drop = (verb: string): Promise<string> =>
      lab.exec(
        'node1',
        'sh',
        '-c',
        [2, 3]
          .map(
            (n) =>
              `iptables ${verb} INPUT -s ${lab.address(`node${n}`)} -p tcp --dport 2377 -j DROP; iptables ${verb} OUTPUT -d ${lab.address(`node${n}`)} -p tcp --dport 2377 -j DROP; iptables ${verb} INPUT -s ${lab.address(`node${n}`)} -p tcp --sport 2377 -j DROP`,
          )
          .join('; '),
      )
    await drop('-I')
    await waitForNoLeader()
    const recovery = await swarmdeck.recovery(connection)
    expect(recovery.steps.map(({ kind, manager }) => [kind, manager])).toEqual([['reach', 1]])
    await drop('-D')
    await waitForAllManagers()
  })

  it('requires the key to force a new cluster with autolock, and keeps autolock on', async () => {
    await docker('node1', 'swarm', 'update', '--autolock=true')
    const key = await docker('node1', 'swarm', 'unlock-key', '-q')
    await eventually(async () => {
      const head = await lab.exec(
        'node1',
        'head',
        '-n',
        '1',
        '/var/lib/docker/swarm/certificates/swarm-node.key',
      )
      expect(head).toContain('ENCRYPTED')
    })
    await lab.lab('kill', 'node2')
    await lab.lab('kill', 'node3')
    await waitForNoLeader()
    await expect(swarmdeck.run(connection, { kind: 'swarm.forceNew' })).rejects.toMatchObject({
      code: 'input.invalid',
      field: 'key',
    })
    const other = `SWMKEY-1-${Buffer.alloc(32, 1).toString('base64').replace('=', '')}`
    const refused = await swarmdeck.runToEnd(connection, { kind: 'swarm.forceNew', key: other })
    expect(refused.error?.code, formatOperation(refused)).toBe('swarm.unlockKeyWrong')
    const finished = await swarmdeck.runToEnd(connection, { kind: 'swarm.forceNew', key })
    expect(finished.state, formatOperation(finished)).toBe('converged')
    expect(await listNodes()).toContain('node1 Ready Leader')
    expect(await docker('node1', 'service', 'ls', '--format', '{{.Name}}')).toBe('web')
    expect(await docker('node1', 'swarm', 'unlock-key', '-q')).toBe(key)
    const head = await lab.exec(
      'node1',
      'head',
      '-n',
      '1',
      '/var/lib/docker/swarm/certificates/swarm-node.key',
    )
    expect(head).toContain('ENCRYPTED')
    expect(JSON.stringify(finished) + swarmdeck.logged.join('')).not.toContain(key)
  })

  it('reports the surviving manager as locked after a restart, and recovers it with the key', async () => {
    await lab.lab('start', 'node2')
    await lab.lab('start', 'node3')
    const key = await docker('node1', 'swarm', 'unlock-key', '-q')
    for (const node of ['node2', 'node3']) {
      await eventually(
        async () => void (await lab.exec(node, 'sh', '-c', `echo '${key}' | docker swarm unlock`)),
      )
    }
    await eventually(async () => expect(await listNodes()).toMatch(/node2 Ready[^]*node3 Ready/))
    await promoteBoth()
    await waitForAllManagers()
    await lab.lab('kill', 'node2')
    await lab.lab('kill', 'node3')
    await lab.exec('node1', 'sh', '-c', 'service docker restart')
    await eventually(async () =>
      expect(await states()).toEqual(['node1 locked', 'node2 unreachable', 'node3 unreachable']),
    )
    expect(await kinds()).toEqual(['reach', 'reach', 'unlock', 'force', 'rejoin'])
    const finished = await swarmdeck.runToEnd(connection, { kind: 'swarm.forceNew', key })
    expect(finished.state, formatOperation(finished)).toBe('converged')
    expect(await listNodes()).toContain('node1 Ready Leader')
  })
})
