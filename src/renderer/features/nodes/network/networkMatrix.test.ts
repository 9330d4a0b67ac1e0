import { describe, expect, it } from 'vitest'
import type { BrokenRoute, NetworkTest } from '#shared/model/setup/networkTest.ts'
import { cellsOf, describeRun, selectVisibleNodes, summarizeTest } from './networkMatrix.ts'

const broken = (from: string, to: string): BrokenRoute => ({
  from,
  to,
  port: 'data',
  label: '4789/udp',
  state: 'blocked',
  sent: 50,
  arrived: 0,
  latencyMs: null,
  reason: '',
  rule: '',
  holder: '',
  place: '',
  remedies: [],
  tests: 2,
  since: '2026-01-01T00:00:00.000Z',
})
const testOf = (overrides: Partial<NetworkTest> = {}): NetworkTest => ({
  at: '2026-01-01T00:00:00.000Z',
  tookMs: 900,
  probes: 300,
  nodes: ['a', 'b', 'c'].map((id) => ({ id, name: `node-${id}`, address: '', manager: false, untested: '' })),
  ways: { gossipTcp: '-ooo-ooo-', data: '-ooo-ooo-' },
  latencies: [null, 0.42, null, null, null, null, null, null, null],
  broken: [],
  ...overrides,
})

describe('a network test', () => {
  it('shows only 30 nodes of a large swarm, including the nodes that failed the test', () => {
    const nodes = Array.from({ length: 500 }, (_, index) => ({ ...testOf().nodes[0]!, id: `n${index}` }))
    const test = testOf({ nodes, broken: [broken('n400', 'n300')] })
    expect(selectVisibleNodes(test).slice(-3)).toEqual(['n27', 'n300', 'n400'])
    expect(cellsOf(test).size).toBe(30 * 29)
    expect(cellsOf(test).get('n400>n300')?.state).toBe('blocked')
  })

  it('summarizes how many node-to-node connections work and how many are blocked', () => {
    expect(summarizeTest(testOf()).lead).toBe('Traffic gets through in all 6 directions.')
    const one = summarizeTest(testOf({ broken: [broken('a', 'b')] }))
    expect([one.lead, one.broken.length, one.rest]).toEqual([
      '1 of 6 directions is broken: ',
      1,
      ' loses all overlay traffic.',
    ])
    const all = [broken('a', 'b'), broken('c', 'b'), broken('a', 'c')]
    expect(summarizeTest(testOf({ broken: all })).rest).toBe(' and 1 more lose all overlay traffic.')
    expect(summarizeTest(testOf({ ways: {} })).lead).toBe('No connection between nodes could be tested.')
  })

  it('shows the tested ports and latency in each cell, and marks untested cells', () => {
    const test = testOf({ broken: [broken('a', 'c')] })
    const withUntested = test.nodes.map((node) => (node.id === 'b' ? { ...node, untested: 'no link' } : node))
    const cells = cellsOf(test)
    expect(cells.get('a>b')).toMatchObject({ state: 'open', squares: ['open', 'open'], text: '0.4 ms' })
    expect(cells.get('a>c')).toMatchObject({ state: 'blocked', text: '4789 udp' })
    expect(cellsOf({ ...test, nodes: withUntested }).get('a>b')).toMatchObject({
      state: 'unknown',
      text: 'not tested',
    })
  })

  it('is summarized for the history', () => {
    const run = { since: '', until: '', tests: 4, directions: 6 }
    expect(describeRun({ ...run, broken: [] })).toBe('6 of 6 directions open')
    const route = { from: 'node5', to: 'node3', label: '4789/udp' }
    expect(describeRun({ ...run, broken: [route] })).toBe('4789/udp blocked from node5 to node3')
  })
})
