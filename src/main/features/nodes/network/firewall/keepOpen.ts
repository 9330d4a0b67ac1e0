// What keeps an opened port open when its machine restarts, by where its distribution keeps such rules. Pure.
import type { MachineFacts } from '../../../../../shared/model/machineCheck.ts'
import { familyOf, type Family } from '../../../../core/hosts/osFamily.ts'

/**
 * What saves the rules of iptables, or of ip6tables, and loads them again before Docker starts. All of them are saved: of its own
 * Docker makes new ones then. From the handbooks of the distributions.
 */
const savedBy: Partial<Record<Family, (tool: string) => string>> = {
  debian: () =>
    'DEBIAN_FRONTEND=noninteractive apt-get install -y iptables-persistent && netfilter-persistent save',
  fedora: ofSysconfig,
  rhel: ofSysconfig,
  amazon: ofSysconfig,
  alpine: (tool) => `rc-service ${tool} save && rc-update add ${tool}`,
  arch: (tool) => `${tool}-save -f /etc/iptables/${tool}.rules && systemctl enable ${tool}`,
}

/** From Red Hat 9 on another package has this name as well. */
function ofSysconfig(tool: string): string {
  return `yum install -y iptables-services && ${tool}-save >/etc/sysconfig/${tool} && systemctl enable ${tool}`
}

/** The file that nftables loads when the machine starts, and what has it loaded. */
const nftFiles: Partial<Record<Family, readonly [file: string, enable: string]>> = {
  debian: ['/etc/nftables.conf', 'systemctl enable nftables'],
  fedora: ['/etc/sysconfig/nftables.conf', 'systemctl enable nftables'],
  rhel: ['/etc/sysconfig/nftables.conf', 'systemctl enable nftables'],
  amazon: ['/etc/sysconfig/nftables.conf', 'systemctl enable nftables'],
  alpine: ['/etc/nftables.nft', 'rc-update add nftables'],
}

/**
 * @param commands that opened it, as `openPort` gives them
 * @returns for a root shell, a line each; empty where it is not known for that system, null where what was opened stays open
 */
export function keepOpen(commands: readonly string[], os: MachineFacts['os']): string[] | null {
  const tools = [...new Set(commands.map((command) => command.split(' ')[0] ?? ''))]
  const passing = tools.filter((tool) => tool === 'nft' || /^ip6?tables/.test(tool))
  if (passing.length === 0) return null
  const family = familyOf(os)
  const kept = passing.map((tool): readonly string[] => {
    if (tool === 'nft') return keptByNft(commands, family)
    // What is saved is what the usual tool sees: the rules of its forerunner are not among that.
    const save = tool.endsWith('-legacy') ? undefined : savedBy[family]
    return save === undefined ? [] : [save(tool)]
  })
  return kept.some((lines) => lines.length === 0) ? [] : [...new Set(kept.flat())]
}

/**
 * Adds the rules to the file, and only where the file alone makes the chains they belong to: one that does not load would leave
 * the machine without any rules. `nft list ruleset` would not do, for it writes Docker's rules so that they cannot be read again.
 */
function keptByNft(commands: readonly string[], family: Family): readonly string[] {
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
