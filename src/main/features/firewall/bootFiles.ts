// Finds the files from which a node loads its iptables and nftables rules at boot.

/** The firewall tool, the service that loads the file, and the file. The last match for a tool is used. */
const candidates = [
  ['iptables', 'iptables', '/etc/sysconfig/iptables'],
  ['ip6tables', 'ip6tables', '/etc/sysconfig/ip6tables'],
  ['iptables', 'iptables', '/etc/iptables/iptables.rules'],
  ['ip6tables', 'ip6tables', '/etc/iptables/ip6tables.rules'],
  ['iptables', 'iptables', '/etc/iptables/rules-save'],
  ['ip6tables', 'ip6tables', '/etc/iptables/rules6-save'],
  ['iptables', 'netfilter-persistent', '/etc/iptables/rules.v4'],
  ['ip6tables', 'netfilter-persistent', '/etc/iptables/rules.v6'],
  ['nft', 'nftables', '/etc/nftables.nft'],
  ['nft', 'nftables', '/etc/nftables.conf'],
  ['nft', 'nftables', '/etc/sysconfig/nftables.conf'],
] as const

export interface BootFile {
  /** Has no characters that are special to the shell. */
  readonly path: string
  /** Without comment lines. */
  readonly text: string
}

/** Prints a section for each file whose service is enabled. Needs the functions of `buildRulesScript`. */
export const bootFilesScript = String.raw`
is_enabled() {
  if [ -d /run/systemd/system ]; then systemctl -q is-enabled $1; return; fi
  for link in /etc/runlevels/*/$1 /etc/rc[2S].d/S??$1; do [ ! -e $link ] || return 0; done
  return 1
}
boot() { if [ -f $3 ] && is_enabled $2; then part "boot $1"; readlink -f $3; grep -v '^[[:space:]]*#' $3; fi; }
${candidates.map((candidate) => `boot ${candidate.join(' ')}`).join('\n')}`

/** Returns the files by firewall tool. */
export const parseBootFiles = (sections: ReadonlyMap<string, string>): Map<string, BootFile> =>
  new Map(
    candidates.flatMap(([tool]) => {
      const [, path, text = ''] = /^(\/[\w./-]+)(\n.*|$)/s.exec(sections.get(`boot ${tool}`) ?? '') ?? []
      return path === undefined ? [] : [[tool, { path, text }] as const]
    }),
  )

/**
 * Deletes matching lines from the files, even if their service is disabled.
 * @param pattern an extended regular expression without `'` or `#`
 */
export const getDeleteSavedRulesCommand = (pattern: string): string =>
  String.raw`for file in $(grep -lsE '${pattern}' ${candidates.map(([, , path]) => path).join(' ')}); do sed -Ei '\#${pattern}#d' "$(readlink -f $file)"; done`
