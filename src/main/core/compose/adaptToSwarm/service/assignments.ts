// Reads and writes sections such as `environment` and `labels`, which are a mapping or a list of `NAME=value`.
import type { YAMLMap } from 'yaml'
import { recordOf } from '#shared/util/json.ts'
import { ensureMap, quoted, seqIn, setKey, textOf } from '#shared/yaml/yamlNodes.ts'

/** The value is null if only the name is given. */
export function toAssignments(section: unknown): (readonly [name: string, value: string | null])[] {
  if (!Array.isArray(section))
    return Object.entries(recordOf(section)).map(([name, value]) => [
      name,
      typeof value === 'string' || value === null ? value : JSON.stringify(value),
    ])
  return section.map((item) => {
    const [name = '', value = null] = String(item).split(/=(.*)/s)
    return [name, value]
  })
}

export function setAssignment(parent: YAMLMap, section: string, name: string, value: string): void {
  const entries = seqIn(parent, section)
  if (entries === null) return setKey(ensureMap(parent, section), name, quoted(value))
  entries.items = entries.items.filter((item) => textOf(item)?.split('=', 1)[0] !== name)
  entries.items.push(quoted(`${name}=${value}`))
}
