// Removes nodes from a real swarm while they are running, down or going down. Each test checks the result
// on the removed node, then joins the node to the swarm again.
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest'
import type { Operation } from '#shared/state/operation.ts'
import { addressOfNode, hasLab, labScript, tryOn } from '#testing/lab/labMachines.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { dockerOn, labApp, formatOperation, type LabApp } from '#testing/lab/labApp.ts'

const image = 'registry.lab:5000/web:1.0'
const docker = (...args: string[]): string => dockerOn(1, ...args)
const names = (): string[] => docker('node', 'ls', '--format', '{{.Hostname}}').split('\n').sort()
const stateOf = (node: string): string => docker('node', 'inspect', '--format', '{{.Status.State}}', node)
const swarmOn = (node: number): string => dockerOn(node, 'info', '--format', '{{.Swarm.LocalNodeState}}')
const certificateSubjectOf = (node: number): string =>
  tryOn(
    node,
    'openssl',
    'x509',
    '-noout',
    '-subject',
    '-in',
    '/var/lib/docker/swarm/certificates/swarm-node.crt',
  )

/** True only if both the node itself and the manager consider the node an active worker. */
const isActiveWorker = (node: number): boolean =>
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

/** Removes the node from the swarm, whatever its state, and joins it again as a worker. */
async function rejoin(node: number): Promise<void> {
  // Demote the node first, because a manager that leaves without being demoted can break the quorum.
  await eventually(() => {
    tryOn(1, 'docker', 'node', 'demote', `node${node}`)
    const managerAddress = '{{with .ManagerStatus}}{{.Addr}}{{end}}'
    expect(tryOn(1, 'docker', 'node', 'inspect', '--format', managerAddress, `node${node}`).trim()).toBe('')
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
  const advertise = ['--advertise-addr', addressOfNode(node)]
  // Ignore errors: the join command may time out after 20 seconds while Docker keeps joining in the
  // background.
  tryOn(node, 'docker', 'swarm', 'join', '--token', token, ...advertise, `${addressOfNode(1)}:2377`)
  await eventually(() => expect(stateOf(`node${node}`)).toBe('ready'))
}

function createService(name: string, ...flags: string[]): void {
  docker('service', 'create', '--detach', '--name', name, '--stop-grace-period', '100ms', ...flags, image)
}
/** Runs one task on node3 that ignores SIGTERM. */
function createSlowStoppingService(name: string): void {
  const placement = ['--constraint', 'node.hostname==node3', '--stop-grace-period', '60s']
  const script = "trap '' TERM; while :; do sleep 1; done"
  docker('service', 'create', '--detach', '--name', name, ...placement, image, 'sh', '-c', script)
}
const containersOn = (node: number): string[] => dockerOn(node, 'ps', '-q').split('\n').filter(Boolean)
const hasTask = (operation: Operation): boolean =>
  operation.progress !== null && operation.progress.total > operation.progress.done

describe.skipIf(!hasLab)('removing nodes, on the lab', () => {
  let lab: LabApp
  beforeAll(async () => {
    lab = await labApp()
  })
  afterAll(() => lab.close())
  // Restore the three-node swarm for the next test, even if this test failed.
  afterEach(async () => {
    const services = docker('service', 'ls', '--filter', 'name=gone-', '--format', '{{.Name}}')
    if (services !== '') docker('service', 'rm', ...services.split('\n'))
    for (const node of [2, 3]) if (!isActiveWorker(node)) await rejoin(node)
  })

  it('drains a worker, makes it leave and removes it', async () => {
    createService('gone-web', '--replicas', '3')
    await eventually(() => expect(containersOn(3).length).toBeGreaterThan(0))
    const preview = await lab.preview({ kind: 'node.remove', node: 'node3' })
    expect(preview).toMatchObject({ typedName: 'node3', destructive: true })
    expect(preview.commands).toEqual([
      'docker node update --availability drain node3',
      `ssh root@${addressOfNode(3)} docker swarm leave`,
      'docker node rm node3',
    ])
    const done = await lab.runToEnd({ kind: 'node.remove', node: 'node3' })
    expect(done, formatOperation(done)).toMatchObject({
      state: 'converged',
      undo: null,
    })
    expect(names()).toEqual(['node1', 'node2'])
    expect(swarmOn(3)).toBe('inactive')
    expect(containersOn(3)).toEqual([])
    const [entry] = await lab.app.handlers.actions.audit({ limit: 1 }, lab.context)
    expect(entry).toMatchObject({ what: 'node.remove', outcome: 'converged', target: 'node3' })
    expect(entry?.command).toContain('docker swarm leave')
  })

  it('demotes a manager first', async () => {
    await lab.runToEnd({ kind: 'node.role', node: 'node2', role: 'manager' })
    const done = await lab.runToEnd({ kind: 'node.remove', node: 'node2' })
    expect(done, formatOperation(done)).toMatchObject({ state: 'converged' })
    expect(done.steps.map(({ state }) => state)).toEqual(Array(8).fill('done'))
    expect(done.commands[0]).toBe('docker node demote node2')
    expect(names()).toEqual(['node1', 'node3'])
    expect(swarmOn(2)).toBe('inactive')
  })

  it('removes a dead worker, and explains how to make it leave', async () => {
    labScript('kill', 'node3')
    try {
      await eventually(() => expect(stateOf('node3')).toBe('down'))
      const preview = await lab.preview({ kind: 'node.remove', node: 'node3' })
      expect(preview.consequences.map(({ text }) => text)).toContainEqual(
        expect.stringMatching(/node3.*down/),
      )
      const done = await lab.runToEnd({ kind: 'node.remove', node: 'node3' })
      expect(done, formatOperation(done)).toMatchObject({ state: 'converged' })
      expect(done.detail).toContain('docker swarm leave --force')
      expect(names()).toEqual(['node1', 'node2'])
    } finally {
      labScript('start', 'node3')
    }
  })

  it('removes a dead manager while the other two hold the quorum', async () => {
    for (const node of ['node2', 'node3']) await lab.runToEnd({ kind: 'node.role', node, role: 'manager' })
    labScript('kill', 'node3')
    try {
      await eventually(() => expect(stateOf('node3')).toBe('down'))
      const done = await lab.runToEnd({ kind: 'node.remove', node: 'node3' })
      expect(done, formatOperation(done)).toMatchObject({ state: 'converged' })
      expect(names()).toEqual(['node1', 'node2'])
      const back = await lab.runToEnd({ kind: 'node.role', node: 'node2', role: 'worker' })
      expect(back).toMatchObject({ state: 'converged' })
      // Until node2 has its worker certificate, it can rejoin the Raft cluster and break the quorum.
      await eventually(() => expect(certificateSubjectOf(2)).toContain('swarm-worker'))
    } finally {
      labScript('start', 'node3')
    }
  })

  it('continues if the node dies during the drain', async () => {
    createSlowStoppingService('gone-slow')
    await eventually(() => expect(containersOn(3)).toHaveLength(1))
    const removal = await lab.run({ kind: 'node.remove', node: 'node3' })
    await lab.until(removal, hasTask)
    labScript('kill', 'node3')
    try {
      const done = await lab.until(removal, ({ state }) => state !== 'running')
      expect(done, formatOperation(done)).toMatchObject({ state: 'converged' })
      expect(done.detail).toContain('docker swarm leave --force')
      expect(done.steps.find(({ title }) => title.endsWith('leave the swarm'))).toMatchObject({
        state: 'skipped',
      })
      expect(names()).toEqual(['node1', 'node2'])
    } finally {
      labScript('start', 'node3')
    }
  })

  it('leaves the node in the swarm, set to drain, if it is stopped midway', async () => {
    // The node was just restarted, so wait until Swarmdeck can reach it.
    await eventually(async () => {
      await lab.preview({ kind: 'node.remove', node: 'node3' })
    })
    createSlowStoppingService('gone-stop')
    await eventually(() => expect(containersOn(3)).toHaveLength(1))
    const removal = await lab.run({ kind: 'node.remove', node: 'node3' })
    await lab.until(removal, hasTask)
    const stopped = await lab.stop(removal)
    expect(stopped.state).toBe('stopped')
    expect(docker('node', 'inspect', '--format', '{{.Spec.Availability}}', 'node3')).toBe('drain')
    expect(names()).toEqual(['node1', 'node2', 'node3'])
    docker('node', 'update', '--availability', 'active', 'node3')
  })

  it('requires force without SSH access, and the node then still considers itself a member', async () => {
    const unlinked = await labApp([1])
    try {
      const removal = { kind: 'node.remove', node: 'node3' } as const
      const refused = { code: 'ssh.hostKeyUnknown', details: { forcible: true } }
      await expect(unlinked.preview(removal)).rejects.toMatchObject(refused)
      await expect(unlinked.run(removal)).rejects.toMatchObject(refused)
      expect(names()).toContain('node3')
      const done = await unlinked.runToEnd({ ...removal, force: true })
      expect(done, formatOperation(done)).toMatchObject({ state: 'converged' })
      expect(done.commands.at(-1)).toBe('docker node rm --force node3')
      expect(names()).toEqual(['node1', 'node2'])
      expect(swarmOn(3)).toBe('active')
    } finally {
      await unlinked.close()
    }
  })

  it('never removes the connected node', async () => {
    await expect(lab.run({ kind: 'node.remove', node: 'node1', force: true })).rejects.toMatchObject({
      code: 'input.invalid',
      field: 'node',
    })
    expect(names()).toContain('node1')
  })
})
