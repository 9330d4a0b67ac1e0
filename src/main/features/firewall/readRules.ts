// Reads a node's drop rules with their packet counters. Comparing the counters before and after a network
// test shows which rule dropped the test packets. Swarmdeck therefore does not have to simulate the
// firewall's logic.
import type { MachineFacts } from '#shared/model/setup/machineCheck.ts'
import { shellLine } from '#shared/text/shellQuote.ts'
import type { Host } from '#core/hosts/host.ts'
import { bootFilesScript, parseBootFiles, type BootFile } from './bootFiles.ts'

/** The tool that manages a rule, and the chain or zone that contains it. */
export type RuleLocation =
  | { readonly tool: 'ufw' }
  /** Rules have priorities since firewalld 0.7. */
  | { readonly tool: 'firewalld'; readonly zone: string; readonly hasPriorities: boolean }
  | { readonly tool: 'nft'; readonly family: string; readonly table: string; readonly chain: string }
  | { readonly tool: IptablesTool; readonly table: string; readonly chain: string }
/** A location whose rules last only until a restart, unless they are saved in a file. */
export type ChainLocation = Extract<RuleLocation, { chain: string }>
export type IptablesTool = (typeof iptablesTools)[number]
export const iptablesTools = ['iptables', 'ip6tables', 'iptables-legacy', 'ip6tables-legacy'] as const

export interface DropRule {
  /** The text of the rule in the firewall's own syntax, with the packet counters removed. */
  readonly rule: string
  readonly place: RuleLocation
  /** Null if the rule has no counter. */
  readonly packets: number | null
}

export interface FirewallRules {
  readonly os: MachineFacts['os']
  /** The interface that has the node's address. Empty if unknown. */
  readonly device: string
  /** True if ufw is installed, even if it is inactive. */
  readonly hasUfw: boolean
  /** The file that an enabled service loads at boot, by firewall tool. */
  readonly bootFiles: ReadonlyMap<string, BootFile>
  /** The output of each firewall tool. */
  readonly sections: ReadonlyMap<string, string>
  /** The tool that manages the rules, if one is active. */
  readonly frontend: Extract<RuleLocation, { tool: 'ufw' | 'firewalld' }> | null
  readonly drops: readonly DropRule[]
}

/**
 * Builds a read-only shell script that prints the rules of every firewall tool. Each tool's output starts
 * with a line of the form `=== NAME`.
 */
export const buildRulesScript = (extraSections: string): string => String.raw`
LC_ALL=C; export LC_ALL
exec 2>/dev/null
has() { command -v "$1" >/dev/null; }
part() { printf '\n=== %s\n' "$1"; }
${extraSections}
for tool in ${iptablesTools.join(' ')}; do
  # If iptables-save uses the legacy backend, both tools list the same rules.
  case $tool in *-legacy) if iptables-save -V | grep -q legacy; then continue; fi;; esac
  part $tool; if has $tool-save; then $tool-save -c; fi
done
part nft; if has nft; then nft -a list ruleset; fi
part end
`

const script = (address: string): string =>
  buildRulesScript(String.raw`
part os; (. /etc/os-release; printf '%s|%s|%s|%s\n' "$ID" "$VERSION_ID" "$PRETTY_NAME" "$ID_LIKE")
own=$(${shellLine(['ip', '-o', 'addr', 'show', 'to', address])} | head -n 1)
part own; echo "$own"
part ufw; if has ufw; then ufw status | head -n 1; fi
part ufwRules; if has ufw; then ufw show added; fi
part firewalld
if has firewall-cmd && [ "$(firewall-cmd --state)" = running ]; then
  zone=$(firewall-cmd --get-zone-of-interface="$(echo "$own" | cut -d' ' -f2)") || zone=$(firewall-cmd --get-default-zone)
  echo "$zone"
  firewall-cmd --version
  part firewalldZones; firewall-cmd --list-all-zones
fi
${bootFilesScript}`)

/**
 * Returns null if Swarmdeck has no root access or the node does not respond. Throws only if `signal` aborts.
 */
export async function readRules(
  host: Host,
  address: string,
  signal: AbortSignal,
): Promise<FirewallRules | null> {
  try {
    const shell = await host.shell(signal)
    const { stdout } = await shell.run(script(address), { signal, asRoot: true })
    return parseRules(stdout)
  } catch {
    signal.throwIfAborted()
    return null
  }
}

export const splitSections = (output: string): Map<string, string> =>
  new Map(
    output.split(/^=== /m).map((part) => {
      const end = part.indexOf('\n')
      return [part.slice(0, end).trim(), part.slice(end + 1).trim()] as const
    }),
  )

/** Returns null if the script's output is incomplete. */
export function parseRules(output: string): FirewallRules | null {
  const sections = splitSections(output)
  if (!sections.has('end')) return null
  const getSection = (name: string): string => sections.get(name) ?? ''
  const [id = '', version = '', name = '', like = ''] = getSection('os').split('|')
  const [zone = '', firewalldVersion = ''] = getSection('firewalld').split('\n')
  return {
    os: { id, version, name, like: like.split(' ').filter((each) => each !== '') },
    device: getSection('own').split(/[\s@]+/)[1] ?? '',
    hasUfw: getSection('ufw') !== '',
    bootFiles: parseBootFiles(sections),
    sections,
    frontend: getSection('ufw').startsWith('Status: active')
      ? { tool: 'ufw' }
      : zone === ''
        ? null
        : { tool: 'firewalld', zone, hasPriorities: !/^0\.[0-6]\./.test(firewalldVersion) },
    drops: [
      ...iptablesTools.flatMap((tool) => parseIptablesDrops(getSection(tool), tool)),
      ...parseNftDrops(getSection('nft')).filter(
        ({ place }) => !(place.tool === 'nft' && isIptablesTable(place, sections)),
      ),
    ],
  }
}

/** nft also prints the tables that iptables manages. Those tables must be read and changed through iptables. */
export const isIptablesTable = (
  { family, table }: { readonly family: string; readonly table: string },
  sections: FirewallRules['sections'],
): boolean =>
  (sections.get(`${family}tables`) ?? '') !== '' && /^(filter|nat|mangle|raw|security)$/.test(table)

function parseIptablesDrops(saved: string, tool: IptablesTool): DropRule[] {
  let table = ''
  return saved.split('\n').flatMap((line): DropRule[] => {
    if (line.startsWith('*')) table = line.slice(1)
    const [, policy, dropped] = /^:(\S+) DROP \[(\d+):/.exec(line) ?? []
    if (policy !== undefined)
      return [{ rule: `-P ${policy} DROP`, place: { tool, table, chain: policy }, packets: Number(dropped) }]
    const [, packets, rule = '', chain = ''] =
      /^\[(\d+):\d+\] (-A (\S+) .*-j (?:DROP|REJECT)\b.*)$/.exec(line) ?? []
    return packets === undefined ? [] : [{ rule, place: { tool, table, chain }, packets: Number(packets) }]
  })
}

function parseNftDrops(ruleset: string): DropRule[] {
  let [family, table, chain] = ['', '', '']
  return ruleset.split('\n').flatMap((raw): DropRule[] => {
    const line = raw.replace(/ # handle \d+$/, '').trim()
    const [, nextFamily, nextTable] = /^table (\S+) (\S+) \{/.exec(line) ?? []
    if (nextFamily !== undefined && nextTable !== undefined) [family, table] = [nextFamily, nextTable]
    const [, nextChain] = /^chain (\S+) \{/.exec(line) ?? []
    if (nextChain !== undefined) chain = nextChain
    const isPolicy = /^type .*policy drop;/.test(line)
    if (!isPolicy && !/(^|\s)(drop|reject)(\s|$)/.test(line)) return []
    const [, packets] = /counter packets (\d+) bytes \d+/.exec(line) ?? []
    return [
      {
        rule: line.replace(/counter packets \d+ bytes \d+ ?/, ''),
        place: { tool: 'nft', family, table, chain },
        packets: packets === undefined ? null : Number(packets),
      },
    ]
  })
}
