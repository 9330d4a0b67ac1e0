// Tests that a resumed move leaves a rule running in exactly one place.
import { expect, it } from 'vitest'
import { stub } from '#testing/stub.ts'
import { Handovers } from './ruleHandover.ts'

function setUp({ isForeign = false, hostName = 'server', onHost = [] as object[], twinId = '' }) {
  const calls: string[] = []
  const record = (name: string) => async (_: unknown, value?: boolean) =>
    void calls.push(`${name} ${value ?? ''}`.trim())
  const rule = { id: 'rule', name: 'Nightly', on: false, actions: [] }
  const rules = [{ id: 'rule', wasOn: true, replaces: false, ...(twinId && { twinId }) }]
  const state = {
    host: 'server',
    remoteId: 'b',
    rules,
    destinations: {},
    followsLabels: false,
    heartbeat: false,
  }
  async function* watch() {
    yield { rules: onHost, followsLabels: false }
  }
  const remote = {
    name: hostName,
    client: { automation: { watch }, alwaysOn: { takeRule: () => record('send')(null) } },
  }
  const recoveries = [{ id: 'move', connectionId: 'a', state, isForeign }]
  const handovers = new Handovers(
    stub({
      journal: {
        recoveries: () => recoveries,
        setRecovery() {},
        forget: () => recoveries.pop(),
      },
      rules: {
        find: () => rule,
        export: () => ({ rule }),
        isRunning: () => false,
        remove: record('remove'),
        setEnabled: record('enable'),
      },
      link: { use: async (task: (host: object) => unknown) => task(remote), chosen: () => remote },
    }),
  )
  return { handovers, calls }
}

it.each([
  ['the host accepts the rule but does not list it', {}, ['send', 'enable true']],
  ['the host has the rule', { onHost: [{ id: 'rule', on: true }] }, ['remove']],
  ['the host has the rule, turned off', { onHost: [{ id: 'rule', on: false }] }, ['enable true']],
  [
    'the host has an equal rule',
    { twinId: 'twin', onHost: [{ id: 'twin', on: true, actions: [] }] },
    ['remove'],
  ],
  ['the equal rule is gone', { twinId: 'twin' }, ['enable true']],
  ['another process is moving it', { isForeign: true }, []],
])('resumes a move if %s', async (_, options, expected) => {
  const { handovers, calls } = setUp(options)
  await handovers.resume('a')
  expect(calls).toEqual(expected)
})

it('neither sends a rule to another host nor enables it here, because the first host may run it', async () => {
  const { handovers, calls } = setUp({ hostName: 'other' })
  expect(handovers.review(null)).toEqual([])
  await expect(handovers.resume('a')).rejects.toThrow('no longer the always-on host')
  expect(calls).toEqual([])
})

it('enables the rule here again when the host is uninstalled', () => {
  const { handovers, calls } = setUp({})
  handovers.abandonAll()
  expect(calls).toEqual(['enable true'])
  expect(handovers.failures('a')).toEqual([])
})

it('reports a recovery only after the host has confirmed the move', async () => {
  const { handovers } = setUp({ onHost: [{ id: 'rule', on: true }] })
  expect(handovers.failures('a')).toMatchObject([{ state: 'unknown' }])
  await handovers.resume('a')
  expect(handovers.failures('a')).toMatchObject([{ state: 'ok' }])
})
