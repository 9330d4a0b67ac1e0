// Reads an Ansible inventory in YAML format.
import { parseDocument } from 'yaml'
import type { InputProblem, Inventory } from './inventory.ts'

export const isYamlSyntax = (line: string): boolean =>
  /^(---|\{|(hosts|children|vars|plugin):(\s|$)|[\w-]+:\s+\{)/.test(line)

export function readYamlInventory(text: string, inventory: Inventory): InputProblem[] {
  const problems: InputProblem[] = []
  const entriesOf = (value: unknown, owner: string): [string, unknown][] => {
    if (value instanceof Map) return [...value].map(([key, each]) => [String(key), each])
    if (value !== null) problems.push({ text: owner, reason: 'Write each entry as “name:”, without a dash.' })
    return []
  }
  const variablesOf = (value: unknown, owner: string) =>
    new Map(
      entriesOf(value, owner).map(([key, each]) => [
        key,
        typeof each === 'string' ? each : each === null ? '' : JSON.stringify(each),
      ]),
    )
  const readGroup = (name: string, content: unknown): void => {
    const { variables } = inventory.group(name)
    for (const [key, value] of entriesOf(content, name)) {
      const path = `${name}.${key}`
      const members = typeof value === 'string' ? new Map([[value, null]]) : value
      if (key === 'vars') {
        for (const variable of variablesOf(value, path)) variables.set(...variable)
      } else if (key === 'children') {
        for (const [child, each] of entriesOf(members, path)) {
          inventory.group(child).parents.add(name)
          readGroup(child, each)
        }
      } else if (key === 'hosts') {
        for (const [pattern, each] of entriesOf(members, path)) {
          const reason = inventory.addHosts(pattern, name, variablesOf(each, pattern))
          if (reason !== null) problems.push({ text: pattern, reason })
        }
      } else problems.push({ text: path, reason: 'A group can contain only hosts, children and vars.' })
    }
  }
  try {
    // A pretty error quotes the source, which may contain a password.
    const document = parseDocument(text, { merge: true, prettyErrors: false, logLevel: 'error' })
    const [error] = document.errors
    if (error !== undefined)
      return [
        { line: text.slice(0, error.pos[0]).split('\n').length, text: 'YAML', reason: `${error.message}.` },
      ]
    if (document.has('plugin') || document.has('_meta'))
      return [
        {
          text: 'YAML',
          reason: 'For a dynamic inventory, paste the output of “ansible-inventory --list --yaml”.',
        },
      ]
    for (const [name, content] of entriesOf(document.toJS({ mapAsMap: true }), 'YAML'))
      readGroup(name, content)
    return problems
  } catch {
    return [{ text: 'YAML', reason: 'An alias is undefined, refers to itself or is used too often.' }]
  }
}
