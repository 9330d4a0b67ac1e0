// Nodes taken out of a real swarm: alive ones that are told to leave, dead ones, and one that dies on the way; each
// checked on the machine itself, which joins again after.
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest'
import type { Operation } from '../../../shared/model/operation.ts'
import { addressOfNode, hasLab, labScript, tryOn } from '../../../testing/lab/labMachines.ts'
import { eventually } from '../../../testing/lab/eventually.ts'
import { dockerOn, labApp, told, type LabApp } from '../../../testing/lab/labApp.ts'

const image = 'registry.lab:5000/web:1.0'
const docker = (...words: string[]): string => dockerOn(1, ...words)
const names = (): string[] => docker('node', 'ls', '--format', '{{.Hostname}}').split('\n').sort()
const stateOf = (node: string): string => docker('node', 'inspect', '--format', '{{.Status.State}}', node)
const swarmOn = (node: number): string => dockerOn(node, 'info', '--format', '{{.Swarm.LocalNodeState}}')

/** Whether it is a worker of the swarm that takes tasks, and knows of it. */
const isWhole = (node: number): boolean =>
  swarmOn(node) === 'active' &&
  tryOn(
    1,
    'docker',
    'node',
    'inspect',
    '--format',
    '{{.Status.State}} {{.Spec.Availability}} {{.Spec.Role}}',
    `node${node}`,
  ).trim() === 'ready active worker'

/** Whatever became of it: out of the swarm, and in again as a worker. */
async function rejoined(node: number): Promise<void> {
  // A manager that leaves before the others let it go takes their quorum along.
  await eventually(() => {
    tryOn(1, 'docker', 'node', 'demote', `node${node}`)
    const still = '{{with .ManagerStatus}}{{.Addr}}{{end}}'
    expect(tryOn(1, 'docker', 'node', 'inspect', '--format', still, `node${node}`).trim()).toBe('')
  })
  await eventually(() => {
    tryOn(node, 'docker', 'swarm', 'leave', '--force')
    expect(swarmOn(node)).toBe('inactive')
  })
  for (const [id = '', name] of docker('node', 'ls', '--format', '{{.ID}} {{.Hostname}}')
    .split('\n')
    .map((line) => line.split(' '))) {
    if (name === `node${node}`) {
      tryOn(1, 'docker', 'node', 'demote', id)
      tryOn(1, 'docker', 'node', 'rm', '--force', id)
    }
  }
  const token = docker('swarm', 'join-token', '-q', 'worker')
  const own = ['--advertise-addr', addressOfNode(node)]
  // After twenty seconds the command gives up, while its engine goes on joining.
  tryOn(node, 'docker', 'swarm', 'join', '--token', token, ...own, `${addressOfNode(1)}:2377`)
  await eventually(() => expect(stateOf(`node${node}`)).toBe('ready'))
}

function made(name: string, ...flags: string[]): void {
  docker('service', 'create', '--detach', '--name', name, '--stop-grace-period', '100ms', ...flags, image)
}
/** One task on node3 that does not heed the engine's request to stop. */
function stubborn(name: string): void {
  const place = ['--constraint', 'node.hostname==node3', '--stop-grace-period', '60s']
  const script = "trap '' TERM; while :; do sleep 1; done"
  docker('service', 'create', '--detach', '--name', name, ...place, image, 'sh', '-c', script)
}
const runsOn = (node: number): string[] => dockerOn(node, 'ps', '-q').split('\n').filter(Boolean)
const hasTask = (operation: Operation): boolean =>
  operation.progress !== null && operation.progress.total > operation.progress.done

describe.skipIf(!hasLab)('removing nodes, on the lab', () => {
  let lab: LabApp
  beforeAll(async () => {
    lab = await labApp()
  })
  afterAll(() => lab.close())
  // Also after a failure: the next test begins on the whole swarm.
  afterEach(async () => {
    const services = docker('service', 'ls', '--filter', 'name=gone-', '--format', '{{.Name}}')
    if (services !== '') docker('service', 'rm', ...services.split('\n'))
    for (const node of [2, 3]) if (!isWhole(node)) await rejoined(node)
  })

  it('empties a worker, has it leave, and removes it; nothing of the swarm runs there', async () => {
    made('gone-web', '--replicas', '3')
    await eventually(() => expect(runsOn(3).length).toBeGreaterThan(0))
    const seen = await lab.preview({ kind: 'node.remove', node: 'node3' })
    expect(seen).toMatchObject({ typedName: 'node3', destructive: true })
    expect(seen.commands).toEqual([
      'docker node update --availability drain node3',
      `ssh root@${addressOfNode(3)} docker swarm leave`,
      'docker node rm node3',
    ])
    const done = await lab.ended({ kind: 'node.remove', node: 'node3' })
    expect(done, told(done)).toMatchObject({
      state: 'converged',
      undo: null,
    })
    expect(names()).toEqual(['node1', 'node2'])
    expect(swarmOn(3)).toBe('inactive')
    expect(runsOn(3)).toEqual([])
    const [entry] = await lab.app.handlers.actions.audit({ limit: 1 }, lab.context)
    expect(entry).toMatchObject({ what: 'node.remove', outcome: 'converged', target: 'node3' })
    expect(entry?.command).toContain('docker swarm leave')
  })

  it('demotes a manager before', async () => {
    await lab.ended({ kind: 'node.role', node: 'node2', role: 'manager' })
    const done = await lab.ended({ kind: 'node.remove', node: 'node2' })
    expect(done, told(done)).toMatchObject({ state: 'converged' })
    expect(done.steps.map(({ state }) => state)).toEqual(Array(6).fill('done'))
    expect(done.commands[0]).toBe('docker node demote node2')
    expect(names()).toEqual(['node1', 'node3'])
    expect(swarmOn(2)).toBe('inactive')
  })

  it('removes a dead worker, which does not know of it', async () => {
    labScript('kill', 'node3')
    try {
      await eventually(() => expect(stateOf('node3')).toBe('down'))
      const seen = await lab.preview({ kind: 'node.remove', node: 'node3' })
      expect(seen.consequences.map(({ text }) => text)).toContainEqual(expect.stringMatching(/node3.*down/))
      const done = await lab.ended({ kind: 'node.remove', node: 'node3' })
      expect(done, told(done)).toMatchObject({ state: 'converged' })
      expect(done.detail).toContain('docker swarm leave --force')
      expect(names()).toEqual(['node1', 'node2'])
    } finally {
      labScript('start', 'node3')
    }
  })

  it('removes a dead manager of three, whose quorum is held by the others', async () => {
    for (const node of ['node2', 'node3']) await lab.ended({ kind: 'node.role', node, role: 'manager' })
    labScript('kill', 'node3')
    try {
      await eventually(() => expect(stateOf('node3')).toBe('down'))
      const done = await lab.ended({ kind: 'node.remove', node: 'node3' })
      expect(done, told(done)).toMatchObject({ state: 'converged' })
      expect(names()).toEqual(['node1', 'node2'])
    } finally {
      labScript('start', 'node3')
    }
    const back = await lab.ended({ kind: 'node.role', node: 'node2', role: 'worker' })
    expect(back).toMatchObject({ state: 'converged' })
  })

  it('goes on with a node that dies while it is emptied', async () => {
    stubborn('gone-slow')
    await eventually(() => expect(runsOn(3)).toHaveLength(1))
    const removal = await lab.run({ kind: 'node.remove', node: 'node3' })
    await lab.until(removal, hasTask)
    labScript('kill', 'node3')
    try {
      const done = await lab.until(removal, ({ state }) => state !== 'running')
      expect(done, told(done)).toMatchObject({ state: 'converged' })
      expect(done.detail).toContain('docker swarm leave --force')
      expect(done.steps.find(({ title }) => title.startsWith('Leave'))).toMatchObject({ state: 'skipped' })
      expect(names()).toEqual(['node1', 'node2'])
    } finally {
      labScript('start', 'node3')
    }
  })

  it('stopped in the middle leaves it in the swarm, set to drain', async () => {
    // It was dead a moment ago: the way to it is found first.
    await eventually(async () => {
      await lab.preview({ kind: 'node.remove', node: 'node3' })
    })
    stubborn('gone-stop')
    await eventually(() => expect(runsOn(3)).toHaveLength(1))
    const removal = await lab.run({ kind: 'node.remove', node: 'node3' })
    await lab.until(removal, hasTask)
    const stopped = await lab.stop(removal)
    expect(stopped.state).toBe('stopped')
    expect(docker('node', 'inspect', '--format', '{{.Spec.Availability}}', 'node3')).toBe('drain')
    expect(names()).toEqual(['node1', 'node2', 'node3'])
    docker('node', 'update', '--availability', 'active', 'node3')
  })

  it('without a link to it is refused, and by force leaves it believing that it is in the swarm', async () => {
    const unlinked = await labApp([1])
    try {
      const removal = { kind: 'node.remove', node: 'node3' } as const
      const refused = { code: 'ssh.hostKeyUnknown', details: { forcible: true } }
      await expect(unlinked.preview(removal)).rejects.toMatchObject(refused)
      await expect(unlinked.run(removal)).rejects.toMatchObject(refused)
      expect(names()).toContain('node3')
      const done = await unlinked.ended({ ...removal, force: true })
      expect(done, told(done)).toMatchObject({ state: 'converged' })
      expect(done.commands.at(-1)).toBe('docker node rm --force node3')
      expect(names()).toEqual(['node1', 'node2'])
      expect(swarmOn(3)).toBe('active')
    } finally {
      await unlinked.close()
    }
  })

  it('never removes the node of the connection through itself', async () => {
    await expect(lab.run({ kind: 'node.remove', node: 'node1', force: true })).rejects.toMatchObject({
      code: 'input.invalid',
      field: 'node',
    })
    expect(names()).toContain('node1')
  })
})
