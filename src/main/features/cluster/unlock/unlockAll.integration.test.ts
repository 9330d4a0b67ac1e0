import { readFileSync } from 'node:fs'
import { beforeAll, describe, expect, it } from 'vitest'
import { AppError } from '#shared/errors.ts'
import type { AllTools } from '#testing/actions/actionDepsFixture.ts'
import { fakeRestartOutput } from '#testing/cluster/dockerRestartFixture.ts'
import { createTestSwarm, follow, keysWith, run } from '#testing/cluster/swarmActionFixture.ts'
import { fakeHost } from '#testing/docker/fakeHost.ts'
import { managerNode, rawService, rawTask, unlockKey } from '#testing/engine/swarmObjects.ts'
import { startFastClock } from '#testing/fastClock.ts'
import type { Pin, PinJournal } from '#core/actions/actionTools.ts'

beforeAll(startFastClock)

const unlockAll = { kind: 'swarm.unlock', allManagers: true } as const
const certificate = readFileSync(
  new URL('../../../../testing/data/raft/locked-node.crt', import.meta.url),
  'utf8',
)
const certifiedSwarm = '5d90ude1lh0jh9djw8hkzwhfl'
const off = new AppError('ssh.unreachable', 'No route to host.')

/** Three locked managers. Swarmdeck is connected to node1, and has saved the key of `swarmId`. */
async function powerCut(swarmId = 'swarm1') {
  const nodes = ['node1', 'node2', 'node3'].map((name) => managerNode(name))
  const start = (localNode: string) => createTestSwarm({ state: 'locked', unlockKey, nodes, localNode })
  const managers = [await start('node1'), await start('node2'), await start('node3')] as const
  const known = nodes.map(({ ID, Description, Status }) => ({
    nodeId: ID,
    hostname: Description.Hostname,
    address: Status.Addr,
    manager: true,
  }))
  const failures = new Map<number, AppError>()
  const certificates = new Map<number, string>()
  const host = async (index: number) => {
    const [failure, manager] = [failures.get(index), managers[index] ?? expect.fail('unknown node')]
    if (failure) throw failure
    return fakeHost({
      engine: manager.engine,
      run: (script) => {
        if (script.startsWith('cat ')) return { stdout: certificates.get(index) ?? '' }
        if (script.includes('detach guard')) Object.assign(manager, { state: 'locked', overlays: true })
        return { stdout: fakeRestartOutput(script) }
      },
    })
  }
  const savedKeys = { all: (id: string) => (id === swarmId ? [unlockKey] : []) }
  const tools: Partial<AllTools> = {
    unlockKeys: keysWith({ ...savedKeys, lastSwarm: () => swarmId }),
    knownManagers: () => known,
    connectedEngine: async (signal) => (await host(0)).engine(signal),
    connectedHost: () => host(0),
    nodeHost: (id) => host(known.findIndex(({ nodeId }) => nodeId === id)),
  }
  return {
    managers,
    nodes,
    known,
    failures,
    certificates,
    edited: { unlockKeys: keysWith({ ...savedKeys, lastSwarm: () => null, formerSwarm: () => swarmId }) },
    added: { unlockKeys: keysWith({ ...savedKeys, lastSwarm: () => null }), knownManagers: () => [] },
    states: () => managers.map(({ state }) => state).join(' '),
    unlock: async (action: Parameters<typeof run>[1] = unlockAll, overrides: Partial<AllTools> = {}) =>
      (await follow(managers[0], await run(managers[0], action, { ...tools, ...overrides }))).at(-1),
    start: (key: string) => run(managers[0], { ...unlockAll, key }, tools),
  }
}

describe('unlocking all managers', () => {
  it('does not wait for the first manager, which responds only once there is a quorum', async () => {
    const { managers, states, unlock } = await powerCut()
    managers[0].intercept = ({ path }) => {
      if (path !== '/swarm/unlock') {
        if (states() === 'pending active active') managers[0].state = 'active'
        return undefined
      }
      managers[0].state = 'pending'
      return new Promise(() => {})
    }
    const last = await unlock()
    expect(last?.state).toBe('converged')
    expect(last?.steps.map(({ title, state }) => `${title} ${state}`)).toEqual([
      'Unlock node1 done',
      'Unlock node2 done',
      'Unlock node3 done',
    ])
  })

  it('happens only on request', async () => {
    const { states, unlock } = await powerCut()
    await unlock({ kind: 'swarm.unlock' })
    expect(states()).toBe('active locked locked')
  })

  it('uses an entered key, and skips a manager that is not locked', async () => {
    const { managers, states, unlock } = await powerCut()
    managers[0].state = 'active'
    const last = await unlock({ ...unlockAll, key: unlockKey }, { unlockKeys: keysWith({}) })
    expect(last?.steps.map(({ state }) => state)).toEqual(['skipped', 'done', 'done'])
    expect(states()).toBe('active active active')
    expect(managers[0].postsTo('/swarm/unlock')).toEqual([])
  })

  it('unlocks the others if the connected manager is off, but fails', async () => {
    const { nodes, failures, states, unlock } = await powerCut()
    failures.set(0, off)
    Object.assign(nodes[0]?.Status ?? {}, { State: 'down' })
    await expect(unlock()).rejects.toMatchObject({
      code: 'ssh.unreachable',
      message: expect.stringMatching(/node1 is not responding. Power it on.*node2 and node3 are unlocked/),
    })
    expect(states()).toBe('locked active active')
  })

  it('needs no connection to a manager that the swarm reports as up', async () => {
    const { failures, unlock } = await powerCut()
    failures.set(2, new AppError('nodeLink.none', 'No route.'))
    expect((await unlock())?.steps.at(-1)).toMatchObject({ state: 'skipped' })
  })

  it('refuses a wrong key immediately if the connected manager is not locked', async () => {
    const { managers, failures, start } = await powerCut()
    managers[0].state = 'active'
    failures.set(2, off)
    await expect(start('SWMKEY-1-wrong')).rejects.toMatchObject({
      code: 'swarm.unlockKeyWrong',
      field: 'key',
    })
  })

  it('accepts a key that fits only some of the other managers', async () => {
    const { managers, states, start } = await powerCut()
    managers[0].state = 'active'
    managers[2].unlockKey = 'SWMKEY-1-older'
    await start(unlockKey)
    expect(states()).toBe('active active locked')
  })

  it('fails if another manager rejects the key', async () => {
    const { managers, nodes, unlock } = await powerCut()
    managers[2].unlockKey = 'SWMKEY-1-older'
    Object.assign(nodes[2]?.Status ?? {}, { State: 'down' })
    await expect(unlock()).rejects.toMatchObject({ code: 'swarm.unlockKeyWrong' })
  })

  it.each([
    [{ state: 'pending' }, 'swarm.noQuorum'],
    [{ state: 'inactive' }, 'swarm.none'],
    [{ state: 'error', error: "can't initialize raft node: irreparable WAL error" }, 'swarm.stateDamaged'],
  ])('fails if a manager is %j afterward', async (after, code) => {
    const { managers, unlock } = await powerCut()
    managers[1].intercept = ({ path }) => {
      if (path !== '/swarm/unlock') return undefined
      Object.assign(managers[1], after)
      return { body: '' }
    }
    await expect(unlock()).rejects.toMatchObject({ code })
  })

  it('restarts Docker if the unlock broke overlay networking', async () => {
    const { managers, states, unlock } = await powerCut()
    managers[1].overlays = false
    expect((await unlock())?.state).toBe('converged')
    expect([managers[1].overlays, states()]).toEqual([true, 'active active active'])
  })

  it('pins only the services with local data for that restart, until their tasks are replaced', async () => {
    const {
      managers: [manager],
      unlock,
    } = await powerCut()
    manager.overlays = false
    const ContainerSpec = { Image: 'web:1', Mounts: [{ Type: 'volume', Source: 'wiki', Target: '/data' }] }
    const [wiki, web] = [rawService('wiki', 1), rawService('web', 1)]
    wiki.Spec.TaskTemplate = { ContainerSpec }
    manager.tasks = [wiki, web].map((service) => {
      manager.services.set(service.ID, service)
      const task = rawTask(service.Spec.Name, 1, 'node1')
      return {
        ...task,
        NodeID: 'node1',
        Spec: service.Spec.TaskTemplate,
        Status: { ...task.Status, ContainerStatus: { ContainerID: 'stopped' } },
      }
    })
    const saved = new Map<string, Pin>()
    const released: string[] = []
    const pins: PinJournal = {
      get: (id) => saved.get(id) ?? null,
      add: (pin) => void saved.set(pin.id, pin),
      remove: (id) => void saved.delete(id),
      releaseLater: (id) => void released.push(id),
    }
    await unlock(unlockAll, { replicaJournal: { note: () => {}, forget: () => {}, pins } })
    expect(JSON.stringify(manager.services.get(wiki.ID)?.Spec)).toContain('node.id==node1')
    expect([[...saved.keys()], released]).toEqual([[wiki.ID], [wiki.ID]])
  })

  it('does not send the key to a server that has joined another swarm', async () => {
    const { managers, nodes, certificates, unlock } = await powerCut()
    certificates.set(2, certificate)
    Object.assign(nodes[2]?.Status ?? {}, { State: 'down' })
    await expect(unlock()).rejects.toThrow('different swarm')
    expect(managers[2].postsTo('/swarm/unlock')).toEqual([])
  })
})

describe('the saved key', () => {
  it('works after the connection was changed to another known manager, without root access', async () => {
    const { edited, states, unlock } = await powerCut()
    await unlock(unlockAll, edited)
    expect(states()).toBe('active active active')
  })

  it('is not sent to an unknown server that the connection was changed to', async () => {
    const { edited, known, states, unlock } = await powerCut()
    const unlocking = unlock(unlockAll, { ...edited, knownManagers: () => known.slice(1) })
    await expect(unlocking).rejects.toMatchObject({ code: 'input.invalid' })
    expect(states()).toBe('locked locked locked')
  })

  it('is not sent to another swarm that uses the same names and addresses', async () => {
    const { edited, certificates, states, unlock } = await powerCut()
    certificates.set(0, certificate)
    await expect(unlock(unlockAll, edited)).rejects.toMatchObject({ code: 'input.invalid' })
    const last = await unlock({ ...unlockAll, key: unlockKey }, edited)
    expect([last?.steps.length, states()]).toEqual([1, 'active locked locked'])
  })

  it('works on a new connection, if the node certificate names its swarm', async () => {
    const { added, certificates, states, unlock } = await powerCut(certifiedSwarm)
    certificates.set(0, certificate)
    await unlock(unlockAll, added)
    expect(states()).toBe('active locked locked')
  })
})
