import type { YAMLMap } from 'yaml'
import { list, quoted, seqIn, setKey, ensureMap, plainScalar } from '#shared/yaml/yamlNodes.ts'

export function addConstraint(node: YAMLMap, constraint: string): void {
  const placement = ensureMap(node, 'deploy', 'placement')
  const constraints = seqIn(placement, 'constraints') ?? list([])
  constraints.items.push(constraint.includes('"') ? quoted(constraint) : plainScalar(constraint))
  setKey(placement, 'constraints', constraints)
}
