// Builds the commands that make a firewall change persist across reboots. The commands depend on the Linux
// distribution.
import { getOsFamily, type OsFamily } from '../../core/hosts/osFamily.ts'
import type { FirewallRules } from './readRules.ts'

const savedRuleFiles = [
  '/etc/iptables/rules.v[46] /etc/iptables/rules*-save /etc/iptables/ip*tables.rules /etc/sysconfig/ip*tables',
  '/etc/nftables.conf /etc/nftables.nft /etc/sysconfig/nftables.conf',
].join(' ')

/**
 * Deletes matching lines from the rules that are loaded at boot.
 * @param pattern an extended regular expression without `'` or `#`
 */
export const getDeleteSavedRulesCommand = (pattern: string): string =>
  String.raw`for file in $(grep -lsE '${pattern}' ${savedRuleFiles}); do sed -Ei '\#${pattern}#d' "$(readlink -f $file)"; done`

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
 * @param commands the commands that opened the port
 */
export function getPersistCommands(
  commands: readonly string[],
  { os, hasUfw }: Pick<FirewallRules, 'os' | 'hasUfw'>,
): string[] | null {
  const tools = [...new Set(commands.map((command) => command.split(' ')[0] ?? ''))]
  const volatileTools = tools.filter((tool) => tool === 'nft' || /^ip6?tables/.test(tool))
  if (volatileTools.length === 0) return null
  const family = getOsFamily(os)
  const commandsPerTool = volatileTools.map((tool): readonly string[] => {
    if (tool === 'nft') return getNftPersistCommands(commands, family)
    // Installing iptables-persistent would remove ufw.
    if (family === 'debian' && hasUfw) return []
    // Rules in iptables-legacy cannot be saved, because the save commands read only the default iptables
    // backend.
    const save = tool.endsWith('-legacy') ? undefined : saveCommands[family]
    return save === undefined ? [] : [save(tool)]
  })
  return commandsPerTool.some((lines) => lines.length === 0) ? [] : [...new Set(commandsPerTool.flat())]
}

/**
 * Appends the new rules to the file that nftables loads at boot. The edit is validated on a copy first,
 * because an invalid file would leave the node without a firewall. Saving the output of `nft list ruleset`
 * instead would not work: it includes Docker's rules, which nft cannot load back.
 */
function getNftPersistCommands(commands: readonly string[], family: OsFamily): readonly string[] {
  const found = nftFiles[family]
  if (found === undefined) return []
  const [file, enable] = found
  const rules = commands.filter((command) => command.startsWith('nft ')).map((command) => command.slice(4))
  return [
    `cp -p ${file} ${file}.new`,
    ...rules.map((rule) => `echo '${rule}' >>${file}.new`),
    `(echo flush ruleset; cat ${file}.new) | nft -c -f - && mv ${file}.new ${file} && ${enable}`,
  ]
}
