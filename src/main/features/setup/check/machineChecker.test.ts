import { beforeAll, beforeEach, describe, expect, it } from 'vitest'
import { AppError } from '#shared/errors.ts'
import type { Host } from '#core/hosts/host.ts'
import type { FakeMachines } from '#testing/engine/fakeMachines.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { fakeProbes, healthyFacts } from '#testing/setup/probesFixture.ts'
import {
  createCheckedDraft,
  createDraft,
  createSetupEnv,
  sharedLoginMachine,
  type SetupTestEnv,
} from '#testing/setup/appFixture.ts'
import { startFastClock } from '#testing/fastClock.ts'

beforeAll(startFastClock)

let env: SetupTestEnv
let machines: FakeMachines
const start: SetupTestEnv['start'] = (options) => env.start(options)
beforeEach(async () => {
  env = await createSetupEnv(3)
  ;({ machines } = env)
})

const healthyResult = async (name: string) => ({
  facts: healthyFacts(name, machines.machine(name).address),
  findings: [],
})

describe('checking servers', () => {
  it('checks every server, then tests connectivity with the recommended roles and addresses', async () => {
    const probes = fakeProbes(healthyResult)
    const app = await start({ probes })
    const { setups } = app
    const id = await createDraft(app, ['m1', 'm2', 'm3'])
    const seen: string[] = []
    const stop = new AbortController()
    setups.session(id).check(undefined)
    for await (const { checks, reach } of setups.watch(id, stop.signal)) {
      seen.push(...checks.map(({ state }) => state))
      if (reach.length === 24 && reach.every(({ state }) => state === 'open')) stop.abort()
    }
    expect(probes.calls.slice(0, 3).sort()).toEqual(['m1', 'm2', 'm3'])
    expect(probes.calls.slice(3)).toEqual(['reach'])
    expect(probes.lastProbed().map(({ id: each, address, manager }) => [each, address, manager])).toEqual([
      ['m1', '10.0.0.1', true],
      ['m2', '10.0.0.2', true],
      ['m3', '10.0.0.3', true],
    ])
    expect(setups.get(id).recommendation.managers).toEqual(['m1', 'm2', 'm3'])
    expect(setups.get(id).checks[0]?.findings).toMatchObject([{ about: 'reachability', severity: 'fine' }])
  })

  it('keeps other results when one server is rechecked, and retests connectivity after a role change', async () => {
    const probes = fakeProbes(healthyResult)
    const app = await start({ probes })
    const id = await createCheckedDraft(app, ['m1', 'm2', 'm3'], 1)
    probes.calls.length = 0
    app.setups.session(id).check(['m2'])
    await eventually(() => expect(app.setups.get(id).notReady).toBeNull())
    expect(probes.calls).toEqual(['m2', 'reach'])
    const { plans } = app.setups.get(id).choices
    await app.setups.change(id, { plans: { ...plans, m2: { ...plans['m2']!, role: 'manager' } } })
    expect(app.setups.get(id).notReady).toMatchObject({ code: 'setup.notReady', field: 'checks' })
    await eventually(() => expect(app.setups.get(id).notReady).toBeNull())
    expect(probes.lastProbed().map(({ manager }) => manager)).toEqual([true, true, false])
    expect(() => app.setups.session(id).check(['m9'])).toThrow(
      expect.objectContaining({ code: 'input.invalid', field: 'machineIds.0' }),
    )
  })

  it('logs in again if the user has no Docker access, to pick up group changes', async () => {
    const logins: Record<string, Set<Host>> = { m1: new Set(), m2: new Set() }
    const probes = fakeProbes(async (name, host) => {
      logins[name]?.add(host)
      const facts = healthyFacts(name, machines.machine(name).address)
      const docker = { ...facts.docker, permitted: name === 'm1' }
      return { facts: { ...facts, docker }, findings: [] }
    })
    const app = await start({ probes })
    const { setups } = app
    const id = await createDraft(app, ['m1', 'm2'])
    for (const round of [1, 2]) {
      setups.session(id).check(undefined)
      await eventually(
        () => expect(probes.calls.filter((each) => each === 'reach')).toHaveLength(round),
        2000,
      )
    }
    expect([logins['m1']?.size, logins['m2']?.size]).toEqual([1, 2])
  })

  it('keeps only the finished results when stopped', async () => {
    const probes = fakeProbes(async (name) => {
      if (name === 'm2') await new Promise((resolve) => setTimeout(resolve, 200))
      return healthyResult(name)
    })
    const app = await start({ probes })
    const { setups } = app
    const id = await createDraft(app, ['m1', 'm2'])
    setups.session(id).check(undefined)
    await eventually(() => expect(setups.get(id).checks[0]?.state).toBe('done'))
    setups.session(id).stopChecking()
    expect(setups.get(id).checks.map(({ machineId }) => machineId)).toEqual(['m1'])
    expect(setups.get(id).notReady?.message).toContain('m2 has not been checked yet')
  })

  it('discards the result for a server whose connection settings changed', async () => {
    const app = await start()
    const id = await createCheckedDraft(app, ['m1', 'm2'], 1)
    const after = await app.setups.change(id, {
      machines: [sharedLoginMachine('m1'), { ...sharedLoginMachine('m3'), id: 'm2' }],
    })
    expect(after.checks.map(({ machineId }) => machineId)).toEqual(['m1'])
    expect(after.reach).toEqual([])
  })

  it('reports a failed check as a blocking finding', async () => {
    const probes = fakeProbes(async () => {
      throw new AppError('ssh.unreachable', 'm1 is not responding.')
    })
    const app = await start({ probes })
    const { setups } = app
    const id = await createDraft(app, ['m1'])
    setups.session(id).check(undefined)
    await eventually(() => expect(setups.get(id).checks[0]?.state).toBe('done'))
    expect(setups.get(id).checks[0]?.findings[0]).toMatchObject({
      severity: 'blocking',
      error: { code: 'ssh.unreachable' },
    })
    expect(setups.get(id).notReady?.message).toContain('m1: m1 is not responding.')
  })

  it('blocks the setup until a connectivity problem is fixed or accepted', async () => {
    let blocked = true
    const probes = fakeProbes(healthyResult, (from, to, port) =>
      blocked && from === 'm1' && to === 'm2' && port === 'data' ? { state: 'blocked', arrived: 0 } : null,
    )
    const app = await start({ probes })
    const { setups } = app
    const id = await createDraft(app, ['m1', 'm2'])
    setups.session(id).check(undefined)
    await eventually(() =>
      expect(setups.get(id).notReady?.message).toContain('m1: Cannot reach m2 on 4789/udp.'),
    )
    await setups.change(id, { accepted: ['m1/reachability'] })
    expect(setups.get(id)).toMatchObject({ notReady: null, steps: { length: 4 } })
    await setups.change(id, { accepted: [] })
    blocked = false
    setups.session(id).check(['m2'])
    await eventually(() => expect(setups.get(id).notReady).toBeNull())
  })
})
