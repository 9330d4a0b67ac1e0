// Role changes, zero-downtime drains and rebalancing on a real swarm, verified with the Docker CLI.
import { X509Certificate } from 'node:crypto'
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest'
import { hasLab, labScript, tryOn } from '#testing/lab/labMachines.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { dockerOn, labApp, formatOperation, type LabApp } from '#testing/lab/labApp.ts'

const image = (name: string): string => `registry.lab:5000/${name}`
const docker = (...args: string[]): string => dockerOn(1, ...args)
const managersSeenBy = (node: number): Record<string, string> =>
  Object.fromEntries(
    dockerOn(node, 'node', 'ls', '--format', '{{.Hostname}} {{.ManagerStatus}}')
      .split('\n')
      .map((line) => line.split(' '))
      .map(([name = '', status = '']) => [name, status]),
  )
const availabilityOf = (node: string): string =>
  docker('node', 'inspect', '--format', '{{.Spec.Availability}}', node)
const replicasOf = (service: string): string =>
  docker('service', 'inspect', '--format', '{{.Spec.Mode.Replicated.Replicas}}', service)
const nodesOf = (service: string): string[] =>
  docker(
    'service',
    'ps',
    '--filter',
    'desired-state=running',
    '--format',
    '{{.Node}} {{.CurrentState}}',
    service,
  )
    .split('\n')
    .filter((line) => line.includes(' Running'))
    .map((line) => line.split(' ')[0] ?? '')
    .sort()
const waitForTasks = (service: string, count: number): Promise<number> =>
  eventually(() => expect(nodesOf(service)).toHaveLength(count))

function createService(name: string, ...flags: string[]): void {
  const quick = ['--stop-grace-period', '100ms', '--update-monitor', '1s', '--restart-delay', '100ms']
  docker('service', 'create', '--detach', '--name', name, ...quick, ...flags, image('web:1.0'))
}

/** Creates a service on node3 with one task, which ignores SIGTERM. */
function createSlowStoppingService(name: string, seconds: number): void {
  const placement = ['--constraint', 'node.hostname==node3', '--stop-grace-period', `${seconds}s`]
  const script = "trap '' TERM; while :; do sleep 1; done"
  docker('service', 'create', '--detach', '--name', name, ...placement, image('web:1.0'), 'sh', '-c', script)
}

/** Polls the number of running tasks. The returned function stops polling and returns the lowest count. */
function trackMinRunning(service: string): () => Promise<number> {
  // The `&&` skips the count if `docker service ps` fails. A failed request would otherwise be recorded as
  // zero tasks.
  const count = `seen=$(docker service ps --format '{{.CurrentState}}' ${service}) && echo "$seen" | grep -c '^Running'`
  const script = `rm -f /tmp/enough /tmp/counts; while [ ! -e /tmp/enough ]; do ${count} >>/tmp/counts; sleep 0.1; done`
  // Redirect all streams, or labScript would wait for the background process.
  labScript('exec', 'node1', 'sh', '-c', `(${script}) </dev/null >/dev/null 2>&1 &`)
  return async () => {
    let counts: number[] = []
    await eventually(() => {
      counts = labScript('exec', 'node1', 'cat', '/tmp/counts').trim().split('\n').map(Number)
      expect(counts.length).toBeGreaterThan(3)
    })
    labScript('exec', 'node1', 'touch', '/tmp/enough')
    return Math.min(...counts)
  }
}

describe.skipIf(!hasLab)('the node lifecycle, on the lab', () => {
  let lab: LabApp
  // Retry, because a role change can trigger a leader election, during which Docker rejects changes.
  const clean = (): Promise<number> =>
    eventually(() => {
      const names = docker('service', 'ls', '--filter', 'name=life-', '--format', '{{.Name}}')
      if (names !== '') docker('service', 'rm', ...names.split('\n'))
      for (const node of ['node2', 'node3']) docker('node', 'update', '--availability', 'active', node)
      // A node that was killed or disconnected takes a moment to become ready.
      expect(docker('node', 'ls', '--format', '{{.Status}}')).toBe('Ready\nReady\nReady')
    })
  beforeAll(async () => {
    await clean()
    lab = await labApp()
  })
  afterAll(() => lab.close())
  afterEach(clean)

  describe('roles', () => {
    const all = ['node1', 'node2', 'node3']
    /** Matches any reachable manager, leader or not. */
    const reachable = expect.stringMatching(/^(?:Leader|Reachable)$/)
    /**
     * Makes the `wanted` nodes managers and all others workers.
     * @param via the node to send the commands to, which must stay a manager
     * @param mayLead whether a node may be the leader. On a busy host, any manager can win the election. If
     * the leader is not allowed, it is demoted briefly to force a new election.
     */
    const setManagers = (
      wanted: readonly string[],
      mayLead: (node: string) => boolean = () => true,
      via = 1,
    ): Promise<number> =>
      eventually(() => {
        const seen = managersSeenBy(via)
        const isRight = (node: string): boolean => seen[node] !== 'Leader' || mayLead(node)
        for (const node of all) {
          const verb = wanted.includes(node) && isRight(node) ? 'promote' : 'demote'
          expect(dockerOn(via, 'node', verb, node)).toContain('already')
        }
        expect(seen).toEqual(
          Object.fromEntries(all.map((node) => [node, wanted.includes(node) ? reachable : ''])),
        )
        expect(all.filter(isRight)).toEqual(all)
      })
    afterAll(() => setManagers(['node1']))

    it('promotes a node, waits until it is reachable, and can undo the promotion', async () => {
      const seen = await lab.preview({ kind: 'node.role', node: 'node2', role: 'manager' })
      expect(seen.consequences[0]?.text).toMatch(/2 managers.*\b2\b/)
      const done = await lab.runToEnd({ kind: 'node.role', node: 'node2', role: 'manager', from: 'worker' })
      expect(done).toMatchObject({
        state: 'converged',
        commands: ['docker node promote node2'],
        ending: 'detach',
      })
      // The promoted node takes a moment to accept manager requests.
      await eventually(() => expect(managersSeenBy(2)).toMatchObject({ node1: 'Leader', node2: 'Reachable' }))
      await expect(
        lab.run({ kind: 'node.role', node: 'node2', role: 'manager', from: 'worker' }),
      ).rejects.toMatchObject({ code: 'engine.conflict', details: { was: 'worker', now: 'manager' } })
      if (done.undo === null) throw new Error('The operation has no undo action.')
      expect(await lab.runToEnd(done.undo)).toMatchObject({ state: 'converged', detail: 'node2 is a worker' })
      const certificate = tryOn(2, 'cat', '/var/lib/docker/swarm/certificates/swarm-node.crt')
      expect(new X509Certificate(certificate).subject).toContain('swarm-worker')
      expect(managersSeenBy(1)).toMatchObject({ node1: 'Leader', node2: '' })
    })

    it('never demotes the last manager', async () => {
      await setManagers(['node1'])
      const last = { kind: 'node.role', node: 'node1', role: 'worker', force: true } as const
      await expect(lab.preview(last)).rejects.toMatchObject({ code: 'swarm.lastManager' })
      await expect(lab.run(last)).rejects.toMatchObject({ code: 'swarm.lastManager' })
      expect(managersSeenBy(1)).toMatchObject({ node1: 'Leader' })
    })

    it('refuses a demotion while another manager is down, although Docker would allow it', async () => {
      for (const node of ['node2', 'node3']) await lab.runToEnd({ kind: 'node.role', node, role: 'manager' })
      // Wait until node3 has received the Raft member list. If node3 is killed before that, it never counts
      // toward the quorum.
      await eventually(() => expect(managersSeenBy(3)).toMatchObject({ node1: 'Leader' }))
      labScript('kill', 'node3')
      try {
        const demotion = { kind: 'node.role', node: 'node2', role: 'worker' } as const
        const refused = expect.objectContaining({ code: 'swarm.quorumAtRisk' })
        await eventually(async () => {
          await expect(lab.preview(demotion)).rejects.toEqual(refused)
        })
        await expect(lab.run(demotion)).rejects.toEqual(refused)
        expect(await lab.preview({ ...demotion, force: true })).toMatchObject({ typedName: 'node2' })
        await eventually(() =>
          expect(managersSeenBy(2)).toMatchObject({ node1: reachable, node2: reachable }),
        )
        const [entry] = await lab.app.handlers.actions.audit({ limit: 1 }, lab.context)
        expect(entry).toMatchObject({ what: 'node.role', outcome: 'refused', target: 'node2' })
      } finally {
        labScript('start', 'node3')
      }
      await eventually(() => expect(managersSeenBy(1)['node3']).toBe('Reachable'))
    })

    it('demotes the connected leader, and reports that the connection needs another manager', async () => {
      await setManagers(all, (node) => node === 'node1')
      const seen = await lab.preview({ kind: 'node.role', node: 'node1', role: 'worker' })
      expect(seen.consequences.map(({ text }) => text)).toEqual(
        expect.arrayContaining(['node1 is the leader.', 'Swarmdeck is connected through node1.']),
      )
      // The demotion waits until node3, which just restarted, has received the member list.
      const done = await lab.runToEnd({ kind: 'node.role', node: 'node1', role: 'worker' })
      try {
        expect(done).toMatchObject({ state: 'converged', undo: null })
        expect(done.detail).toMatch(/another manager to manage the swarm$/)
        // Retry, because the other managers may see the change a moment later.
        await eventually(() => {
          const seenByOther = managersSeenBy(2)
          expect(seenByOther['node1']).toBe('')
          expect(Object.values(seenByOther)).toContain('Leader')
        })
      } finally {
        await eventually(() => void dockerOn(2, 'node', 'promote', 'node1'))
      }
      await eventually(() => expect(managersSeenBy(2)['node1']).toBe('Reachable'))
      await eventually(() => expect(managersSeenBy(1)['node1']).toBe('Reachable'))
    })

    it('demotes a leader on another node, and then the remaining extra manager', async () => {
      await setManagers(all, (node) => node !== 'node1', 2)
      const [leader = ''] = Object.entries(managersSeenBy(1)).find(([, status]) => status === 'Leader') ?? []
      expect(leader).not.toBe('node1')
      await eventually(async () => {
        await lab.preview({ kind: 'node.role', node: leader, role: 'worker' })
      })
      const done = await lab.runToEnd({ kind: 'node.role', node: leader, role: 'worker' })
      expect(done).toMatchObject({
        state: 'converged',
      })
      await eventually(() => expect(managersSeenBy(1)[leader]).toBe(''))
      const other = leader === 'node2' ? 'node3' : 'node2'
      await eventually(async () => {
        await lab.preview({ kind: 'node.role', node: other, role: 'worker' })
      })
      await lab.runToEnd({ kind: 'node.role', node: other, role: 'worker' })
      await eventually(() => expect(managersSeenBy(1)).toEqual({ node1: 'Leader', node2: '', node3: '' }))
    })
  })

  describe('drains', () => {
    it('avoids downtime only if it scales up first', async () => {
      for (const scaleUpFirst of [false, true]) {
        // The health check keeps each new task in `starting` for three seconds, so that any downtime lasts
        // long enough to detect. A restart delay would not work, because drains ignore it.
        const slowStart = ['--health-cmd', 'ls', '--health-interval', '3s']
        createService('life-one', '--constraint', 'node.hostname!=node1', ...slowStart)
        await waitForTasks('life-one', 1)
        const [node = ''] = nodesOf('life-one')
        const minRunning = trackMinRunning('life-one')
        const done = await lab.runToEnd({ kind: 'node.drain', node, from: 'active', scaleUpFirst })
        expect(done, formatOperation(done)).toMatchObject({ state: 'converged', ending: 'stop' })
        expect(nodesOf('life-one')).not.toContain(node)
        await waitForTasks('life-one', 1)
        expect(await minRunning()).toBe(scaleUpFirst ? 1 : 0)
        expect(replicasOf('life-one')).toBe('1')
        expect(availabilityOf(node)).toBe('drain')
        if (scaleUpFirst) expect(done.steps.map(({ state }) => state)).toEqual(Array(6).fill('done'))
        if (done.undo === null) throw new Error('The operation has no undo action.')
        expect(await lab.runToEnd(done.undo)).toMatchObject({ state: 'converged' })
        expect(availabilityOf(node)).toBe('active')
        docker('service', 'rm', 'life-one')
      }
    })

    it('if stopped while scaling up, scales back, leaves the node paused and offers to activate it', async () => {
      // The long monitor period leaves time to stop the drain.
      createService('life-stop', '--constraint', 'node.hostname!=node1', '--update-monitor', '60s')
      await waitForTasks('life-stop', 1)
      const [node = ''] = nodesOf('life-stop')
      const drain = await lab.run({ kind: 'node.drain', node, scaleUpFirst: true })
      await lab.until(drain, ({ steps }) => steps[2]?.state === 'running')
      expect(replicasOf('life-stop')).toBe('2')
      const stopped = await lab.stop(drain)
      expect(stopped, formatOperation(stopped)).toMatchObject({ state: 'stopped' })
      expect(replicasOf('life-stop')).toBe('1')
      expect(availabilityOf(node)).toBe('pause')
      expect(stopped.steps.at(-1)).toMatchObject({ state: 'done' })
      expect(stopped.undo).toMatchObject({ kind: 'node.availability', availability: 'active' })
    })

    it('if stopped while tasks move, reports that the node keeps draining', async () => {
      createSlowStoppingService('life-slow', 30)
      await waitForTasks('life-slow', 1)
      const drain = await lab.run({ kind: 'node.drain', node: 'node3' })
      await lab.until(drain, ({ progress }) => progress !== null && progress.total > 0)
      expect(await lab.stop(drain)).toMatchObject({
        state: 'stopped',
        detail: expect.stringContaining('drain'),
      })
      expect(availabilityOf('node3')).toBe('drain')
    })

    it('fails before draining and scales back if the extra task cannot start', async () => {
      dockerOn(2, 'pull', '--quiet', image('web:1.0'))
      dockerOn(2, 'tag', image('web:1.0'), 'only-here:1')
      const flags = ['--stop-grace-period', '100ms', '--restart-delay', '100ms', '--no-resolve-image']
      const placement = ['--constraint', 'node.hostname!=node1', '--constraint', 'node.labels.life!=late']
      docker('node', 'update', '--label-add', 'life=late', 'node3')
      docker('service', 'create', '--detach', '--name', 'life-bad', ...flags, ...placement, 'only-here:1')
      await waitForTasks('life-bad', 1)
      docker('node', 'update', '--label-rm', 'life', 'node3')
      const done = await lab.runToEnd({ kind: 'node.drain', node: 'node2', scaleUpFirst: true })
      expect(done, formatOperation(done)).toMatchObject({ state: 'failed', error: { code: 'engine.failed' } })
      expect(done.error?.message).toMatch(/life-bad.*node2/)
      expect(replicasOf('life-bad')).toBe('1')
      expect(availabilityOf('node2')).toBe('pause')
    })

    it('continues after a network outage', async () => {
      createSlowStoppingService('life-cut', 25)
      await waitForTasks('life-cut', 1)
      const drain = await lab.run({ kind: 'node.drain', node: 'node3' })
      await lab.until(drain, ({ progress }) => progress !== null && progress.total > 0)
      labScript('cut', 'node1')
      try {
        await lab.until(drain, ({ detail }) => detail.startsWith('Waiting for the cluster'))
      } finally {
        labScript('heal', 'node1')
      }
      const done = await lab.until(drain, ({ state }) => state !== 'running')
      expect(done, formatOperation(done)).toMatchObject({ state: 'converged' })
      expect(dockerOn(3, 'ps', '-q', '--filter', 'name=life-cut')).toBe('')
    })
  })

  describe('rebalancing', () => {
    it('restarts services one by one to spread their tasks, and can stop between services', async () => {
      for (const node of ['node2', 'node3']) docker('node', 'update', '--availability', 'drain', node)
      const fast = ['--replicas', '3', '--update-parallelism', '1', '--update-delay', '0s']
      for (const name of ['life-a', 'life-b']) createService(name, ...fast)
      for (const name of ['life-a', 'life-b']) await waitForTasks(name, 3)
      expect(nodesOf('life-a')).toEqual(['node1', 'node1', 'node1'])
      for (const node of ['node2', 'node3']) docker('node', 'update', '--availability', 'active', node)
      const both = { kind: 'cluster.rebalance', services: ['life-a', 'life-b'] } as const
      const seen = await lab.preview({ ...both, services: [...both.services] })
      expect(seen.consequences[0]).toMatchObject({
        text: expect.stringMatching(/3 tasks.*life-a/),
        detail: expect.stringMatching(/3 on node1.*\b2\b/),
      })
      const started = await lab.run({ ...both, services: [...both.services] })
      const restartsOf = (name: string) =>
        docker('service', 'inspect', '--format', '{{.Spec.TaskTemplate.ForceUpdate}}', name)
      // A step is shown as running before it sends its request, so wait until Docker has accepted the restart.
      await eventually(() => expect(restartsOf('life-a')).toBe('1'))
      const stopped = await lab.stop(started)
      expect(stopped).toMatchObject({ state: 'stopped', target: { kind: 'cluster' } })
      expect(restartsOf('life-b')).toBe('0')
      await eventually(() =>
        expect(docker('service', 'inspect', '--format', '{{.UpdateStatus.State}}', 'life-a')).toBe(
          'completed',
        ),
      )
      const done = await lab.runToEnd({ kind: 'cluster.rebalance', services: ['life-b'] })
      expect(done, formatOperation(done)).toMatchObject({ state: 'converged' })
      expect(nodesOf('life-a')).toEqual(['node1', 'node2', 'node3'])
      expect(nodesOf('life-b')).toEqual(['node1', 'node2', 'node3'])
    })
  })
})
