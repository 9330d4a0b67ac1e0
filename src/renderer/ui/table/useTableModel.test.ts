import { expect, it } from 'vitest'
import { filterRows } from './useTableModel.ts'

it('matches a word in the text or a facet, and tracks rows that only one facet excludes', () => {
  const rows = [
    { name: 'web', nodes: ['node1', 'node2'], mode: 'global' },
    { name: 'api', nodes: ['node2'], mode: 'replicated' },
    { name: 'db', nodes: [], mode: 'replicated' },
  ]
  type Row = (typeof rows)[number]
  const facets = [
    { id: 'node', label: 'Node', kind: 'menu', of: ({ nodes }: Row) => nodes, isSearched: true },
    { id: 'mode', label: 'Mode', kind: 'menu', of: ({ mode }: Row) => mode },
  ] as const
  const found = filterRows(rows, ({ name }) => name, facets, {
    filter: 'NODE2',
    facets: { mode: ['global'] },
  })
  expect(found.rows).toEqual([rows[0]])
  expect(found.withoutFacet.get('mode')).toEqual([rows[1]])
})
