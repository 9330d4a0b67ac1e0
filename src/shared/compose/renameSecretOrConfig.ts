import type { NewObjectName, StackSource } from '../model/swarm/stack.ts'
import { setComposeValue } from './setComposeValue.ts'

/**
 * Sets a new `name`, so that the object is recreated with its new content. Returns null if the user must rename
 * the object manually.
 */
export const renameSecretOrConfig = (
  source: StackSource,
  { kind, key, name }: NewObjectName,
): StackSource | null =>
  setComposeValue(source, { at: [`${kind}s`, key], key: 'name', value: name, sinceMinor: 5 })
