// Tests the advice about a server that has joined again, with or without its data.
import { expect, test } from 'vitest'
import { explainPlacement } from '#shared/state/explainPlacement.ts'
import { constraintFor, resolveNode } from '#shared/swarm/nodeIdentity.ts'
import { sampleNode, sampleService, sampleState } from '#testing/state/samples.ts'
import { stub } from '#testing/stub.ts'
import { noDataFacts } from '#core/state/health/dataFacts.ts'
import { nodeFindings } from '#core/state/health/nodeFindings.ts'
import { findLostData } from './findLostData.ts'

const labels = { db: 'true' }
const old = sampleNode({ id: 'old', hostname: 'node3', address: '10.0.0.3', state: 'down', labels })

function afterRejoin(hasData: boolean | undefined, isListed: boolean, constraint = 'node.labels.db==true') {
  const former = {
    id: 'old',
    hostname: 'node3',
    labels,
    successor: 'new',
    hasData,
    copiedLabels: [] as string[],
  }
  const node = sampleNode({
    id: 'new',
    hostname: 'node3',
    createdAt: '2099-01-01T00:00:00Z',
    formerEntries: [former],
  })
  const nodes = [sampleNode(), ...(isListed ? [old] : []), node]
  const service = sampleService({
    running: 0,
    desired: 1,
    constraints: [constraint],
    data: { written: ['data'], localVolumes: ['data'], hostPaths: [] },
    reason: stub({ dataNodes: [hasData ? 'new' : 'old'] }),
  })
  const dataFacts = {
    ...noDataFacts,
    formerNodes: [former],
    rejoined: new Map(hasData ? [['old', 'new']] : []),
  }
  const state = { ...sampleState({ nodes, services: [service] }), dataFacts }
  const remedies = explainPlacement(service, nodes, [], state.services).remedies.map(
    ({ button }) => button.does,
  )
  return {
    state,
    node,
    former,
    remedies,
    offers: () => nodeFindings(state).map(({ action }) => action?.label),
  }
}

test.each([true, false])(
  'a rejoined server gets its labels and no restore (old entry listed: %s)',
  (isListed) => {
    const { state, former, remedies, offers } = afterRejoin(true, isListed)
    expect(remedies).toMatchObject([{ kind: 'node.labels', node: 'new', labels }])
    expect(offers()).toEqual([...(isListed ? ['Remove old entry'] : []), 'Copy labels'])
    former.copiedLabels.push('db')
    former.labels = { ...former.labels, 'swarmdeck.app.shop_build.0123456789ab': '1' } as typeof labels
    expect(offers()).not.toContain('Copy labels')
    for (const reference of ['old', 'node3']) {
      expect(() => findLostData(reference, state, [])).toThrow('node3 is still running.')
      expect(resolveNode(reference, state.nodes)?.id).toBe('new')
    }
    expect(afterRejoin(true, isListed, 'node.id==old').remedies).toMatchObject([
      { changes: [{ to: ['node.hostname==node3'] }] },
    ])
  },
)

test.each([true, false])(
  'a reinstalled server gets a restore and no labels (old entry listed: %s)',
  (isListed) => {
    const { state, remedies, offers } = afterRejoin(false, isListed)
    expect(remedies).toMatchObject([{ kind: 'cluster.rebuild', scope: { node: 'old' } }])
    expect(offers()).toEqual(isListed ? ['Restore everything'] : [])
    expect(findLostData('node3', state, [])).toMatchObject({
      lost: { id: 'old' },
      services: [{ name: 'web' }],
    })
  },
)

test('a server that could not be checked gets no labels', () => {
  const { remedies, offers } = afterRejoin(undefined, true)
  expect(remedies[0]).toEqual({ open: 'node', name: 'new' })
  expect(offers()).toEqual([undefined])
})

test('a missing label is proposed only for the node with the data', () => {
  expect(afterRejoin(true, false, 'node.labels.ssd==true').remedies).toMatchObject([{ node: 'new' }])
})

test('a pin uses the node ID if another server of the same name is only down', () => {
  const { node, state } = afterRejoin(true, true)
  expect(constraintFor({ ...node, formerEntries: undefined }, state.nodes)).toBe('node.id==new')
})
