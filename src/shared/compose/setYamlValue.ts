// Sets one value in a YAML mapping, and leaves all other text unchanged.
import { isScalar, type YAMLMap } from 'yaml'

/** Returns null if the mapping is empty, or if the current value is empty or contains a variable. */
export function setYamlValue(text: string, map: YAMLMap, key: string, value: string): string | null {
  const old = map.get(key, true)
  if (old !== undefined) {
    const [from, to] = old.range ?? [0, 0]
    return from === to || String(old.value).includes('$')
      ? null
      : text.slice(0, from) + value + text.slice(to)
  }
  const first = map.items[0]?.key
  const offset = isScalar(first) ? first.range?.[0] : undefined
  if (offset === undefined) return null
  const indent = text.slice(text.lastIndexOf('\n', offset - 1) + 1, offset)
  const separator = map.flow === true ? ', ' : `${text.includes('\r\n') ? '\r\n' : '\n'}${indent}`
  return `${text.slice(0, offset)}${key}: ${value}${separator}${text.slice(offset)}`
}
