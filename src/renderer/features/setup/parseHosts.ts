// Parses a pasted list of servers: addresses separated by line breaks or commas, ssh commands, a table or an
// Ansible inventory.
import { parseAddress } from '#shared/text/sshAddress.ts'
import { type InputProblem, Inventory } from './inventory/inventory.ts'
import { type InputLine, isIniSyntax, readIniInventory } from './inventory/readIniInventory.ts'
import { isYamlSyntax, readYamlInventory } from './inventory/readYamlInventory.ts'
import { type ParsedHost, toSshLogin } from './inventory/toSshLogin.ts'
import { isIpLike, readServerTable } from './readServerTable.ts'

export type { InputProblem, ParsedHost }
export interface ParsedHosts {
  readonly hosts: readonly ParsedHost[]
  readonly errors: readonly InputProblem[]
  /** The parts of an inventory that are ignored. Unlike errors, they do not stop the user. */
  readonly notes: readonly InputProblem[]
}

export function parseHosts(input: string): ParsedHosts {
  // Text that is copied from a web page or a chat can contain no-break spaces and code fences.
  const rawLines = input
    .replaceAll('\u00a0', ' ')
    .replaceAll(/[\u200b\ufeff]/g, '')
    .replaceAll(/^```\w*/gm, '')
    .split(/\r\n|\r|\n/)
  const lines = rawLines
    // Strips list bullets and the shell prompt of a copied command.
    .map((raw, index) => ({ line: index + 1, text: raw.trim().replace(/^[-*•$]\s+/, '') }))
    .filter(({ text }) => !/^($|[#;]|\/\/)/.test(text))
  const inventory = new Inventory()
  // A table's title or notes can look like an inventory, so rule out only unmistakable inventories.
  const table = /ansible_|^\s*\[[\w:-]+\]\s*$|^\s*hosts:/m.test(input)
    ? null
    : readServerTable(rawLines.join('\n'))
  if (table !== null) return table
  if (lines.some(({ text }) => isYamlSyntax(text)))
    return resolveInventory(inventory, readYamlInventory(rawLines.join('\n'), inventory))
  if (!lines.some(({ text }) => isIniSyntax(text))) return parseList(lines)
  // An INI inventory can be mixed with ssh commands and comma-separated addresses.
  const isListLine = ({ text }: InputLine) => /^(ssh\s|[^\s=]+,[^=]*$)/.test(text)
  const list = parseList(lines.filter(isListLine))
  const errors = readIniInventory(
    lines.filter((each) => !isListLine(each)),
    inventory,
  )
  const resolved = resolveInventory(inventory, [...errors, ...list.errors])
  return { ...resolved, hosts: [...resolved.hosts, ...list.hosts] }
}

/** If any entry on a line is invalid, the whole line is skipped and reported as an error. */
function parseList(lines: readonly InputLine[]): ParsedHosts {
  const hosts: ParsedHost[] = []
  const errors: InputProblem[] = []
  for (const { line, text } of lines) {
    const entries = parseLine(
      text
        .replace(/\s(#|\/\/).*$/, '')
        .trim()
        .replace(/[,;]+$/, ''),
    )
    const reason = entries.find((each) => typeof each === 'string')
    if (reason === undefined) hosts.push(...entries.filter((each) => typeof each !== 'string'))
    else errors.push({ line, text, reason })
  }
  return { hosts, errors, notes: [] }
}

function parseLine(content: string): readonly (ParsedHost | string)[] {
  if (/^ssh\s/.test(content)) return [parseAddress(content)]
  const entries = content
    .split(/[,;]/)
    .map((each) => each.trim().replace(/^(["'])(.*)\1$/, '$2'))
    .filter((each) => each !== '')
  const [, name = '', role] =
    /^([^,;\t]+)[,;\t] *"?(manager|master|worker)"?(?:[,;\t]|$)/i.exec(content) ?? []
  // In `manager1,worker`, both are servers.
  const nameRole = /manager|master|worker/i.exec(name)?.[0] ?? role
  if (role !== undefined && nameRole?.toLowerCase() === role.toLowerCase())
    return [
      `“${role}” looks like a role. Enter only one server per line, and choose the roles on the next page.`,
    ]
  if (entries.some(isIpLike) && !entries.every((each) => isIpLike(each) || /[@.:]/.test(each)))
    return ['This line mixes names and IP addresses. Enter each server once, on its own line.']
  return entries.map((each) =>
    /\s/.test(each) ? 'Enter one server per line, or separate them with commas.' : parseAddress(each),
  )
}

function resolveInventory(inventory: Inventory, syntaxErrors: readonly InputProblem[]): ParsedHosts {
  const resolved = inventory.resolve()
  if ('reason' in resolved) return { hosts: [], errors: [...syntaxErrors, resolved], notes: [] }
  const hosts: ParsedHost[] = []
  const errors: InputProblem[] = []
  const notes: InputProblem[] = [...inventory.groups.keys()]
    .filter((name) => /manager|master|worker/i.test(name))
    .map((text) => ({ text, reason: 'Groups do not set roles. Choose the roles on the next page.' }))
  for (const [text, variables] of resolved) {
    const login = toSshLogin(text, variables, (reason) => notes.push({ text, reason }))
    if (typeof login === 'string') errors.push({ text, reason: login })
    else if (login !== null) hosts.push(login)
  }
  return { hosts, errors: [...syntaxErrors, ...mergeByReason(errors)], notes: mergeByReason(notes) }
}

/** A group variable causes the same problem for every host in the group. */
const mergeByReason = (problems: readonly InputProblem[]): InputProblem[] =>
  [...new Set(problems.map(({ reason }) => reason))].map((reason) => {
    const names = [...new Set(problems.filter((each) => each.reason === reason).map(({ text }) => text))]
    return { text: names.length > 3 ? `${names[0]} and ${names.length - 1} more` : names.join(', '), reason }
  })
