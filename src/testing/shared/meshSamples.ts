import type { MeshCause, MeshResult, OverlayTest } from '#shared/model/setup/networkTest.ts'

/** The node's ID is also its name. */
export function meshResult(nodeId: string, outcome: MeshCause | 'works' | 'untested'): MeshResult {
  const isFailure = outcome !== 'works' && outcome !== 'untested'
  const state = isFailure ? 'fails' : outcome
  return {
    nodeId,
    name: nodeId,
    virtualIp: state,
    publishedPort: state,
    cause: isFailure ? outcome : null,
    skipReason: outcome === 'untested' ? 'the kernel has no IPVS' : '',
  }
}

export const overlayTestWith = (...mesh: MeshResult[]): OverlayTest => ({
  at: '2026-01-01T10:00:00.000Z',
  ways: 6,
  broken: [],
  mesh,
})
