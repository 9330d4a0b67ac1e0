import { isRecord } from '../util/json.ts'
import { parseYamlDocument } from './yamlDocument.ts'

/** Expands aliases and merge keys. Returns an empty object if the file is not a mapping. Never throws. */
export function parseComposeRoot(text: string): Record<string, unknown> {
  try {
    const { document } = parseYamlDocument(text.replace(/\r(?!\n)/g, '\n'), { typed: true })
    const value: unknown = document.toJS({ maxAliasCount: 10_000 })
    return isRecord(value) ? value : {}
  } catch {
    return {}
  }
}
