// Builds the command line that runs a script on a host. The script is sent through stdin, so it never appears
// in the process list, and any login shell (fish, csh) can start it.
import { randomBytes } from 'node:crypto'
import { shellQuote } from '#shared/text/shellQuote.ts'

/**
 * Describes how to start a script. The marker lines separate the script's output from anything that the shell
 * profile prints.
 */
export interface ShellCommand {
  /**
   * Arguments for `/bin/sh`. They contain no single quote, no newline and no `!` before a letter, because
   * login shells differ in how they handle those characters.
   */
  readonly args: readonly string[]
  /**
   * The first data written to stdin: the sudo password (if any), a random marker line, the script and any
   * text input. The password is sent twice, because sudo runs twice: first to test the password, then to run
   * the script.
   */
  readonly preface: string
  /**
   * The remaining data for stdin. After it is written, stdin is closed. If this is null, stdin stays open
   * until the script exits.
   */
  readonly stream: string | AsyncIterable<Uint8Array> | null
  /** Whether a background process on the host (the watchdog) stops the script when stdin closes. */
  readonly hasWatchdog: boolean
  /** The line printed to stdout and stderr just before the script starts. */
  readonly scriptMarker: string
  /**
   * The line printed as soon as sh starts. If the output has this line but not `scriptMarker`, the shell
   * works but sudo failed.
   */
  readonly shellMarker: string
}

/**
 * Builds the wrapper that starts `innerScript`, as root if requested. The wrapper takes five arguments:
 * `innerScript`, the marker, the script's line count, the stdin mode and the text input's line count.
 */
const buildOuterScript = (asRoot: boolean, passwordStep: string): string =>
  [
    'LC_ALL=C; export LC_ALL; s=$1; shift; echo; echo "$1-"; echo >&2; echo "$1-" >&2',
    // `$$` is this shell's PID, which `exec sudo` preserves. `innerScript` uses it to kill the process group
    // on abort.
    ...(asRoot
      ? [
          `if [ "$(id -u)" -ne 0 ]; then command -v sudo >/dev/null || { echo there is no sudo >&2; exit 1; }; ${passwordStep}exec sudo -n /bin/sh -c "$s" sh "$@" $$; fi`,
        ]
      : []),
    'exec /bin/sh -c "$s" sh "$@" $$',
  ].join('; ')

/** Printed before the script starts, if sudo gets the password. */
export const PASSWORD_REQUIRED_MARKER = 'sudo-password-required'
const unlessPasswordless = 'sudo -n /bin/sh -c : </dev/null >/dev/null 2>&1 || '

/**
 * Tests the password in a separate sudo process, so that sudo never mistakes the script for a password. Both
 * arrive on stdin. sudo reads one byte at a time and stops after a correct password, but after a wrong one it
 * would try the next two lines.
 *
 * If sudo prompts again, the password was wrong and the test process is killed. Merely closing its stdin
 * would count as another failed attempt, and three failed attempts lock the account.
 */
const sudoWithPassword = [
  `{ echo ${PASSWORD_REQUIRED_MARKER}; (unset p; IFS= read -r p;`,
  '{ printf "%s\\n" "$p"; sleep 15 </dev/null 2>/dev/null & } |',
  '{ /bin/sh -c "echo \\$\\$; exec sudo -k -S -p \\"\\" /bin/sh -c :" 2>&1; c=$?; echo; echo "=$c"; } 2>/dev/null |',
  '{ read -r k; while IFS= read -r l; do case $l in =0) exit 0;; =*) exit 1;; *resolve?host*) ;; *again*) kill -s KILL $k;; esac; printf "%s\\n" "$l" >&2; done; exit 1; }',
  ') || exit 1; exec sudo -k -S -p "" /bin/sh -c "$s" sh "$@" $$; }; ',
].join(' ')

/**
 * Reads the caller's script from stdin and runs it. The script is read line by line, so that the input that
 * follows it stays unread. Lines before the marker are skipped, because they hold the password if sudo did
 * not prompt.
 *
 * The stdin mode determines what the script receives as input:
 * - `alone`: no input.
 * - `text`: input that is read line by line before the script starts.
 * - `stream`: the rest of stdin.
 *
 * In `alone` and `text` mode, a background process (the watchdog) waits for stdin to close, which means that
 * the connection dropped or the caller aborted. The watchdog then sends SIGTERM to the process group, because
 * sshd would let the script keep running.
 *
 * A shell that receives SIGTERM while it spawns a child (vfork in dash) exits without stopping that child.
 * The watchdog sends SIGHUP 3 s later to stop such orphans. A script that needs longer to clean up must
 * ignore SIGHUP.
 */
const innerScript = [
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
  // The script has finished, so kill the watchdog. Redirecting stderr hides bash's "Killed" message.
  'exec 2>/dev/null; [ -z "$w" ] || kill -s KILL $w; exit $c',
].join('; ')

/** Input up to this size is held in a shell variable. Larger or binary input is streamed. */
const MAX_TEXT_INPUT_CHARS = 256 * 1024

/**
 * @param options.input the script's stdin, or null for none
 * @param options.password the single-line sudo password, or null if unknown
 */
export function buildShellCommand(
  script: string,
  options: {
    asRoot: boolean
    input: string | AsyncIterable<Uint8Array> | null
    password: string | null
    isPasswordRequired?: boolean
  },
): ShellCommand {
  const { asRoot, input } = options
  const password = asRoot ? options.password : null
  const passwordStep = `${options.isPasswordRequired ? '' : unlessPasswordless}${sudoWithPassword}`
  const marker = randomBytes(12).toString('hex')
  const text =
    typeof input === 'string' && input.length <= MAX_TEXT_INPUT_CHARS && !input.includes('\0') ? input : null
  const mode = input === null ? 'alone' : text === null ? 'stream' : 'text'
  const countLines = (value: string | null): string => String(value === null ? 0 : value.split('\n').length)
  return {
    args: [
      '-c',
      buildOuterScript(asRoot, password === null ? '' : passwordStep),
      'sh',
      innerScript,
      marker,
      countLines(script),
      mode,
      countLines(text),
    ],
    preface: `${password === null ? '' : `${password}\n${password}\n`}${marker}\n${script}\n${text === null ? '' : `${text}\n`}`,
    stream: input !== null && text === null ? input : null,
    hasWatchdog: mode !== 'stream',
    scriptMarker: `${marker}+`,
    shellMarker: `${marker}-`,
  }
}

/** Formats the command so that any login shell can run it. */
export const formatCommandLine = (command: ShellCommand): string =>
  `exec /bin/sh ${command.args.map(shellQuote).join(' ')}`
