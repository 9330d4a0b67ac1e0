import type { LiveStack } from '#core/compose/export/deployedObjectSchemas.ts'
import { stripStackPrefix } from '#core/compose/export/stackFileKeys.ts'

export interface CopyOptions {
  readonly name: string
  readonly isOtherCluster: boolean
  /** Set for a copy that gets the original's data. It is called last, and may change the copy. */
  readonly fill?: (copy: LiveStack) => void
}

export interface CopyContext extends CopyOptions {
  readonly original: LiveStack
  /** How the copy differs from the original. */
  readonly changes: Set<string>
  /** What the user must check, mostly because the copy still shares it with the original. */
  readonly warnings: Set<string>
}

/**
 * Returns a function that gives each object a distinct name in the copy.
 * @param originalNames the names that the copy must avoid on the same cluster
 */
export function createRenamer(
  { original, name, isOtherCluster }: CopyContext,
  originalNames: readonly string[],
) {
  const taken = new Set(isOtherCluster ? [] : originalNames)
  const assigned = new Map<string, string>()
  return (oldName: string): string => {
    const known = assigned.get(oldName)
    if (known !== undefined) return known
    const key = oldName.startsWith('/') ? oldName.slice(1).replace(/[^\w.]+/g, '-') : oldName
    const base = `${name}_${stripStackPrefix(original.stack, key) ?? key}`
    let newName = base
    for (let count = 2; taken.has(newName); count++) newName = `${base}-${count}`
    taken.add(newName)
    assigned.set(oldName, newName)
    return newName
  }
}

export const containersOf = ({ services }: LiveStack) =>
  services.flatMap(({ Spec }) => Spec.TaskTemplate.ContainerSpec ?? [])
