// Builds the commands that keep a port open across reboots. If no service loads the firewall at boot yet, the
// commands enable one, which depends on the Linux distribution.
import { getOsFamily, type OsFamily } from '#core/hosts/osFamily.ts'
import type { ChainLocation, FirewallRules, RuleLocation } from './readRules.ts'
import { buildSaveCommand, getSaveCommand, listVolatileLocations } from './saveRules.ts'

/** The port restriction loads its own chains. A saved copy would return after the restriction is removed. */
const omitRestriction = (files: string): string => `sed -i /SWARMDECK-/d ${files}`

/**
 * For each distribution, the command that saves the iptables or ip6tables rules so that they are restored at
 * boot. The commands come from the distributions' manuals. They also save Docker's own rules, which is
 * harmless because Docker recreates those at startup.
 */
const saveCommands: Partial<Record<OsFamily, (tool: string) => string>> = {
  debian: () =>
    `DEBIAN_FRONTEND=noninteractive apt-get install -y --no-remove iptables-persistent && netfilter-persistent save && ${omitRestriction('/etc/iptables/rules.v[46]')}`,
  fedora: sysconfigSaveCommand,
  rhel: sysconfigSaveCommand,
  amazon: sysconfigSaveCommand,
  alpine: (tool) =>
    `rc-service ${tool} save && ${omitRestriction('/etc/iptables/rules*-save')} && rc-update add ${tool}`,
  arch: (tool) =>
    `${tool}-save -f /etc/iptables/${tool}.rules && ${omitRestriction(`/etc/iptables/${tool}.rules`)} && systemctl enable ${tool}`,
}

/** This also works on RHEL 9 and later, where `iptables-services` is an alias for another package. */
function sysconfigSaveCommand(tool: string): string {
  return `yum install -y iptables-services && ${tool}-save >/etc/sysconfig/${tool} && ${omitRestriction(`/etc/sysconfig/${tool}`)} && systemctl enable ${tool}`
}

/** The file that nftables loads at boot, and the command that enables loading it. */
const nftFiles: Partial<Record<OsFamily, readonly [file: string, enable: string]>> = {
  debian: ['/etc/nftables.conf', 'systemctl enable nftables'],
  fedora: ['/etc/sysconfig/nftables.conf', 'systemctl enable nftables'],
  rhel: ['/etc/sysconfig/nftables.conf', 'systemctl enable nftables'],
  amazon: ['/etc/sysconfig/nftables.conf', 'systemctl enable nftables'],
  alpine: ['/etc/nftables.nft', 'rc-update add nftables'],
}

/**
 * Returns the commands that keep the port open after a reboot. They must run as root.
 * Returns null if the firewall tool already persists its rules.
 * Returns an empty array if the system is unsupported.
 */
export function getPersistCommands(
  places: readonly RuleLocation[],
  firewall: Pick<FirewallRules, 'os' | 'hasUfw' | 'bootFiles'>,
): string[] | null {
  const commands = listVolatileLocations(places).map(
    (place) => getSaveCommand(place, firewall) ?? getEnableCommand(place, firewall),
  )
  if (commands.length === 0) return null
  // `set -e` ignores a failure inside an `&&` list, so only a single list reports every failure.
  return commands.includes(null) ? [] : [[...new Set(commands)].join(' && ')]
}

function getEnableCommand(
  place: ChainLocation,
  { os, hasUfw }: Pick<FirewallRules, 'os' | 'hasUfw'>,
): string | null {
  const family = getOsFamily(os)
  if (place.tool === 'nft') {
    const [file, enable] = nftFiles[family] ?? []
    return file === undefined ? null : `${buildSaveCommand(place, file)} && ${enable}`
  }
  // Installing iptables-persistent would remove ufw.
  if (family === 'debian' && hasUfw) return null
  // The save commands read only the default iptables backend.
  return place.tool.endsWith('-legacy') ? null : (saveCommands[family]?.(place.tool) ?? null)
}
