import { expect, test, vi } from 'vitest'
import { backupAt } from '#testing/backups/backupFixture.ts'
import { manager, serviceOf } from '#testing/services/swarmFixtures.ts'
import { sampleState } from '#testing/state/samples.ts'
import { createMoveHistory } from './moveHistory.ts'

const node = manager('node1')
const namesake = manager('node1', { id: 'old', state: 'down' })
const moveTo = (reference: string) => {
  const target = { volume: 'copy', reference }
  return { services: ['web'], source: target, target, restoredOn: node.id }
}

test.each([
  ['as a move that leaves no old copy', ['web'], [node], [moveTo('node1')]],
  ['by node ID if the hostname is ambiguous', ['web'], [node, namesake], [moveTo(node.id)]],
  ['only if a service uses the data', [], [node], []],
])('records a restore %s', (_, users, nodes, moves) => {
  const clusters = {
    all: () => [],
    connection: vi.fn().mockReturnValue({ swarmId: 'swarm1' }),
    snapshot: () => sampleState({ nodes }),
    setDataFacts: () => {},
    onChange: () => () => {},
  }
  const addMove = vi.fn()
  createMoveHistory(clusters, { listMoves: () => [], addMove }, () => true).recordRestore('connection', {
    backup: backupAt('2026-01-01T00:00:00.000Z'),
    node,
    volume: 'copy',
    isInPlace: false,
    share: null,
    server: null,
    database: null,
    users: users.map((name) => serviceOf(name)),
    uses: [],
    from: 'data',
    leftShare: null,
    mounted: [],
  })
  expect(addMove.mock.calls.flat()).toMatchObject(moves)
})
