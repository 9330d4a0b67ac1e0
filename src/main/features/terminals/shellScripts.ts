// Scripts that start, inspect and stop a terminal's shell. They use only POSIX sh, so they work in minimal containers.
// The user's login shell parses the start script first. To work in any login shell, the script must be a single
// line without single quotes or `!`.
import type { TerminalSize } from '#shared/model/containers/terminal.ts'
import { SHELL_HANDSHAKE_OSC } from '#shared/text/shellHandshake.ts'
import { shellQuote } from '#shared/text/shellQuote.ts'

/**
 * The details that a shell reports at startup. The shell sends them in the handshake, which is a hidden
 * escape sequence.
 */
export interface ShellInfo {
  readonly pid: string
  /** The process start time. It distinguishes the shell from a later process that reuses its PID. */
  readonly since: string
  readonly shell: string
  readonly user: string
  /** The terminal's device, as in `/dev/pts/0`. */
  readonly device: string
  readonly shells: readonly string[]
  /** The Docker exec ID. Set only for a program that was started without a shell and so reports no PID. */
  readonly exec?: string
}

/**
 * Takes four arguments: the handshake token, the shell, and the numbers of rows and columns. The shell can be
 * `login` for the user's login shell, or empty to pick the best available shell.
 */
const START_SCRIPT = [
  'm=$1; w=$2',
  // When the ssh command opens a TTY, it sets neither the size nor the terminal modes.
  'stty sane 2>/dev/null; stty iutf8 2>/dev/null; stty rows $3 cols $4 2>/dev/null',
  'TERM=xterm-256color; export TERM',
  // Without a UTF-8 locale, shells interpret letters such as ü as editing commands.
  '[ -n "$LC_ALL$LC_CTYPE$LANG" ] || { LANG=C.UTF-8; export LANG; }',
  'a=; for s in bash ash sh zsh fish; do f=$(command -v $s 2>/dev/null) && a="$a $f"; done; a=${a# }',
  'case $w in "") p=${a%% *};; login) p=${SHELL:-/bin/sh};; *) p=$(command -v "$w") || { echo "The shell $w was not found."; exit 127; };; esac',
  'u=$(id -un 2>/dev/null || id -u 2>/dev/null)',
  't=; read -r t 2>/dev/null </proc/$$/stat; set -- ${t##*) }',
  `printf "\\033]${SHELL_HANDSHAKE_OSC};%s;%s;%s;%s;%s;%s;%s\\007" "$m" $$ "\${20}" "$p" "$u" "$(tty 2>/dev/null)" "$a"`,
  'if [ "$w" = login ]; then exec "$p" -l; else exec "$p"; fi',
].join('; ')

/** The arguments for /bin/sh. */
export const getStartArgs = (
  mark: string,
  shell: string,
  { cols, rows }: TerminalSize,
): readonly string[] => ['-c', START_SCRIPT, 'sh', mark, shell, String(rows), String(cols)]

/** Returns null if the handshake is malformed or has the wrong token. */
export function parseHandshake(text: string, mark: string): ShellInfo | null {
  const [receivedMark, pid = '', since = '', shell = '', user = '', device = '', shells = ''] =
    text.split(';')
  if (receivedMark !== mark || !/^\d+$/.test(pid) || !/^\d*$/.test(since)) return null
  return { pid, since, shell, user, device, shells: shells.split(' ').filter(Boolean) }
}

/**
 * A script fragment that exits if the shell is no longer running. Otherwise, it loads the fields of
 * /proc/PID/stat into the positional parameters, starting with the process state in $1.
 */
const requireShell = ({ pid, since }: ShellInfo): string =>
  `t=; read -r t 2>/dev/null </proc/${pid}/stat; set -- \${t##*) }; [ "\${20}" = "${since}" ] || exit 0`

/** Prints the name of the foreground program, or nothing if the shell is at its prompt. */
export const programScript = (info: ShellInfo): string =>
  `${requireShell(info)}; [ "\${6:--1}" -gt 0 ] && [ "$6" != "$3" ] || exit 0; c=; read -r c 2>/dev/null </proc/$6/comm; echo "\${c:-a program}"`

/** Prints `busy` if the shell has a child process. */
export const busyScript = (info: ShellInfo): string =>
  `${requireShell(info)}; for f in /proc/[0-9]*/stat; do t=; read -r t 2>/dev/null <$f; set -- \${t##*) }; [ "$2" != ${info.pid} ] || { echo busy; exit; }; done`

/** Resizes the TTY with stty, for connections that cannot resize it directly. */
export const sizeScript = ({ device }: ShellInfo, { cols, rows }: TerminalSize): string =>
  /^\/dev\/[\w/]+$/.test(device) ? `stty -F ${device} rows ${rows} cols ${cols}` : ':'

/** Sends SIGHUP, like closing a terminal window, then SIGKILL if the shell ignores it. */
export const hangUpScript = (info: ShellInfo): string =>
  `${requireShell(info)}; kill -HUP ${info.pid}; (i=0; while [ $i -lt 3 ]; do sleep 1; ${requireShell(info)}; i=$((i+1)); done; kill -KILL ${info.pid}) </dev/null >/dev/null 2>&1 &`

/**
 * Returns a script that stops a command and its descendants with SIGTERM, then with SIGKILL after about 5 s.
 * The script prints `stopped`, `survived` or `none` (no process found).
 * @param mark a value in the command's environment that identifies its processes
 * @param hasTty if true, the script only sends SIGHUP, like closing a terminal window
 * @param onNode set this to run the script on the node instead of in the container. `pid` is the command's
 * PID on the node, and `container` is used to verify that the PID has not been reused.
 */
export const stopCommandScript = (
  mark: string,
  hasTty: boolean,
  onNode?: { readonly pid: number; readonly container: string },
): string =>
  [
    // The shell function `has FILE TEXT` replaces grep, which the image may lack. It also works on the
    // NUL-separated files in /proc, because `read` skips NUL bytes.
    'has() (while IFS= read -r l || [ -n "$l" ]; do case $l in *"$2"*) exit 0;; esac; l=; done <"$1"; exit 1)',
    'own=" "',
    onNode === undefined
      ? `for d in /proc/[0-9]*; do has $d/environ ${mark} && own="$own\${d#/proc/} "; done`
      : `d=/proc/${onNode.pid}; { has $d/environ ${mark} || has $d/cgroup ${shellQuote(onNode.container)}; } && own=" ${onNode.pid} "`,
    '[ "$own" != " " ] || { echo none; exit; }',
    // Scan three times, because a child process can be listed before its parent. $1 is the process state, $2 is
    // the parent's PID and $4 is the session ID.
    'scan() { for pass in 1 2 3; do alive=; for f in /proc/[0-9]*/stat; do',
    '  t=; read -r t <$f || continue; p=${t%% *}; set -- ${t##*) }',
    '  case $own in *" $p "*) ;; *" $2 "*|*" $4 "*) own="$own$p ";; *) continue;; esac',
    '  [ "$1" = Z ] || alive="$alive $p"',
    'done; done; [ -n "$alive" ]; }',
    hasTty ? 'scan && kill -HUP $alive; echo stopped; exit' : 'scan && kill -TERM $alive',
    'for i in 1 2 3 4 5 6 7 8; do scan || { echo stopped; exit; }; [ $i -le 5 ] || kill -KILL $alive; sleep 1; done',
    'echo survived',
  ].join('\n')
