// Parses a pasted list of servers, separated by line breaks or commas. The list may contain ssh commands and
// comments.
import {
  parseAddress,
  parseTarget,
  type ParsedAddress,
  type ParsedHop,
} from '../../../shared/text/sshAddress.ts'

export type { ParsedHop }
export interface ParsedHost extends ParsedAddress {
  /** The line number in the pasted text, starting at 1. */
  readonly line: number
}
interface HostError {
  readonly line: number
  readonly text: string
  readonly reason: string
}
export interface ParsedHosts {
  readonly hosts: readonly ParsedHost[]
  readonly errors: readonly HostError[]
}

/** If any entry on a line is invalid, the whole line is skipped and reported as an error. */
export function parseHosts(text: string): ParsedHosts {
  const hosts: ParsedHost[] = []
  const errors: HostError[] = []
  let section: ReturnType<typeof parseSectionHeader> = null
  for (const [index, raw] of text.split(/\r\n|\r|\n/).entries()) {
    const line = index + 1
    const content = cleanLine(raw)
    if (content === '') continue
    const newSection = parseSectionHeader(content)
    section = newSection ?? section
    if (newSection !== null || section === 'other') continue
    const parsed = parseLine(content, line)
    if (typeof parsed === 'string') errors.push({ line, text: raw.trim(), reason: parsed })
    else hosts.push(...parsed)
  }
  return { hosts, errors }
}

/** Strips comments, list bullets and the shell prompt of a copied command. */
const cleanLine = (raw: string): string =>
  raw
    .replace(/(^|\s)(#|\/\/).*$/, '')
    .trim()
    .replace(/^([-*•]|\$)\s+/, '')
    .replace(/[,;]+$/, '')
    .trim()

function parseLine(content: string, line: number): readonly ParsedHost[] | string {
  if (/^ssh\s/.test(content)) {
    const host = parseAddress(content)
    return typeof host === 'string' ? host : [{ ...host, line }]
  }
  const inventory = parseInventoryHost(content)
  if (inventory !== null) {
    const { name, settings } = inventory
    const port = settings.get('port')
    const hostText = settings.get('host') ?? name
    const target = parseTarget(
      port === undefined || hostText.includes(':') ? hostText : `${hostText}:${port}`,
    )
    if (typeof target === 'string') return target
    const user = target.user ?? settings.get('user') ?? null
    return [{ ...target, user, line, keyPath: settings.get('private_key_file') ?? null, jump: [] }]
  }
  const items = content
    .split(/[,;]/)
    .map((each) => each.trim().replace(/^(["'])(.*)\1$/, '$2'))
    .filter((each) => each !== '')
  const parsed: ParsedHost[] = []
  for (const item of items) {
    if (/\s/.test(item)) return 'Enter one server per line, or separate them with commas.'
    const target = parseTarget(item)
    if (typeof target === 'string') return target
    parsed.push({ ...target, line, keyPath: null, jump: [] })
  }
  return parsed
}

// Many users already have their servers in an Ansible inventory, so that format is accepted too.

/**
 * Classifies an Ansible section header. `[managers]` lists hosts, but `[all:vars]` and `[web:children]` do not.
 * Returns null if the line is not a header.
 */
function parseSectionHeader(line: string): 'hosts' | 'other' | null {
  const [, name = '', kind] = /^\[([\w.-]+)(?::(vars|children|hosts))?\]$/.exec(line) ?? []
  if (name === '') return null
  return kind === undefined || kind === 'hosts' ? 'hosts' : 'other'
}

interface InventoryHost {
  readonly name: string
  /** The host's Ansible variables, without the `ansible_` or `ansible_ssh_` prefix. */
  readonly settings: ReadonlyMap<string, string>
}

/** Parses `fra-1 ansible_host=10.40.0.11 ansible_user=deploy`. Returns null for any other format. */
function parseInventoryHost(line: string): InventoryHost | null {
  const [, name = '', settings = ''] = /^([^\s=]+)((?:\s+\w+=\S+)+)$/.exec(line) ?? []
  if (name === '') return null
  return {
    name,
    settings: new Map(
      settings
        .trim()
        .split(/\s+/)
        .map((each) => {
          const separatorIndex = each.indexOf('=')
          const value = each.slice(separatorIndex + 1).replace(/^(["'])(.*)\1$/, '$2')
          return [each.slice(0, separatorIndex).replace(/^ansible_(ssh_)?/, ''), value] as const
        }),
    ),
  }
}
