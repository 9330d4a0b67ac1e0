// Reads an Ansible inventory in INI format.
import { shellWords } from '#shared/text/shellWords.ts'
import { hasRange } from './expandRanges.ts'
import type { InputProblem, Inventory } from './inventory.ts'

export interface InputLine {
  readonly line: number
  readonly text: string
}

const HEADER = /^\[([^\s:\]]+)(?::([a-z]{2,}))?\]\s*(?:[#;].*)?$/i

export const isIniSyntax = (text: string): boolean =>
  HEADER.test(text) || /^[^\s=]+\s+\w+=/.test(text) || hasRange(text.replace(/\s.*/, ''))

/** @param lines trimmed, without blank lines and comment lines */
export function readIniInventory(lines: readonly InputLine[], inventory: Inventory): InputProblem[] {
  for (const { text } of lines) {
    const [, name, kind] = HEADER.exec(text) ?? []
    if (name !== undefined && kind !== 'vars') inventory.group(name)
  }
  const checkDefined = (name: string) =>
    inventory.groups.has(name) ? null : `The inventory has no group “${name}”.`
  let group = 'ungrouped'
  let section = 'hosts'
  const readLine = (text: string): string | null => {
    const [, name, kind = 'hosts'] = HEADER.exec(text) ?? []
    if (name !== undefined) {
      group = name
      section = kind
      return /^(hosts|vars|children)$/.test(kind)
        ? checkDefined(name)
        : 'Use [NAME], [NAME:vars] or [NAME:children].'
    }
    if (section === 'vars') {
      if (!text.includes('=')) return 'Enter a variable as name=value.'
      inventory.groups.get(group)?.variables.set(...parseVariable(text))
      return null
    }
    const parsed = shellWords(text, { asDocker: true })
    if ('problem' in parsed) return parsed.problem
    const [first = '', ...rest] = parsed.words
    if (section === 'children') {
      inventory.groups.get(first)?.parents.add(group)
      return rest.length > 0 ? 'Enter one group per line.' : checkDefined(first)
    }
    if (first.includes('=')) return 'Put a variable after a host name, or in a section such as [all:vars].'
    if (!rest.every((word) => /^[^=]+=/.test(word)))
      return 'Enter one server per line, followed by variables as name=value.'
    return inventory.addHosts(first, group, new Map(rest.map(parseVariable)))
  }
  return lines.flatMap(({ line, text }) => {
    const reason = readLine(text)
    return reason === null ? [] : [{ line, text: text.replace(/[\s=].*/, ''), reason }]
  })
}

function parseVariable(text: string): [string, string] {
  const index = text.indexOf('=')
  const value = text.slice(index + 1).trim()
  const quoted = /^(["'])(.*?)\1\s*(?:#.*)?$/.exec(value)?.[2]
  return [
    text.slice(0, index).trim(),
    quoted?.replaceAll(/\\(["'\\])/g, '$1') ?? value.replace(/\s#.*/, '').trim(),
  ]
}
