// Rotating join tokens and the CA: nothing else changes, and it is said before what holds it up.
import { describe, expect, it } from 'vitest'
import { made, preview, run, texts, updates } from '../../../testing/cluster/swarmActionFixture.ts'
import { managerNode, startingSpec } from '../../../testing/engine/swarmObjects.ts'

describe('rotating', () => {
  it.each([
    ['worker', 'version=10&rotateWorkerToken=true'],
    ['manager', 'version=10&rotateManagerToken=true'],
  ] as const)('the token of %ss changes nothing else', async (role, query) => {
    const on = await made()
    expect(texts(await preview(on, { kind: 'swarm.rotateToken', role }))).toEqual([
      'Nodes in the swarm stay in it.',
      `The old ${role} token stops working.`,
    ])
    await run(on, { kind: 'swarm.rotateToken', role })
    expect(updates(on)[0]?.query.toString()).toBe(query)
    expect(updates(on)[0]?.body).toEqual(startingSpec())
  })

  it('the CA asks for one rotation more and is followed from there', async () => {
    const on = await made({
      spec: { ...startingSpec(), CAConfig: { NodeCertExpiry: 7776e12, ForceRotate: 2, New: 1 } },
    })
    const accepted = await run(on, { kind: 'swarm.rotateCa' })
    expect(on.spec['CAConfig']).toEqual({ NodeCertExpiry: 7776e12, ForceRotate: 3, New: 1 })
    expect(accepted.follow).toEqual({ kind: 'caRotates', round: 3, issuerBefore: 'issuer' })
  })

  it('the CA says before which nodes hold it up', async () => {
    const on = await made({ nodes: [managerNode('node1'), managerNode('node2', false)] })
    expect(texts(await preview(on, { kind: 'swarm.rotateCa' }))).toEqual([
      '2 nodes get a certificate of a new root.',
      'node2 is not ready and holds it up.',
      'Both join tokens change once it is done.',
    ])
  })
})
