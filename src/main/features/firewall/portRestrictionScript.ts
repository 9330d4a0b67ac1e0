// Defines the shell script that restricts the swarm ports on a node. The script is installed on the node, so
// that it works without Swarmdeck. It loads the rules at boot, and it reverts new rules that Swarmdeck does
// not confirm in time, for example because Swarmdeck crashed.
import { shellLine } from '#shared/text/shellQuote.ts'
import { getDeleteSavedRulesCommand } from './bootFiles.ts'

const folder = '/etc/swarmdeck-firewall'
const scriptPath = `${folder}/firewall.sh`
/**
 * The first line of this file is the swarm's data path port. Each further line lists the addresses of one
 * allowed server, separated by commas.
 */
export const allowListPath = `${folder}/allowed`
/**
 * This prefix marks the lines that the user added to the allow list. Updates to the list keep these lines.
 */
export const extraMarker = 'extra'
export const restrictionChain = 'SWARMDECK-INPUT'

// The script uses iptables, which Swarm requires on every node. Its rules go in the `security` table, which
// sees only packets that ufw, firewalld and nftables have already accepted. The script therefore cannot open
// a port that those firewalls block.
const script = String.raw`# Written by Swarmdeck. Restricts the swarm ports to the addresses in ${allowListPath}.
set -eu
PATH=$PATH:/usr/local/sbin:/usr/sbin:/sbin
self=${scriptPath} saved=${allowListPath}
trial=/run/swarmdeck-firewall unit=/etc/systemd/system/swarmdeck-firewall.service
chain=${restrictionChain} nodes=SWARMDECK-NODES
tools=iptables; [ ! -e /proc/net/if_inet6 ] || tools="iptables ip6tables"
fail() { echo "$1" >&2; exit 1; }
table() { if $tool -w -t security -S >/dev/null 2>&1; then echo security; else echo mangle; fi; }
rules() {
  printf '%s\n' "*$(table)" ":$chain - [0:0]" ":$nodes - [0:0]"
  for port in tcp/2377 tcp/7946 udp/7946 "udp/$(head -n 1 "$1")"; do
    for target in $nodes DROP; do echo "-A $chain -p $port -j $target" | sed 's|/| --dport |'; done
  done
  echo "-A $nodes -i lo -j ACCEPT"
  echo "-A $nodes -m conntrack --ctdir REPLY -j ACCEPT"
  if [ $tool = iptables ]; then family='^[0-9./]+$'; else family=:; fi
  sed 1d "$1" | tr , '\n' | grep -E "$family" | sort -u | sed "s/.*/-A $nodes -s & -j ACCEPT/"
  echo COMMIT
}
# "firewall-cmd --reload" deletes all iptables rules, but not a separate nftables table.
nft_rules() {
  printf '%s table inet swarmdeck\n' add delete add
  echo "add chain inet swarmdeck $chain { type filter hook input priority 200; }"
  echo "add chain inet swarmdeck $nodes"
  {
    for port in 'tcp dport 2377' 'tcp dport 7946' 'udp dport 7946' "udp dport $(head -n 1 "$1")"; do
      printf '%s\n' "$chain $port jump $nodes" "$chain $port counter drop"
    done
    printf '%s\n' "$nodes iif lo accept" "$nodes ct direction reply accept"
    sed 1d "$1" | tr , '\n' | sed -n "s/.*:.*/$nodes ip6 saddr & accept/p; s/^[0-9].*/$nodes ip saddr & accept/p"
  } | sed 's/^/add rule inet swarmdeck /'
}
has_nft_rules() { nft list table inet swarmdeck >/dev/null 2>&1; }
load() {
  for tool in $tools; do
    rules "$1" | $tool-restore -w --noflush
    $tool -w -t $(table) -C INPUT -j $chain 2>/dev/null || $tool -w -t $(table) -I INPUT -j $chain
  done
  if command -v firewall-cmd >/dev/null || has_nft_rules; then
    command -v nft >/dev/null || fail 'With firewalld, the rules need the nft command. Install the nftables package.'
    nft_rules "$1" | nft -f -
  fi
}
save() { load $saved.new; chmod 644 $saved.new; mv $saved.new $saved; sync $saved; rm -f $trial.id; }
load_at_boot() {
  if [ -d /run/systemd/system ]; then
    others='nftables.service firewalld.service netfilter-persistent.service iptables.service'
    printf '%s\n' '[Unit]' 'Description=Restrict the swarm ports' Before=docker.service \
      "After=ufw.service $others" "PartOf=$others" "ReloadPropagatedFrom=$others" \
      '[Service]' Type=oneshot RemainAfterExit=yes \
      "ExecStart=/bin/sh $self load" "ExecReload=/bin/sh $self load" \
      '[Install]' 'WantedBy=multi-user.target docker.service' >$unit
    systemctl enable swarmdeck-firewall
    systemctl start --no-block swarmdeck-firewall
  elif command -v rc-update >/dev/null; then
    printf '#!/bin/sh\nsh %s load\n' $self >/etc/local.d/swarmdeck-firewall.start
    chmod 755 /etc/local.d/swarmdeck-firewall.start
    rc-update add local default
  elif grep -qs /etc/default/ /etc/init.d/docker; then
    grep -qs $self /etc/default/docker ||
      printf '\n[ "$1" != start ] || sh %s load || true\n' $self >>/etc/default/docker
  else fail 'Loading the rules at boot requires systemd, OpenRC or SysV init.'; fi
}
remove() {
  for tool in $tools; do
    run="$tool -w -t $(table)"
    $run -S $chain >/dev/null 2>&1 || continue
    while $run -D INPUT -j $chain 2>/dev/null; do :; done
    for each in $chain $nodes; do $run -F $each; $run -X $each; done
  done
  if has_nft_rules; then nft delete table inet swarmdeck; fi
  if [ -e $unit ]; then systemctl disable --now swarmdeck-firewall; rm $unit; systemctl daemon-reload; fi
  if grep -qs $self /etc/default/docker; then sed -i "\|$self|d" /etc/default/docker; fi
  rm -rf ${folder} /etc/local.d/swarmdeck-firewall.start $trial.id $trial.list
}
umask 022
(umask 077; : >>$trial.lock); exec 9>>$trial.lock; flock 9
action=$1; shift
case $action in
  try) # ID SECONDS DATA_PORT ADDRESSES...: undone after SECONDS unless "keep ID" follows
    command -v setsid >/dev/null || fail 'setsid is not installed.'
    echo "$1" >$trial.id
    setsid sh -c "sleep $2; sh $self undo $1" </dev/null >/dev/null 2>&1 3>&- 4>&- 9>&- &
    shift 2; printf '%s\n' "$@" >$trial.list; load $trial.list ;;
  keep)
    grep -qsx "$1" $trial.id || fail 'The new rules expired or were replaced during the test.'
    load_at_boot; cp $trial.list $saved.new; save ;;
  undo)
    grep -qsx "$1" $trial.id || exit 0
    if [ -e $saved ]; then load $saved; rm $trial.id; else remove; fi ;;
  allow) { cat $saved; printf '%s\n' "$@" | grep -vxFf $saved || true; } >$saved.new; save ;;
  revoke) grep -vxF "$(printf '%s\n' "$@")" $saved >$saved.new; save ;;
  load) [ -e $saved ] || fail 'No rules are saved.'; rm -f $trial.id; load $saved ;;
  remove) remove ;;
  *) fail "Unknown command: $action" ;;
esac`

export type ScriptCommand = readonly ['try' | 'keep' | 'undo' | 'allow' | 'revoke' | 'remove', ...string[]]

export const formatScriptCommand = (command: ScriptCommand): string =>
  shellLine(['sh', scriptPath, ...command])

const installCommands = [
  `install -d -m 755 ${folder}`,
  `cat >${scriptPath}.new <<'SCRIPT'\n${script}\nSCRIPT`,
  `mv ${scriptPath}.new ${scriptPath}`,
]

/**
 * Returns the shell lines that run a command of the firewall script. For `try`, they install the script
 * first. For `undo` and `remove`, they skip the script if it is not installed.
 */
export function getShellLines(command: ScriptCommand): string[] {
  const line = formatScriptCommand(command)
  if (command[0] === 'try') return [...installCommands, line]
  if (command[0] !== 'undo' && command[0] !== 'remove') return [line]
  return [
    // A copy that was saved with the other iptables rules would restore the restriction at the next boot.
    ...(command[0] === 'remove' ? [getDeleteSavedRulesCommand('(^:|-A .*)SWARMDECK-')] : []),
    `[ ! -e ${scriptPath} ] || ${line}`,
  ]
}

/**
 * How long Swarmdeck has to test and confirm new firewall rules before a node reverts them. The test takes
 * longer in a larger swarm.
 */
export const getTrialSeconds = (nodeCount: number): number => 120 + 5 * nodeCount

/** Returns the commands to show in a preview. RUN_ID is a placeholder for the random ID of a real run. */
export const getRestrictCommands = (seconds: string, port: string, lines: readonly string[]): string[] => [
  ...getShellLines(['try', 'RUN_ID', seconds, port, ...lines]),
  `${formatScriptCommand(['keep', 'RUN_ID'])} # only if the network test passes`,
]
