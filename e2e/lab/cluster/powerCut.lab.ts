// A power cut of three managers with autolock, reached through sudo, and a damaged Raft log.
// Needs two CPUs. With one CPU and the lab's files in memory, Docker loses overlay networking at nearly every unlock.
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { canStartLab, freshLab, type FreshLab } from '../freshLab.ts'
import type { ActionInput } from '#shared/actions/index.ts'
import { keychain } from '#testing/appFixture.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { freshFolder, removeFolder, startLabInstance, type LabInstance } from '#testing/lab/isolatedLabApp.ts'
import { formatOperation } from '#testing/lab/labApp.ts'

const NODES = ['node1', 'node2', 'node3']
const TIMEOUT_MS = 180_000
const unlockAll = { kind: 'swarm.unlock', allManagers: true } as const
/** Background work finds out why a node is down. */
const deps = { secrets: keychain, worksInBackground: true }

describe.skipIf(!canStartLab)('a power cut, on the lab', { timeout: 900_000 }, () => {
  const folder = freshFolder()
  let lab: FreshLab
  let swarmdeck: LabInstance
  let connectionId = ''
  let key = ''
  const sh = async (node: string, script: string) => (await lab.exec(node, 'sh', '-ec', script)).trim()
  const stateOf = (node: string) => sh(node, 'docker info --format {{.Swarm.LocalNodeState}}')
  const expectState = (node: string, state: string) =>
    eventually(async () => expect(await stateOf(node)).toBe(state), TIMEOUT_MS)
  const health = () => swarmdeck.app.handlers.cluster.health({ connectionId }, swarmdeck.context)
  const expectProblem = (code: string) =>
    eventually(() => expect(health()).rejects.toMatchObject({ code }), TIMEOUT_MS)
  const expectManagers = (count: number) =>
    eventually(async () => {
      const nodes = await sh('node1', "docker node ls --format '{{.Status}} {{.ManagerStatus}}'")
      expect(nodes.match(/^Ready (Leader|Reachable)$/gm)).toHaveLength(count)
    }, TIMEOUT_MS)
  async function expectConverged(action: ActionInput) {
    const ended = await swarmdeck.runToEnd(connectionId, action, 600_000)
    expect(ended.state, formatOperation(ended)).toBe('converged')
    expect(JSON.stringify([ended, swarmdeck.logged])).not.toContain(key)
    return ended
  }
  async function powerOn(...nodes: string[]) {
    for (const node of nodes) await lab.lab('start', node)
    for (const node of nodes) await expectState(node, 'locked')
  }
  const damage = (node: string) =>
    sh(
      node,
      `systemctl stop docker.socket docker
      for log in /var/lib/docker/swarm/raft/wal*/*.wal; do printf damaged | dd of=$log bs=1 seek=1000 conv=notrunc; done
      systemctl start docker`,
    )

  beforeAll(async () => {
    lab = await freshLab({ hosts: 3, managers: 3, system: 'server' })
    swarmdeck = await startLabInstance(lab, folder, deps)
    connectionId = await swarmdeck.connect('node1', 'admin')
    await eventually(async () => void (await health()), TIMEOUT_MS)
    await swarmdeck.runToEnd(connectionId, { kind: 'swarm.autolock', on: true })
    await swarmdeck.app.handlers.swarm.keepUnlockKey({ connectionId, keep: true }, swarmdeck.context)
    key = await sh('node1', 'docker swarm unlock-key -q')
    for (const node of NODES)
      await eventually(
        async () =>
          void (await sh(node, 'grep -q ENCRYPTED /var/lib/docker/swarm/certificates/swarm-node.key; sync')),
      )
  }, 900_000)
  afterAll(async () => {
    await swarmdeck.close()
    await lab.down()
    removeFolder(folder)
  })

  it('unlocks every manager after the connection was edited and Swarmdeck restarted', async () => {
    for (const node of NODES) await lab.lab('kill', node)
    const endpoint = lab.ssh('node3', 'admin')
    await swarmdeck.app.handlers.connections.update({ id: connectionId, endpoint }, swarmdeck.context)
    await swarmdeck.close()
    await powerOn(...NODES)
    swarmdeck = await startLabInstance(lab, folder, deps)
    await expectProblem('swarm.locked')
    expect(await swarmdeck.app.handlers.swarm.hasKeptUnlockKey({ connectionId }, swarmdeck.context)).toBe(
      true,
    )
    const { steps } = await expectConverged(unlockAll)
    expect(steps.map(({ state }) => state)).toEqual(['done', 'done', 'done'])
    await expectManagers(3)
    await eventually(async () => void (await health()), TIMEOUT_MS)
  })

  it('unlocks the others while the connected manager is off, and that manager from its finding', async () => {
    for (const node of NODES) await lab.lab('kill', node)
    await powerOn('node1', 'node2')
    const ended = await swarmdeck.runToEnd(connectionId, unlockAll, 600_000)
    expect(
      ended.steps.map(({ state }) => state),
      formatOperation(ended),
    ).toEqual(['done', 'done', 'failed'])
    expect(ended.state).toBe('failed')
    await powerOn('node3')
    await eventually(
      async () => expect(JSON.stringify(await health())).toContain(JSON.stringify(unlockAll)),
      TIMEOUT_MS,
    )
    await expectConverged(unlockAll)
    await expectManagers(3)
  })

  it('names a damaged manager, and its commands rejoin it', async () => {
    await damage('node2')
    const ended = await swarmdeck.runToEnd(connectionId, unlockAll)
    expect(ended.error?.code, formatOperation(ended)).toBe('swarm.stateDamaged')
    const { steps } = await swarmdeck.recovery(connectionId)
    expect(steps.map(({ title }) => title)).toEqual(['Rejoin node2'])
    const token = await sh('node1', 'docker swarm join-token -q manager')
    let node = ''
    for (const command of steps[0]?.commands ?? []) {
      if (command.startsWith('# on ')) node = command.slice(5)
      else await sh(node, command.replace('SWMTKN-1-…', token))
    }
    await expectManagers(3)
  })

  it('restores the only manager from a backup, and then rebuilds it with its volumes', async () => {
    for (const node of NODES) await sh(node, 'docker swarm leave --force')
    await sh(
      'node3',
      `docker swarm init --advertise-addr ${lab.address('node3')}; docker volume create data; echo x | docker config create kept -`,
    )
    const node = await sh('node3', 'docker info --format {{.Swarm.NodeID}}')
    await eventually(
      async () => expect((await swarmdeck.recovery(connectionId)).managers).toHaveLength(1),
      TIMEOUT_MS,
    )
    await eventually(
      async () => void (await swarmdeck.preview(connectionId, { kind: 'swarm.backup', node, consent: true })),
      TIMEOUT_MS,
    )
    await expectConverged({ kind: 'swarm.backup', node, consent: true })
    await damage('node3')
    await expectProblem('swarm.stateDamaged')
    const restart = { kind: 'swarm.startEngine', node, name: 'node3', restart: true } as const
    expect((await swarmdeck.runToEnd(connectionId, restart)).error?.code).toBe('swarm.stateDamaged')
    await eventually(async () => {
      const { steps } = await swarmdeck.recovery(connectionId)
      expect(steps.map(({ kind }) => kind)).toEqual(['restore', 'rebuild'])
    })
    const [backup] = await swarmdeck.app.handlers.swarm.backups({ connectionId }, swarmdeck.context)
    await expectConverged({ kind: 'swarm.restore', backup: backup?.id ?? '' })
    expect(await sh('node3', 'docker config ls --format {{.Name}}')).toBe('kept')

    await damage('node3')
    await expectProblem('swarm.stateDamaged')
    await expectConverged({ kind: 'swarm.leave', force: true })
    await expectConverged({ kind: 'swarm.init', advertiseAddr: lab.address('node3') })
    expect(await sh('node3', 'docker volume ls -q')).toBe('data')
  })
})
