import { expect, it } from 'vitest'
import { suggestMemoryLimit } from './useContainerExit.ts'

const MIB = 2 ** 20
const nodes = [
  { name: 'node6', free: 4096 * MIB },
  { name: 'node1', free: 100 * MIB },
]

it('suggests a limit based on peak usage, and lists nodes with enough memory', () => {
  const memory = [
    { name: '', values: [1900 * MIB] },
    { name: 'pdf.1', values: [null, 812 * MIB, 250 * MIB] },
  ]
  const { title, detail, button } = suggestMemoryLimit('pdf', 256 * MIB, memory, nodes)
  expect([title, detail]).toEqual([
    'Raise the memory limit to 1 GiB',
    'Peak memory usage per task was 812 MiB in the last 30 days. node6 (4 GiB free) has enough memory.',
  ])
  expect(button.does).toMatchObject({ changes: [{ from: 256 * MIB, to: 1024 * MIB }] })
})

it('suggests double the limit if there is no usage history', () => {
  const { title, detail } = suggestMemoryLimit('pdf', 64 * MIB, [], [])
  expect([title, detail]).toEqual([
    'Raise the memory limit to 128 MiB',
    'The service has not run with a higher limit, so Swarmdeck cannot tell how much memory it needs.',
  ])
})
