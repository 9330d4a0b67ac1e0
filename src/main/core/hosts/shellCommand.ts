// The command line that runs a script on a machine. It is the same for every script: the script itself comes by stdin, so
// that no process list ever shows it, and any login shell (fish, csh) can start it.
import { randomBytes } from 'node:crypto'
import { shellQuote } from '../../../shared/text/shellQuote.ts'

/** How a script is started, and how its output is told from what the login's own profile prints before. */
export interface ShellCommand {
  /** After `/bin/sh`. No word holds a single quote, a newline or a `!` before a letter, which some shells read differently. */
  readonly words: readonly string[]
  /** What stdin begins with: the password for sudo, twice, where one is known; the mark; the script, and a text for it. */
  readonly preface: string
  /** What follows on stdin and then ends it; null where stdin stays open until the script has ended. */
  readonly stream: string | AsyncIterable<Uint8Array> | null
  /** Whether the end of stdin ends the script. */
  readonly lifeline: boolean
  /** The line after which stdout and stderr are the script's. */
  readonly started: string
  /** The line before that: sh runs there, though it may not have become root. */
  readonly reached: string
}

/** Becomes root where that is asked for. Its arguments: the inner text, a mark, the lines of the script, how stdin is meant, the lines of a text for it. */
const outer = (asRoot: boolean, hasPassword: boolean): string =>
  [
    'LC_ALL=C; export LC_ALL; s=$1; shift; echo; echo "$1-"; echo >&2; echo "$1-" >&2',
    // The process group to end is that of this very process, whose place sudo takes.
    ...(asRoot
      ? [
          `if [ "$(id -u)" -ne 0 ]; then command -v sudo >/dev/null || { echo there is no sudo >&2; exit 1; }; ${hasPassword ? byPassword : ''}exec sudo -n /bin/sh -c "$s" sh "$@" $$; fi`,
        ]
      : []),
    'exec /bin/sh -c "$s" sh "$@" $$',
  ].join('; ')

/**
 * Where sudo asks, it reads the password from stdin, a byte at a time. After a wrong one it asks twice more and would take the
 * script for the answers, so another sudo proves it first. That one is ended as soon as it asks again: the end of its stdin
 * would count as one more wrong password, and accounts are locked after three.
 */
const byPassword = [
  'sudo -n /bin/sh -c : </dev/null >/dev/null 2>&1 || { (unset p; IFS= read -r p;',
  '{ printf "%s\\n" "$p"; sleep 15 </dev/null 2>/dev/null & } |',
  '{ /bin/sh -c "echo \\$\\$; exec sudo -k -S -p \\"\\" /bin/sh -c :" 2>&1; c=$?; echo; echo "=$c"; } 2>/dev/null |',
  '{ read -r k; while IFS= read -r l; do case $l in =0) exit 0;; =*) exit 1;; *again*) kill -s KILL $k;; esac; printf "%s\\n" "$l" >&2; done; exit 1; }',
  ') || exit 1; exec sudo -k -S -p "" /bin/sh -c "$s" sh "$@" $$; }; ',
].join(' ')

/**
 * Reads the script line by line, which takes nothing of what follows it; it begins after the mark, since a sudo that did not
 * ask has left its password unread. `alone` and `text`: nothing follows, or a text that is read likewise; then stdin stays
 * open as a lifeline, and when it ends (the link broke, or the caller gave up) the whole process group gets SIGTERM. sshd by
 * itself would let the script run on. `stream`: what follows is the script's.
 *
 * A shell that is just starting a program holds signals back until it has, and dies without the program (vfork in dash).
 * SIGHUP finds that one later: a script whose cleaning up takes longer must ignore it.
 */
const inner = [
  'echo "$1+"; echo "$1+" >&2',
  'PATH=$PATH:/usr/local/sbin:/usr/sbin:/sbin:/usr/local/bin:/usr/bin:/bin:/snap/bin; export PATH',
  'LC_ALL=C; export LC_ALL',
  'n=$(printf "\\n."); n=${n%.}',
  'l=; until [ "$l" = "$1" ]; do IFS= read -r l || exit 125; done',
  'lines() { t=; i=0; while [ $i -lt $1 ]; do IFS= read -r l || exit 125; t=$t$l$n; i=$((i+1)); done; }',
  'lines $2; s="set --${n}unset s t i l n w g$n$t"; t=; g=$5; w=',
  '[ $3 = text ] && { lines $4; t=${t%$n}; }',
  '[ $3 = stream ] || { exec 3<&0 </dev/null; (trap "" TERM; while read -r l; do :; done; kill -s TERM -- -$g; sleep 3; kill -s HUP -- -$g) <&3 >/dev/null 2>&1 & w=$! ; exec 3<&-; }',
  'if [ $3 = text ]; then printf %s "$t" | (eval "$s"); else (eval "$s"); fi; c=$?',
  // The watch goes before it takes the end of stdin for a loss; bash would say that it was killed.
  'exec 2>/dev/null; [ -z "$w" ] || kill -s KILL $w; exit $c',
].join('; ')

/** So much text is held by the shell itself; more, or what is no text, comes as a stream. */
const mostText = 256 * 1024

/**
 * @param options.input what the script reads; null for nothing
 * @param options.password one line, for a sudo that asks; null where none is known
 */
export function shellCommand(
  script: string,
  options: {
    asRoot: boolean
    input: string | AsyncIterable<Uint8Array> | null
    password: string | null
  },
): ShellCommand {
  const { asRoot, input } = options
  const password = asRoot ? options.password : null
  const mark = randomBytes(12).toString('hex')
  const text = typeof input === 'string' && input.length <= mostText && !input.includes('\0') ? input : null
  const mode = input === null ? 'alone' : text === null ? 'stream' : 'text'
  const count = (of: string | null): string => String(of === null ? 0 : of.split('\n').length)
  return {
    words: ['-c', outer(asRoot, password !== null), 'sh', inner, mark, count(script), mode, count(text)],
    preface: `${password === null ? '' : `${password}\n${password}\n`}${mark}\n${script}\n${text === null ? '' : `${text}\n`}`,
    stream: input !== null && text === null ? input : null,
    lifeline: mode !== 'stream',
    started: `${mark}+`,
    reached: `${mark}-`,
  }
}

/** As one line for the login's own shell, whichever that is. */
export const commandLine = (command: ShellCommand): string =>
  `exec /bin/sh ${command.words.map(shellQuote).join(' ')}`
