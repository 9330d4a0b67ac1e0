// Finds the firewall rules that Swarmdeck added. A rule without the tag belongs to the user and is never deleted.
import { iptablesTools, type ChainLocation, type FirewallRules } from './readRules.ts'

export const RULE_TAG = 'swarmdeck-node'
/** firewalld rules have no comments, so this priority is the tag. It also puts a rule before deny rules. */
export const FIREWALLD_TAG = 'priority="-2377"'

export interface TaggedRule {
  readonly peer: string
  /** Must run as root. */
  readonly deleteCommand: string
  /** Set for plain iptables and nftables. `text` is the rule as the tool lists it, without its chain. */
  readonly plain?: { readonly place: ChainLocation; readonly text: string }
}

export const getRichRuleCommand = (verb: 'add' | 'remove', zone: string, rule: string): string => {
  const args = `--zone=${zone} --${verb}-rich-rule='${rule}'`
  const commands = [`firewall-cmd ${args}`, `firewall-cmd --permanent ${args}`]
  // Only active rules are listed, so an interruption must not leave a rule that is saved but inactive.
  return (verb === 'add' ? commands : commands.toReversed()).join(' && ')
}

// The matches become commands, so the patterns exclude characters that are special to the shell.
const PEER = String.raw`([\da-f]*[.:][\da-f.:]+)`
const ufwRule = new RegExp(
  String.raw`^ufw (allow (?:from|out to) ${PEER} [\w, ]+ comment '${RULE_TAG}')$`,
  'gm',
)
const richRule = new RegExp(
  String.raw`^\s*(rule ${FIREWALLD_TAG} family="ipv." source address="${PEER}" [\w=" ]+ accept)$`,
  'gm',
)
const iptablesRule = new RegExp(
  String.raw` -A ([\w-]+) (-[sd] ${PEER}/\d+ [\w -]+ --comment "?${RULE_TAG}"? -j ACCEPT)$`,
  'gm',
)
const nftRule = new RegExp(
  String.raw`^\s*(ip6? [sd]addr ${PEER} (?:\w+ ){3}accept comment "${RULE_TAG}") # handle (\d+)$`,
  'gm',
)

export function listTaggedRules({ sections }: Pick<FirewallRules, 'sections'>): TaggedRule[] {
  const get = (name: string): string => sections.get(name) ?? ''
  const find = (text: string, pattern: RegExp, toCommand: (rule: string) => string): TaggedRule[] =>
    [...text.matchAll(pattern)].map(([, rule = '', peer = '']) => ({ peer, deleteCommand: toCommand(rule) }))
  return [
    ...find(get('ufwRules'), ufwRule, (rule) => `ufw delete ${rule}`),
    ...splitBlocks(get('firewalldZones'), /^([\w-]+)/m).flatMap(([zone, text]) =>
      find(text, richRule, (rule) => getRichRuleCommand('remove', zone, rule)),
    ),
    ...iptablesTools.flatMap((tool) =>
      splitBlocks(get(tool), /^\*(\w+)/m).flatMap(([table, text]) =>
        [...text.matchAll(iptablesRule)].map(([, chain = '', rule = '', peer = '']) => ({
          peer,
          deleteCommand: `${tool} -w -t ${table} -D ${chain} ${rule}`,
          plain: { place: { tool, table, chain }, text: rule },
        })),
      ),
    ),
    ...splitBlocks(get('nft'), /^table (\w+ [\w./-]+)/m).flatMap(([table, chains]) =>
      splitBlocks(chains, /^\s*chain ([\w./-]+)/m).flatMap(([chain, text]) =>
        [...text.matchAll(nftRule)].map(([, rule = '', peer = '', handle]) => {
          const [family = '', name = ''] = table.split(' ')
          return {
            peer,
            deleteCommand: `nft delete rule ${table} ${chain} handle ${handle}`,
            plain: { place: { tool: 'nft' as const, family, table: name, chain }, text: rule },
          }
        }),
      ),
    ),
  ]
}

const savedRule = new RegExp(String.raw` (?:-[sd]|[sd]addr) ${PEER}[ /].*comment "?${RULE_TAG}(?:"| -j)`, 'g')

/** Includes the peers whose rules are inactive now, but would be loaded at the next boot. */
export const listTaggedPeers = (firewall: Pick<FirewallRules, 'sections' | 'bootFiles'>): string[] => [
  ...new Set([
    ...listTaggedRules(firewall).map(({ peer }) => peer),
    ...[...firewall.bootFiles.values()].flatMap(({ text }) =>
      [...text.matchAll(savedRule)].map(([, peer = '']) => peer),
    ),
  ]),
]

/** @param heading has one group, which captures the block's name */
function splitBlocks(text: string, heading: RegExp): (readonly [name: string, text: string])[] {
  const parts = text.split(heading)
  return parts.flatMap((name, index) => (index % 2 === 1 ? [[name, parts[index + 1] ?? ''] as const] : []))
}

/**
 * Whether a rule opens a swarm port to exactly this address. Earlier releases did not tag their rules, so
 * those rules look like the user's.
 */
export const hasRuleFor = ({ sections }: Pick<FirewallRules, 'sections'>, peer: string): boolean =>
  [...sections.values()]
    .flatMap((text) => text.split('\n'))
    .some(
      (line) =>
        /\baccept\b/i.test(line) && /\b(2377|7946|4789)\b/.test(line) && line.split(/[\s/",]/).includes(peer),
    )
