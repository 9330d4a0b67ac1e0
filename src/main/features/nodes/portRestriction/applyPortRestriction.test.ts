import { expect, test } from 'vitest'
import { fakeHost } from '#testing/docker/fakeHost.ts'
import { nodeOf } from '#testing/services/swarmFixtures.ts'
import type { Host } from '#core/hosts/host.ts'
import { applyPortRestriction } from './applyPortRestriction.ts'

const nodes = [nodeOf('node1'), nodeOf('node2')] as const
const route = { from: nodes[0].id, to: nodes[1].id }
const plan = {
  dataPathPort: 4789,
  ready: nodes,
  targets: nodes,
  skipped: [],
  lines: ['10.0.0.1'],
  isUpdate: false,
}

/**
 * Applies rules that block one route, and records the firewall commands that the nodes receive.
 * @param failing a command that fails, or `effect` if the rules leave the ports open
 */
function applyBlockingRules(wasBlocked: boolean, failing = '') {
  const commands: string[] = []
  const host: Host = {
    ...fakeHost({}),
    async simulated(request) {
      if (request === 'network') return wasBlocked || commands.includes('try') ? [route] : []
      commands.push(...(/(?<=command=)[a-z]+/.exec(request) ?? []))
      if (request.includes('=') && commands.at(-1) === failing) throw new Error('Failed.')
      return { lines: failing === 'effect' ? null : plan.lines }
    },
  }
  const result = applyPortRestriction(
    plan,
    async () => host,
    () => {},
    new AbortController().signal,
  )
  return { commands, result }
}

test('rules that break a single route are undone instead of saved', async () => {
  const { commands, result } = applyBlockingRules(false)
  await expect(result).rejects.toThrow('node1 cannot reach node2. The change was undone.')
  expect(commands).toEqual(['try', 'try', 'undo', 'undo'])
})

test('a route that was already broken does not prevent saving the rules', async () => {
  const { commands, result } = applyBlockingRules(true)
  await result
  expect(commands).toEqual(['try', 'try', 'keep', 'keep'])
})

test.each([
  ['try', 'could not be loaded', 'try try undo undo'],
  ['effect', 'still open', 'try try undo undo'],
  ['keep', 'could not be saved', 'try try keep keep undo undo'],
])('the rules are undone if their %s step fails', async (failing, message, expected) => {
  const { commands, result } = applyBlockingRules(true, failing)
  await expect(result).rejects.toThrow(message)
  expect(commands.join(' ')).toBe(expected)
})

test('a failed undo is not reported as undone', async () => {
  await expect(applyBlockingRules(false, 'undo').result).rejects.toThrow('could not be undone')
})
