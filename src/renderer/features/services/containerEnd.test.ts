import { expect, it } from 'vitest'
import { raiseLimit } from './containerEnd.ts'

const mib = 2 ** 20
const room = [
  { name: 'node6', free: 4096 * mib },
  { name: 'node1', free: 100 * mib },
]

it('suggests a limit based on peak usage, and lists nodes with enough memory', () => {
  const memory = [
    { name: '', values: [1900 * mib] },
    { name: 'pdf.1', values: [null, 812 * mib, 250 * mib] },
  ]
  const { title, detail, button } = raiseLimit('pdf', 256 * mib, memory, room)
  expect([title, detail]).toEqual([
    'Raise its memory limit to 1 GiB',
    'A task used up to 812 MiB in the last 30 days. node6 (4 GiB free) has enough memory.',
  ])
  expect(button.does).toMatchObject({ changes: [{ from: 256 * mib, to: 1024 * mib }] })
})

it('suggests double the limit if there is no usage history', () => {
  const { title, detail } = raiseLimit('pdf', 64 * mib, [], [])
  expect([title, detail]).toEqual([
    'Raise its memory limit to 128 MiB',
    'Its actual requirement is unknown, because it has not run with a higher limit.',
  ])
})
