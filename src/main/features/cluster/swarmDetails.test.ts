// Uses responses recorded from a real Docker daemon.
import { afterEach, describe, expect, it } from 'vitest'
import { swarmDetails as detailsModel } from '#shared/model/swarm/swarm.ts'
import { fakeEngine, type FakeEngine } from '#testing/engine/fakeEngine.ts'
import info from '#testing/data/engine/info.json' with { type: 'json' }
import nodes from '#testing/data/engine/nodes.json' with { type: 'json' }
import swarm from '#testing/data/engine/swarmWhole.json' with { type: 'json' }
import { maskToken, rootCertificate } from './swarmRecord.ts'
import { joinTokenOf, readSwarmRole, readSwarmDetails } from './swarmDetails.ts'
import { saveCurrentKey, readUnlockKey } from './keys/unlockKey.ts'

const signal = new AbortController().signal
const own = nodes.find((node) => node.ID === info.Swarm.NodeID)
let fake: FakeEngine | undefined
afterEach(() => fake?.close())

/** Overrides GET responses by path. A path whose value is undefined responds with 404. */
async function engineWith(responses: Readonly<Record<string, unknown>>) {
  fake = await fakeEngine(({ path }) => {
    const all: Record<string, unknown> = {
      '/info': info,
      '/swarm': swarm,
      [`/nodes/${info.Swarm.NodeID}`]: own,
      ...responses,
    }
    const body = all[path]
    return body === undefined ? undefined : { body }
  })
  return fake.engine
}
const withSavedKeys = (...keys: string[]) => ({ all: () => keys })
const autolocked = { ...swarm, Spec: { ...swarm.Spec, EncryptionConfig: { AutoLockManagers: true } } }

describe('the details of a swarm', () => {
  it('include the settings, CA and join address, but no unmasked token', async () => {
    const details = await readSwarmDetails(await engineWith({}), withSavedKeys(), signal)
    expect(detailsModel.parse(details)).toEqual(details)
    expect(details).toMatchObject({
      swarmId: swarm.ID,
      settings: {
        taskHistory: 5,
        heartbeatSeconds: 5,
        snapshotInterval: 10_000,
        keepOldSnapshots: 0,
        certificateSeconds: 90 * 86_400,
        externalCas: [],
      },
      electionTicks: 10,
      heartbeatTicks: 1,
      autolock: false,
      subnetSize: 24,
      joinAddress: own?.ManagerStatus?.Addr,
      ca: { rotating: false },
    })
    expect(details.ca.fingerprint).toMatch(/^[0-9a-f]{64}$/)
    expect(Date.parse(details.ca.validUntil ?? '')).toBeGreaterThan(Date.parse(swarm.CreatedAt))
    for (const token of Object.values(swarm.JoinTokens)) expect(JSON.stringify(details)).not.toContain(token)
    expect(details.maskedTokens.worker).toMatch(/^SWMTKN-1-[a-z0-9]{4}…[a-z0-9]{4}$/)
  })

  it('include values set by the CLI that the form would reject', async () => {
    const odd = {
      ...swarm,
      Spec: {
        ...swarm.Spec,
        Orchestration: { TaskHistoryRetentionLimit: -1 },
        Dispatcher: { HeartbeatPeriod: 1000 },
        CAConfig: { NodeCertExpiry: 36e11, ExternalCAs: [{ Protocol: 'cfssl', URL: 'ca:1', CACert: 'PEM' }] },
      },
    }
    const details = await readSwarmDetails(await engineWith({ '/swarm': odd }), withSavedKeys(), signal)
    expect(detailsModel.parse(details).settings).toMatchObject({
      taskHistory: -1,
      heartbeatSeconds: 1e-6,
      externalCas: [{ url: 'ca:1', caCert: 'PEM' }],
    })
  })

  it('report a key as saved only if it is the current one', async () => {
    const key = { '/swarm': autolocked, '/swarm/unlockkey': { UnlockKey: 'SWMKEY-1-new' } }
    const same = await readSwarmDetails(await engineWith(key), withSavedKeys('SWMKEY-1-new'), signal)
    expect(same).toMatchObject({ autolock: true, unlockKeyKept: true })
    await fake?.close()
    const other = await readSwarmDetails(await engineWith(key), withSavedKeys('SWMKEY-1-old'), signal)
    expect(other.unlockKeyKept).toBe(false)
  })

  it.each([
    [{ LocalNodeState: 'inactive' }, 'swarm.none'],
    [{ LocalNodeState: 'locked', ControlAvailable: false }, 'swarm.locked'],
    [{ LocalNodeState: 'active', ControlAvailable: false }, 'swarm.notManager'],
  ])('fail with a specific error if Docker reports %j', async (swarmPart, code) => {
    const engine = await engineWith({ '/info': { ...info, Swarm: { ...info.Swarm, ...swarmPart } } })
    await expect(readSwarmDetails(engine, withSavedKeys(), signal)).rejects.toMatchObject({ code })
  })
})

describe('the join command', () => {
  it('matches the command that Docker prints', async () => {
    const token = await joinTokenOf(await engineWith({}), 'worker', signal)
    expect(token).toEqual({
      role: 'worker',
      token: swarm.JoinTokens.Worker,
      address: own?.ManagerStatus?.Addr,
      command: `docker swarm join --token ${swarm.JoinTokens.Worker} ${own?.ManagerStatus?.Addr}`,
    })
  })

  it('uses the current address if the Raft address is stale after a restore', async () => {
    const stale = { ...own?.ManagerStatus, Addr: '10.9.9.8:4377' }
    const engine = await engineWith({ [`/nodes/${info.Swarm.NodeID}`]: { ...own, ManagerStatus: stale } })
    const { address, command } = await joinTokenOf(engine, 'manager', signal)
    expect(address).toBe(`${info.Swarm.NodeAddr}:4377`)
    expect(command).toMatch(new RegExp(` ${info.Swarm.NodeAddr}:4377$`))
  })

  it('uses another manager if this one reports no address', async () => {
    const engine = await engineWith({
      [`/nodes/${info.Swarm.NodeID}`]: { ...own, ManagerStatus: null },
      '/info': {
        ...info,
        Swarm: { ...info.Swarm, RemoteManagers: [{ NodeID: 'other', Addr: '10.9.9.9:2377' }] },
      },
    })
    expect((await joinTokenOf(engine, 'manager', signal)).address).toBe('10.9.9.9:2377')
  })
})

it.each([
  [{}, 'manager', info.Swarm.Cluster.ID],
  [{ LocalNodeState: 'inactive', Cluster: null }, 'none', null],
  [{ LocalNodeState: 'locked', Cluster: null }, 'locked', null],
  [{ ControlAvailable: false, Cluster: null }, 'worker', null],
  [{ LocalNodeState: 'pending', ControlAvailable: false, Cluster: { ID: '' } }, 'worker', null],
])('maps swarm info %j to the role %s', async (overrides, role, swarmId) => {
  const engine = await engineWith({ '/info': { ...info, Swarm: { ...info.Swarm, ...overrides } } })
  expect(await readSwarmRole(engine, signal)).toEqual({ nodeName: 'node1', swarm: role, swarmId })
})

describe('the unlock key', () => {
  it('is empty and cannot be saved if autolock is off', async () => {
    const engine = await engineWith({ '/swarm/unlockkey': { UnlockKey: '' } })
    expect(await readUnlockKey(engine, signal)).toBe('')
    const keep = () => Promise.reject(new Error('kept nothing'))
    await expect(saveCurrentKey(engine, { save: keep }, signal)).rejects.toMatchObject({
      code: 'engine.conflict',
    })
  })

  it('is saved under its swarm ID', async () => {
    const saved: string[][] = []
    const keep = async (...each: [string, string]) => {
      saved.push(each)
      return { persistent: true }
    }
    const engine = await engineWith({ '/swarm/unlockkey': { UnlockKey: 'SWMKEY-1-a' } })
    expect(await saveCurrentKey(engine, { save: keep }, signal)).toEqual({ persistent: true })
    expect(saved).toEqual([[info.Swarm.Cluster.ID, 'SWMKEY-1-a']])
  })
})

it('masks the middle of a valid token, and the whole of a malformed token', () => {
  expect(maskToken('SWMTKN-1-3p9kaaaaaaaaaaaaa-bbbbbbbbbbbbx7q2')).toBe('SWMTKN-1-3p9k…x7q2')
  expect(maskToken('SWMTKN-2-1-3p9kaaaaaaaaa-bbbbbbbbbbx7q2')).toBe('SWMTKN-2-1-3p9k…x7q2')
  expect(maskToken('hunter2')).toBe('SWMTKN-…')
  expect(maskToken('')).toBe('')
})

it('returns no expiry date for an invalid root certificate', () => {
  expect(rootCertificate('-----BEGIN CERTIFICATE-----\nbm9uZQ==\n-----END CERTIFICATE-----\n')).toEqual({
    validUntil: null,
    fingerprint: '',
  })
})
