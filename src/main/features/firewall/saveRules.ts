// Adds Swarmdeck's rules to the file from which a node loads its firewall at boot. The rest of the file stays
// unchanged. Saving all active rules instead would include those of Docker and fail2ban, which are stale after a boot.
import { restrictionChain } from './portRestrictionScript.ts'
import type { ChainLocation, FirewallRules, RuleLocation } from './readRules.ts'
import { listTaggedRules, RULE_TAG } from './taggedRules.ts'

export const UNSAVED_RULES_WARNING = `The swarm ports may close again at the next restart, because Swarmdeck cannot save its firewall rules. Add the rules with the comment ${RULE_TAG} to the script or file that loads the firewall`

/** ufw, firewalld and the port restriction save their own rules. */
export const listVolatileLocations = (places: readonly RuleLocation[]): ChainLocation[] =>
  [...new Map(places.map((place) => [JSON.stringify(place), place])).values()]
    .filter((place) => 'chain' in place)
    .filter(({ chain }) => chain !== restrictionChain)

function readSavedTable({ bootFiles }: Pick<FirewallRules, 'bootFiles'>, place: ChainLocation): string {
  const text = bootFiles.get(place.tool)?.text ?? ''
  if (place.tool === 'nft') return text
  return text.split(/^\*/m).find((table) => table.split(/\s/, 1)[0] === place.table) ?? ''
}

/** Returns null if no enabled service loads the chain from a file. The command must run as root. */
export function getSaveCommand(
  place: ChainLocation,
  firewall: Pick<FirewallRules, 'bootFiles'>,
): string | null {
  const file = firewall.bootFiles.get(place.tool)
  if (file === undefined) return null
  // If the file does not block any traffic, another program builds the firewall and may flush the saved rules.
  const table = readSavedTable(firewall, place)
  const isSource = table.includes(`\n:${place.chain} `) && /\b(DROP|REJECT)\b/.test(table)
  return place.tool === 'nft' || isSource ? buildSaveCommand(place, file.path) : null
}

/**
 * Copies the chain's tagged rules that the file lacks. The edit is validated on a copy, because an invalid
 * file would leave the node without a firewall.
 */
export function buildSaveCommand(place: ChainLocation, path: string): string {
  const copy = `${path}.new`
  const { table, chain } = place
  const [list, insert, validate] =
    place.tool === 'nft'
      ? [
          String.raw`nft list chain ${place.family} ${table} ${chain} | sed -n 's/^[[:space:]]*\(.* comment "${RULE_TAG}"\)$/rule ${place.family} ${table} ${chain} \1/p'`,
          String.raw`\$a insert $rule`,
          `(echo flush ruleset; cat ${copy}) | nft -c -f -`,
        ]
      : [
          String.raw`${place.tool}-save -t ${table} | sed -n 's/^-A \(${chain} .* --comment "*${RULE_TAG}"* -j ACCEPT\)$/\1/p'`,
          String.raw`/^[*]${table}/,/^COMMIT/s|^COMMIT|-I $rule\n&|`,
          `${place.tool}-restore -w --test <${copy}`,
        ]
  return [
    `cp -p ${path} ${copy}`,
    `${list} | while read -r rule; do grep -qF " $rule" ${copy} || sed -i "${insert}" ${copy} || exit; done`,
    validate,
    `sync ${copy}`,
    `mv ${copy} ${path}`,
  ].join(' && ')
}

/** Lists the chains that have a tagged rule that the next boot would not restore. */
export const listUnsavedLocations = (firewall: FirewallRules): ChainLocation[] =>
  listVolatileLocations(
    listTaggedRules(firewall).flatMap(({ plain }) => {
      if (plain === undefined) return []
      const { place, text } = plain
      const table = place.tool === 'nft' ? ` ${place.family} ${place.table}` : ''
      return readSavedTable(firewall, place).includes(`${table} ${place.chain} ${text}`) ? [] : [place]
    }),
  )
