// Describes the result of the routing mesh test.
import type { MeshResult } from '#shared/model/setup/networkTest.ts'
import { capitalize } from '#shared/text/strings.ts'
import { formatList } from '#core/actions/previewText.ts'
import { describeMeshFailures } from '#core/state/health/routingMesh.ts'

/** Returns null if no node failed. */
export function findMeshProblem(
  results: readonly MeshResult[],
): { readonly message: string; readonly hint: string } | null {
  const failures = describeMeshFailures(results)
  if (failures.length === 0) return null
  return {
    message: failures.map(({ text, because }) => `${capitalize(text)}, because ${because}.`).join(' '),
    hint: [...new Set(failures.map(({ remedy }) => remedy))].join(' '),
  }
}

/** Summarizes a test in which no node failed, without a final period. */
export function summarizeMesh(results: readonly MeshResult[]): string {
  const groups = Map.groupBy(results, ({ skipReason }) => skipReason)
  return [...groups]
    .map(([skipReason, group]) => {
      const nodes = groups.size === 1 ? '' : ` on ${formatList(group.map(({ name }) => name))}`
      if (skipReason === '') return `virtual IPs and the routing mesh work${nodes}`
      return group.every(({ virtualIp }) => virtualIp === 'works')
        ? `virtual IPs work${nodes}, but the routing mesh was not tested because ${skipReason}`
        : `virtual IPs and the routing mesh were not tested${nodes} because ${skipReason}`
    })
    .join('; ')
}
