import { expect, it } from 'vitest'
import { fakeFirewallNode } from '#testing/nodes/fakeFirewallNode.ts'
import { stub } from '#testing/stub.ts'
import { formatRestartWarnings } from '../restartWarnings.ts'
import { addSwarmRules } from './firewall.ts'
import type { RunContext } from './stepHandler.ts'

it('names the servers with unsaved rules in the result, also if an earlier run added the rules', async () => {
  const hosts = (['DROP', 'ACCEPT', 'DROP'] as const).map((policy) => fakeFirewallNode({ policy }))
  const machines = hosts.map((_, id) => ({ id: `${id}`, name: `m${id}`, address: `10.0.0.${id + 1}` }))
  const spec = { kind: 'new', machines, nodeIds: {}, options: { dataPathPort: 4789 } }
  const context = stub<RunContext>({
    spec,
    skippedIds: new Set(),
    updateSpec: (changes: object) => Object.assign(spec, changes),
    tools: { host: (id: string) => hosts[Number(id)] },
    signal: new AbortController().signal,
    report: () => {},
  })
  expect(await addSwarmRules.run(context)).toBe('Added rules on 2 servers')
  context.updateSpec({ restartWarnings: [] })
  expect(await addSwarmRules.run(context)).toBe('No rules were added')
  expect(formatRestartWarnings(context.spec)).toEqual([expect.stringMatching(/^m0 and m2: .* next restart/)])

  Object.assign(hosts[0]!.state, { policy: 'ACCEPT', rules: [] })
  await addSwarmRules.run(context)
  expect(formatRestartWarnings(context.spec)).toEqual([expect.stringMatching(/^m2: /)])
})
