// How far the exchange of the root CA has come, from what the managers say.
import { describe, expect, it } from 'vitest'
import type { CaNode, CaRotation } from '../state/caRotation.ts'
import { caSighting } from './followCaRotation.ts'

const node = (hostname: string, part: Partial<CaNode> = {}): CaNode => ({
  id: hostname,
  hostname,
  ready: true,
  trustRoot: 'old',
  issuer: 'old',
  ...part,
})
const now = (part: Partial<CaRotation>): CaRotation => ({
  rotating: true,
  round: 1,
  trustRoot: 'old',
  issuer: 'new',
  nodes: [node('node1'), node('node2')],
  ...part,
})

describe('a rotation of the CA', () => {
  it('has not begun while the old root signs', () => {
    expect(caSighting(now({ rotating: false, issuer: 'old' }), 1, 'old')).toMatchObject({
      state: 'running',
      progress: { done: 0, total: 2 },
    })
  })

  it('counts the nodes with a certificate of the new root', () => {
    const nodes = [node('node1', { issuer: 'new' }), node('node2')]
    expect(caSighting(now({ nodes }), 1, 'old')).toEqual({
      state: 'running',
      progress: { done: 1, total: 2 },
      detail: '1 of 2 nodes have a certificate of the new root; waiting for node2',
      log: [],
    })
  })

  it('names the nodes that hold it up', () => {
    const nodes = [node('node1', { issuer: 'new' }), node('node2', { ready: false })]
    expect(caSighting(now({ nodes }), 1, 'old').detail).toBe(
      'Waits for node2: it is down and must come back or be removed',
    )
  })

  it('ends when every node trusts the new root only', () => {
    const done = { rotating: false, trustRoot: 'new' }
    const half = [node('node1', { issuer: 'new', trustRoot: 'new' }), node('node2', { issuer: 'new' })]
    expect(caSighting(now({ ...done, nodes: half }), 1, 'old').state).toBe('running')
    const all = half.map((each) => ({ ...each, trustRoot: 'new' }))
    expect(caSighting(now({ ...done, nodes: all }), 1, 'old')).toMatchObject({
      state: 'converged',
      progress: { done: 2, total: 2 },
    })
  })

  it('does not wait for a node that went down after it was through', () => {
    const nodes = [
      node('node1', { issuer: 'new', trustRoot: 'new' }),
      node('node2', { issuer: 'new', ready: false }),
    ]
    expect(caSighting(now({ rotating: false, trustRoot: 'new', nodes }), 1, 'old').state).toBe('converged')
  })

  it('gives way to another one', () => {
    expect(caSighting(now({ round: 2 }), 1, 'old').state).toBe('superseded')
  })
})
