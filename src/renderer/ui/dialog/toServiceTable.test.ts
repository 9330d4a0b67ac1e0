import { expect, it } from 'vitest'
import type { Consequence } from '#shared/state/operation.ts'
import { toServiceTable } from './toServiceTable.ts'

const about = (service: string, tone: Consequence['tone'], brief: string, detail = ''): Consequence => ({
  service,
  tone,
  brief,
  text: `${service} ${brief}`,
  detail,
})
function arrange(...consequences: Consequence[]) {
  const { rows, rest } = toServiceTable(consequences, [])
  const toText = ({ text, detail }: Consequence) => `${text} ${detail}`.trim()
  return { rows: rows.map((row) => [row.name, row.tone, ...row.results.map(toText)]), rest: rest.map(toText) }
}

it('shows no table for one service', () => {
  expect(arrange(about('a', 'warn', 'stops'))).toEqual({ rows: [], rest: ['a stops'] })
})

it('states a shared sentence once', () => {
  const shared = ['a', 'b'].flatMap((name) => [about(name, 'busy', 'restarts'), about(name, 'warn', 'stops')])
  expect(arrange(...shared)).toEqual({
    rows: [
      ['a', 'warn'],
      ['b', 'warn'],
    ],
    rest: ['Each listed service: restarts', 'Each listed service: stops'],
  })
})

it('states a shared detail once, even if another service has a different one', () => {
  const { rows, rest } = arrange(
    ...['a', 'b', 'c'].map((name) => about(name, 'bad', 'stops', name === 'c' ? 'full' : 'pinned')),
  )
  expect(rows).toEqual([
    ['c', 'bad', 'stops full'],
    ['a', 'bad'],
    ['b', 'bad'],
  ])
  expect(rest).toEqual(['a and b: stops pinned'])
})

it('keeps every warning and its details, and lists the worst service first', () => {
  expect(
    arrange(
      about('a', 'busy', 'restarts'),
      about('a', 'ok', 'keeps its data'),
      about('b', 'warn', 'stops', 'port 80'),
      about('c', 'warn', 'stops', 'port 25'),
      about('c', 'bad', 'has no node'),
    ),
  ).toEqual({
    rows: [
      ['c', 'bad', 'port 25', 'has no node'],
      ['b', 'warn', 'port 80'],
      ['a', null, 'restarts'],
    ],
    rest: ['a keeps its data', 'b and c: stops'],
  })
})
