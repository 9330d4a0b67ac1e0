import { describe, expect, it } from 'vitest'
import { made, preview, run, texts, updates } from '../../../testing/cluster/swarmActionFixture.ts'
import { managerNode, startingSpec } from '../../../testing/engine/swarmObjects.ts'

describe('rotating', () => {
  it.each([
    ['worker', 'version=10&rotateWorkerToken=true'],
    ['manager', 'version=10&rotateManagerToken=true'],
  ] as const)('the %s token changes nothing else', async (role, query) => {
    const on = await made()
    expect(texts(await preview(on, { kind: 'swarm.rotateToken', role }))).toEqual([
      'Existing nodes are not affected.',
      `The old ${role} token stops working.`,
    ])
    await run(on, { kind: 'swarm.rotateToken', role })
    expect(updates(on)[0]?.query.toString()).toBe(query)
    expect(updates(on)[0]?.body).toEqual(startingSpec())
  })

  it('the CA increments ForceRotate and tracks that rotation', async () => {
    const on = await made({
      spec: { ...startingSpec(), CAConfig: { NodeCertExpiry: 7776e12, ForceRotate: 2, New: 1 } },
    })
    const accepted = await run(on, { kind: 'swarm.rotateCa' })
    expect(on.spec['CAConfig']).toEqual({ NodeCertExpiry: 7776e12, ForceRotate: 3, New: 1 })
    expect(accepted.follow).toEqual({ kind: 'caRotates', round: 3, issuerBefore: 'issuer' })
  })

  it('the CA previews which nodes would block it', async () => {
    const on = await made({ nodes: [managerNode('node1'), managerNode('node2', false)] })
    expect(texts(await preview(on, { kind: 'swarm.rotateCa' }))).toEqual([
      '2 nodes get a certificate from a new root CA.',
      'node2 is not ready and blocks the rotation.',
      'Both join tokens change when the rotation finishes.',
    ])
  })
})
