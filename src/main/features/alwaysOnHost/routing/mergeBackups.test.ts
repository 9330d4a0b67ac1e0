import { expect, it } from 'vitest'
import type { DataWithBackups } from '#shared/storage/backupOverview.ts'
import { stub } from '#testing/stub.ts'
import { mergeOverviews } from './mergeBackups.ts'

const row = (state: DataWithBackups['state'], days: string[]) =>
  stub<DataWithBackups>({
    dataId: 'pages',
    cluster: null,
    state,
    copies: days.map((day) => ({ destination: 'vault', path: day, createdAt: day })),
  })

it.each([
  [['1'], false, 'outOfDate'],
  [['2', '1'], false, 'unknown'],
  [['2', '1'], true, 'outOfDate'],
])(
  'keeps the last failure of an absent host only until a newer backup appears: %j, %s',
  (days, isCurrent, state) => {
    const side = { host: 'server', directory: [], isCurrent }
    const { data } = mergeOverviews(stub({ data: [row('backedUp', days)] }), [row('outOfDate', ['1'])], side)
    expect(data).toMatchObject([{ state }])
  },
)

it('calls an old backup out of date only if neither side schedules it', () => {
  const old = { ...row('outOfDate', ['1']), isUnscheduled: true }
  const merge = (remote: DataWithBackups) =>
    mergeOverviews(stub({ data: [old] }), [remote], { host: 'server', directory: [], isCurrent: true })
      .data[0]?.state
  expect([row('backedUp', ['1']), old, row('none', [])].map(merge)).toEqual([
    'backedUp',
    'outOfDate',
    'outOfDate',
  ])
})
