// The life of nodes on real managers: roles and their quorum, drains without a gap, services spread anew; each checked
// with the docker CLI of another machine.
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest'
import { hasLab, labScript } from '../../../testing/lab/labMachines.ts'
import { eventually } from '../../../testing/lab/eventually.ts'
import { dockerOn, labApp, told, type LabApp } from '../../../testing/lab/labApp.ts'

const image = (name: string): string => `registry.lab:5000/${name}`
const docker = (...words: string[]): string => dockerOn(1, ...words)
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
const running = (service: string, count: number): Promise<number> =>
  eventually(() => expect(nodesOf(service)).toHaveLength(count))

function made(name: string, ...flags: string[]): void {
  const quick = ['--stop-grace-period', '100ms', '--update-monitor', '1s', '--restart-delay', '100ms']
  docker('service', 'create', '--detach', '--name', name, ...quick, ...flags, image('web:1.0'))
}

/** One task on node3 that does not heed the engine's request to stop. */
function stubborn(name: string, seconds: number): void {
  const place = ['--constraint', 'node.hostname==node3', '--stop-grace-period', `${seconds}s`]
  const script = "trap '' TERM; while :; do sleep 1; done"
  docker('service', 'create', '--detach', '--name', name, ...place, image('web:1.0'), 'sh', '-c', script)
}

/** Counts again and again how many tasks of a service run, until it is asked for the smallest count. */
function watched(service: string): () => Promise<number> {
  // An engine that does not answer for a moment says nothing about tasks.
  const count = `seen=$(docker service ps --format '{{.CurrentState}}' ${service}) && echo "$seen" | grep -c '^Running'`
  const script = `rm -f /tmp/enough /tmp/counts; while [ ! -e /tmp/enough ]; do ${count} >>/tmp/counts; sleep 0.1; done`
  // Whatever holds on to our pipe is waited for.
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

describe.skipIf(!hasLab)('the life of nodes, on the lab', () => {
  let lab: LabApp
  // Patiently: after a change of roles the managers may be choosing who leads, and the engine refuses to change anything.
  const clean = (): Promise<number> =>
    eventually(() => {
      const names = docker('service', 'ls', '--filter', 'name=life-', '--format', '{{.Name}}')
      if (names !== '') docker('service', 'rm', ...names.split('\n'))
      for (const node of ['node2', 'node3']) docker('node', 'update', '--availability', 'active', node)
      // One that was dead or cut off comes back a moment later.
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
    /** A manager that answers, whoever leads. */
    const counts = expect.stringMatching(/^(?:Leader|Reachable)$/)
    /**
     * Makes these the managers, whatever an earlier test left. On a busy machine the lead moves by itself: one that has it and
     * shall not is a worker for a moment. @param via a manager that stays one
     */
    const managed = (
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
          Object.fromEntries(all.map((node) => [node, wanted.includes(node) ? counts : ''])),
        )
        expect(all.filter(isRight)).toEqual(all)
      })
    afterAll(() => managed(['node1']))

    it('promotes, waits until the manager answers, and takes it back with undo', async () => {
      const seen = await lab.preview({ kind: 'node.role', node: 'node2', role: 'manager' })
      expect(seen.consequences[0]?.text).toMatch(/2 managers.*\b2\b/)
      const done = await lab.ended({ kind: 'node.role', node: 'node2', role: 'manager', from: 'worker' })
      expect(done).toMatchObject({
        state: 'converged',
        commands: ['docker node promote node2'],
        ending: 'detach',
      })
      // Its own engine takes a moment until it answers as a manager.
      await eventually(() => expect(managersSeenBy(2)).toMatchObject({ node1: 'Leader', node2: 'Reachable' }))
      await expect(
        lab.run({ kind: 'node.role', node: 'node2', role: 'manager', from: 'worker' }),
      ).rejects.toMatchObject({ code: 'engine.conflict', details: { was: 'worker', now: 'manager' } })
      if (done.undo === null) throw new Error('no way back')
      expect(await lab.ended(done.undo)).toMatchObject({ state: 'converged' })
      expect(managersSeenBy(1)).toMatchObject({ node1: 'Leader', node2: '' })
    })

    it('never demotes the last manager', async () => {
      await managed(['node1'])
      const last = { kind: 'node.role', node: 'node1', role: 'worker', force: true } as const
      await expect(lab.preview(last)).rejects.toMatchObject({ code: 'swarm.lastManager' })
      await expect(lab.run(last)).rejects.toMatchObject({ code: 'swarm.lastManager' })
      expect(managersSeenBy(1)).toMatchObject({ node1: 'Leader' })
    })

    it('refuses to demote while another manager is dead, though the engine would still do it', async () => {
      for (const node of ['node2', 'node3']) await lab.ended({ kind: 'node.role', node, role: 'manager' })
      // One that dies before it has read who the others are never becomes a manager that counts.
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
        await eventually(() => expect(managersSeenBy(2)).toMatchObject({ node1: counts, node2: counts }))
        const [entry] = await lab.app.handlers.actions.audit({ limit: 1 }, lab.context)
        expect(entry).toMatchObject({ what: 'node.role', outcome: 'refused', target: 'node2' })
      } finally {
        labScript('start', 'node3')
      }
      await eventually(() => expect(managersSeenBy(1)['node3']).toBe('Reachable'))
    })

    it('demotes the leader that the connection leads to, and says that it needs another manager', async () => {
      await managed(all, (node) => node === 'node1')
      const seen = await lab.preview({ kind: 'node.role', node: 'node1', role: 'worker' })
      expect(seen.consequences.map(({ text }) => text)).toEqual(
        expect.arrayContaining(['node1 leads.', 'This connection leads to node1.']),
      )
      // It waits until node3, which was dead a moment ago, has read who the others are.
      const done = await lab.ended({ kind: 'node.role', node: 'node1', role: 'worker' })
      try {
        expect(done).toMatchObject({ state: 'converged', undo: null })
        expect(done.detail).toMatch(/another manager/)
        // Who follows the leader may hear of it a moment later.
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

    it('demotes a leader elsewhere: the lead moves on, and the last of the others goes too', async () => {
      await managed(all, (node) => node !== 'node1', 2)
      const [leader = ''] = Object.entries(managersSeenBy(1)).find(([, status]) => status === 'Leader') ?? []
      expect(leader).not.toBe('node1')
      await eventually(async () => {
        await lab.preview({ kind: 'node.role', node: leader, role: 'worker' })
      })
      const done = await lab.ended({ kind: 'node.role', node: leader, role: 'worker' })
      expect(done).toMatchObject({
        state: 'converged',
      })
      await eventually(() => expect(managersSeenBy(1)[leader]).toBe(''))
      const other = leader === 'node2' ? 'node3' : 'node2'
      await eventually(async () => {
        await lab.preview({ kind: 'node.role', node: other, role: 'worker' })
      })
      await lab.ended({ kind: 'node.role', node: other, role: 'worker' })
      await eventually(() => expect(managersSeenBy(1)).toEqual({ node1: 'Leader', node2: '', node3: '' }))
    })
  })

  describe('drains', () => {
    it('leaves a gap without a second task, and none with one', async () => {
      for (const scaleUpFirst of [false, true]) {
        // It runs once it is healthy, three seconds after its start: long enough for the gap to be seen, and for what closes it
        // to be told from luck. A drain heeds no restart delay.
        const slowly = ['--health-cmd', 'ls', '--health-interval', '3s']
        made('life-one', '--constraint', 'node.hostname!=node1', ...slowly)
        await running('life-one', 1)
        const [node = ''] = nodesOf('life-one')
        const smallest = watched('life-one')
        const done = await lab.ended({ kind: 'node.drain', node, from: 'active', scaleUpFirst })
        expect(done, told(done)).toMatchObject({ state: 'converged', ending: 'stop' })
        expect(nodesOf('life-one')).not.toContain(node)
        await running('life-one', 1)
        expect(await smallest()).toBe(scaleUpFirst ? 1 : 0)
        expect(replicasOf('life-one')).toBe('1')
        expect(availabilityOf(node)).toBe('drain')
        if (scaleUpFirst) expect(done.steps.map(({ state }) => state)).toEqual(Array(6).fill('done'))
        if (done.undo === null) throw new Error('no way back')
        expect(await lab.ended(done.undo)).toMatchObject({ state: 'converged' })
        expect(availabilityOf(node)).toBe('active')
        docker('service', 'rm', 'life-one')
      }
    })

    it('stopped while second tasks start: takes them back, leaves the node paused, and offers to activate', async () => {
      // The second task is watched for so long: it is stopped before.
      made('life-stop', '--constraint', 'node.hostname!=node1', '--update-monitor', '60s')
      await running('life-stop', 1)
      const [node = ''] = nodesOf('life-stop')
      const drain = await lab.run({ kind: 'node.drain', node, scaleUpFirst: true })
      await lab.until(drain, ({ steps }) => steps[2]?.state === 'running')
      expect(replicasOf('life-stop')).toBe('2')
      const stopped = await lab.stop(drain)
      expect(stopped, told(stopped)).toMatchObject({ state: 'stopped' })
      expect(replicasOf('life-stop')).toBe('1')
      expect(availabilityOf(node)).toBe('pause')
      expect(stopped.steps.at(-1)).toMatchObject({ state: 'done' })
      expect(stopped.undo).toMatchObject({ kind: 'node.availability', availability: 'active' })
    })

    it('stopped while tasks leave: says that the node goes on being drained', async () => {
      stubborn('life-slow', 30)
      await running('life-slow', 1)
      const drain = await lab.run({ kind: 'node.drain', node: 'node3' })
      await lab.until(drain, ({ progress }) => progress !== null && progress.total > 0)
      expect(await lab.stop(drain)).toMatchObject({
        state: 'stopped',
        detail: expect.stringContaining('drain'),
      })
      expect(availabilityOf('node3')).toBe('drain')
    })

    it('a second task that cannot start ends it before anything was drained, and is taken back', async () => {
      dockerOn(2, 'pull', '--quiet', image('web:1.0'))
      dockerOn(2, 'tag', image('web:1.0'), 'only-here:1')
      const flags = ['--stop-grace-period', '100ms', '--restart-delay', '100ms', '--no-resolve-image']
      const place = ['--constraint', 'node.hostname!=node1', '--constraint', 'node.labels.life!=late']
      docker('node', 'update', '--label-add', 'life=late', 'node3')
      docker('service', 'create', '--detach', '--name', 'life-bad', ...flags, ...place, 'only-here:1')
      await running('life-bad', 1)
      docker('node', 'update', '--label-rm', 'life', 'node3')
      const done = await lab.ended({ kind: 'node.drain', node: 'node2', scaleUpFirst: true })
      expect(done, told(done)).toMatchObject({ state: 'failed', error: { code: 'engine.failed' } })
      expect(done.error?.message).toMatch(/life-bad.*node2/)
      expect(replicasOf('life-bad')).toBe('1')
      expect(availabilityOf('node2')).toBe('pause')
    })

    it('goes on after the cable was out in the middle of it', async () => {
      stubborn('life-cut', 25)
      await running('life-cut', 1)
      const drain = await lab.run({ kind: 'node.drain', node: 'node3' })
      await lab.until(drain, ({ progress }) => progress !== null && progress.total > 0)
      labScript('cut', 'node1')
      try {
        await lab.until(drain, ({ detail }) => detail.startsWith('Waiting for the cluster'))
      } finally {
        labScript('heal', 'node1')
      }
      const done = await lab.until(drain, ({ state }) => state !== 'running')
      expect(done, told(done)).toMatchObject({ state: 'converged' })
      expect(dockerOn(3, 'ps', '-q', '--filter', 'name=life-cut')).toBe('')
    })
  })

  describe('spreading anew', () => {
    it('restarts services one by one until they lie evenly, and stops between two', async () => {
      for (const node of ['node2', 'node3']) docker('node', 'update', '--availability', 'drain', node)
      const fast = ['--replicas', '3', '--update-parallelism', '1', '--update-delay', '0s']
      for (const name of ['life-a', 'life-b']) made(name, ...fast)
      for (const name of ['life-a', 'life-b']) await running(name, 3)
      expect(nodesOf('life-a')).toEqual(['node1', 'node1', 'node1'])
      for (const node of ['node2', 'node3']) docker('node', 'update', '--availability', 'active', node)
      const both = { kind: 'cluster.rebalance', services: ['life-a', 'life-b'] } as const
      const seen = await lab.preview({ ...both, services: [...both.services] })
      expect(seen.consequences[0]).toMatchObject({
        text: expect.stringMatching(/3 tasks.*life-a/),
        detail: expect.stringMatching(/3 on node1.*\b2\b/),
      })
      const begun = await lab.run({ ...both, services: [...both.services] })
      await lab.until(begun, ({ steps }) => steps[0]?.state === 'running')
      const stopped = await lab.stop(begun)
      expect(stopped).toMatchObject({ state: 'stopped', target: { kind: 'cluster' } })
      expect(docker('service', 'inspect', '--format', '{{.Spec.TaskTemplate.ForceUpdate}}', 'life-b')).toBe(
        '0',
      )
      await eventually(() =>
        expect(docker('service', 'inspect', '--format', '{{.UpdateStatus.State}}', 'life-a')).toBe(
          'completed',
        ),
      )
      const done = await lab.ended({ kind: 'cluster.rebalance', services: ['life-b'] })
      expect(done, told(done)).toMatchObject({ state: 'converged' })
      expect(nodesOf('life-a')).toEqual(['node1', 'node2', 'node3'])
      expect(nodesOf('life-b')).toEqual(['node1', 'node2', 'node3'])
    })
  })
})
