import { expect, it } from 'vitest'
import { action } from '#shared/actions/index.ts'
import { actionsAfterMove } from './retargetBackupRules.ts'
import type { DataMove } from '#core/actions/actionTools.ts'

/** @param sources volumes in the form `data@node1` */
const backup = (...sources: string[]) =>
  action.parse({
    kind: 'backup.create',
    destination: 'nas',
    sources: sources.map((each) => ({
      kind: 'volume',
      volume: each.split('@')[0],
      node: each.split('@')[1],
    })),
  })
const renamed: DataMove = { from: 'data', to: 'data-2', nodes: [], isOldInUse: false }
const nodes = [{ id: 'id2', hostname: 'node2', reference: 'node2' }]

it.each<[string, Partial<DataMove>, string[], string[]]>([
  ['a new name', {}, ['data@node1', 'logs@node1'], ['data-2@node1', 'logs@node1']],
  ['a new node', { to: 'data', nodes }, ['data@node1'], ['data@node2']],
  ['several nodes merged into one', { nodes }, ['data@node1', 'data@node2'], ['data-2@node2']],
  ['a node named by id', { nodes }, ['data@id2'], ['data-2@id2']],
  ['a partial move', { isOldInUse: true }, ['data@node1'], ['data@node1', 'data-2@node1']],
  ['the rest of a partial move', {}, ['data@node1', 'data-2@node1'], ['data-2@node1']],
])('rewrites the sources for %s', (_, move, before, after) => {
  expect(actionsAfterMove([backup(...before)], { ...renamed, ...move })).toEqual([backup(...after)])
})

it('updates a restore test to use the new volume name', () => {
  const test = action.parse({ kind: 'backup.test', destination: 'nas', copy: 'newest', name: 'data' })
  expect(actionsAfterMove([test], renamed)).toEqual([{ ...test, name: 'data-2' }])
})

it('does not change rules that back up other data or all data', () => {
  const actions = [backup('logs@node1'), backup()]
  expect(actionsAfterMove(actions, renamed)).toBe(actions)
})
