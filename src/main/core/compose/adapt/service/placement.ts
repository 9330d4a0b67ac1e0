import type { YAMLMap } from 'yaml'
import { list, quoted, seqIn, setKey, within, word } from '../yamlNodes.ts'

/** Adds to `deploy.placement.constraints`. */
export function addConstraint(node: YAMLMap, constraint: string): void {
  const placement = within(node, 'deploy', 'placement')
  const constraints = seqIn(placement, 'constraints') ?? list([])
  constraints.items.push(constraint.includes('"') ? quoted(constraint) : word(constraint))
  setKey(placement, 'constraints', constraints)
}
