import { beforeAll, beforeEach, describe, expect, it, vi } from 'vitest'
import { restartingShell } from '#testing/cluster/dockerRestartFixture.ts'
import type { FakeMachine } from '#testing/engine/fakeSwarmJoinApi.ts'
import {
  createCheckedDraft,
  createSetupEnv,
  runSetup,
  findStep,
  type SetupTestEnv,
} from '#testing/setup/appFixture.ts'
import { fakeProbes, healthyFacts } from '#testing/setup/probesFixture.ts'
import { describeReadiness } from './verifyNetwork.ts'
import { startFastClock } from '#testing/fastClock.ts'

beforeAll(startFastClock)

let env: SetupTestEnv
beforeEach(async () => {
  env = await createSetupEnv(4)
})
const machine = (name: string): FakeMachine => env.machines.machine(name)
/** Creates a swarm from all servers and returns the result text of the network test. */
async function runNetworkTest(options?: Parameters<SetupTestEnv['start']>[0]): Promise<string> {
  const app = await env.start(options)
  const id = await createCheckedDraft(app, ['m1', 'm2', 'm3', 'm4'], 3)
  const { operation } = await runSetup(app, id)
  return `${findStep({ operation }, 'Test the network').detail} ${operation.error?.hint ?? ''}`.trim()
}

describe('the network test', () => {
  it('waits for a node that is discovered late', async () => {
    machine('m2').overlayFailures = 1
    expect(await runNetworkTest({ gossipMs: 60_000 })).toBe(
      'All 4 nodes are ready; 12 of 12 overlay routes work; virtual IPs and the routing mesh were not tested because the kernel has no IPVS',
    )
  })

  it.each([
    [false, /; 12 of 12 overlay routes work; [^.]*$/],
    [true, /with MTU 1280, 12 of 12 .*lose large packets.*driver\.mtu=1280/],
  ])('warns about a small MTU only if large packets are lost: %s', async (dropsFragments, expected) => {
    machine('m2').dropsFragments = dropsFragments
    const probes = fakeProbes(async (id) => {
      const facts = healthyFacts(id, machine(id).address)
      return {
        facts: { ...facts, addresses: facts.addresses.map((each) => ({ ...each, mtu: 1280 })) },
        findings: [],
      }
    })
    expect(await runNetworkTest({ probes })).toMatch(expected)
  })

  it('restarts Docker on an isolated node', async () => {
    const isolated = machine('m3')
    Object.assign(isolated, {
      isolated: true,
      shell: restartingShell(() => void (isolated.isolated = false)),
    })
    expect(await runNetworkTest()).toMatch(/12 of 12 .*restarted Docker on m3/)
  })

  it('tells the user to restart Docker if Swarmdeck cannot', async () => {
    machine('m3').isolated = true
    expect(await runNetworkTest()).toContain('Restart Docker on m3')
  })

  it('lists the pairs of nodes that cannot reach each other', async () => {
    machine('m2').overlayFailures = 9
    expect(await runNetworkTest()).toContain(
      '3 of 12 overlay routes do not work: m2 to m1, m2 to m3, m2 to m4.',
    )
  })

  it('restarts Docker repeatedly until overlay networking works', async () => {
    const first = machine('m1')
    let starts = 0
    const shell = restartingShell(() => {
      starts += 1
      first.lacksOverlays = starts < 2
    })
    Object.assign(first, { lacksOverlays: true, shell })
    expect(await runNetworkTest()).toMatch(/; restarted Docker on m1 because it could not create/)
    expect(starts).toBe(2)
  })

  it('does not restart Docker when a finished setup is run again', async () => {
    const app = await env.start()
    const id = await createCheckedDraft(app, ['m1', 'm2', 'm3'], 3)
    expect((await runSetup(app, id)).setup.state).toBe('done')
    const scripts: string[] = []
    const shell = async (script: string): Promise<string> => {
      scripts.push(script)
      return 'service sysv\n'
    }
    Object.assign(machine('m3'), { isolated: true, shell })
    expect((await runSetup(app, id)).operation.error?.hint).toMatch(/^Restart Docker on m3/)
    expect(scripts).toEqual([])
  })
})

describe('a broken routing mesh', () => {
  it.each([[['m1', 'm2']], [['m1']]])(
    'finishes the setup of %j with a warning and a stored result',
    async (names) => {
      machine('m1').mesh = { lxc: 'privileged', isForwardingOff: true }
      const saveOverlayTest = vi.fn()
      const app = await env.start({ saveOverlayTest })
      const { setup, operation } = await runSetup(app, await createCheckedDraft(app, names, 1))
      expect(setup.state).toBe('done')
      expect(operation.detail).toMatch(/do not work on m1, because .*LXC.*ip_forward=1/)
      expect(findStep({ operation }, 'Test the network').detail).toContain('do not work on m1')
      expect(saveOverlayTest.mock.lastCall?.[1].mesh[0]).toMatchObject({ name: 'm1', cause: 'lxcForwarding' })
    },
  )
})

it('counts the nodes that are ready, and names those that are not', () => {
  const node = (hostname: string, state: 'ready' | 'down' = 'ready') => ({ hostname, state })
  expect(describeReadiness([node('a'), node('b')])).toBe('Both nodes are ready')
  expect(describeReadiness([node('a'), node('b', 'down')])).toBe('1 of 2 nodes are ready (b is not)')
  const down = ['b', 'c', 'd', 'e', 'f'].map((name) => node(name, 'down'))
  expect(describeReadiness([node('a'), ...down])).toBe('1 of 6 nodes are ready (b, c, d and 2 more are not)')
})
