import { describe, expect, it } from 'vitest'
import { createTestSwarm, preview, run, texts, updates } from '#testing/cluster/swarmActionFixture.ts'
import { managerNode, startingSpec } from '#testing/engine/swarmObjects.ts'

describe('rotating the CA', () => {
  it.each([
    ['worker', 'version=10&rotateWorkerToken=true'],
    ['manager', 'version=10&rotateManagerToken=true'],
  ] as const)('the %s token changes nothing else', async (role, query) => {
    const swarm = await createTestSwarm()
    expect(texts(await preview(swarm, { kind: 'swarm.rotateToken', role }))).toEqual([
      `The old ${role} token will stop working.`,
      'Existing nodes will not be affected.',
    ])
    await run(swarm, { kind: 'swarm.rotateToken', role })
    expect(updates(swarm)[0]?.query.toString()).toBe(query)
    expect(updates(swarm)[0]?.body).toEqual(startingSpec())
  })

  it('increments ForceRotate and tracks that rotation', async () => {
    const swarm = await createTestSwarm({
      spec: { ...startingSpec(), CAConfig: { NodeCertExpiry: 7776e12, ForceRotate: 2, New: 1 } },
    })
    const accepted = await run(swarm, { kind: 'swarm.rotateCa' })
    expect(swarm.spec['CAConfig']).toEqual({ NodeCertExpiry: 7776e12, ForceRotate: 3, New: 1 })
    expect(accepted.follow).toEqual({ kind: 'caRotates', round: 3, issuerBefore: 'issuer' })
  })

  it('previews which nodes would block the rotation', async () => {
    const swarm = await createTestSwarm({ nodes: [managerNode('node1'), managerNode('node2', false)] })
    expect(texts(await preview(swarm, { kind: 'swarm.rotateCa' }))).toEqual([
      '2 nodes will get a certificate from a new root CA.',
      'node2 is not ready and will prevent the rotation from finishing.',
      'Both join tokens will change when the rotation finishes.',
    ])
  })
})
