// Pipes data without Swarmdeck. The source writes to a FIFO in a private folder, and the target runs the reader
// of that FIFO, either over SSH or on the same node.
import { randomBytes } from 'node:crypto'
import { shellQuote } from '#shared/text/shellQuote.ts'
import { brokenPipeError, printInput, ScriptReports, type NodeCli, type NodeCommand } from './nodeCli.ts'
import type { PipeOptions, PipeResult } from './pipe.ts'

export const TEMP_PREFIX = '/tmp/swarmdeck-transfer-'
export const WAITING_LINE = 'swarmdeck-waiting'
const DATA_LINE = 'swarmdeck-data'

export const createId = (): string => randomBytes(12).toString('hex')

/** Runs `commands` when the script ends. A signal runs them itself, because `exit` would cut an EXIT trap short. */
export const onExit = (commands: string): string => `clean_up() { trap '' EXIT HUP TERM PIPE; ${commands}; }
trap clean_up EXIT
trap 'clean_up; exit 1' HUP TERM PIPE`

/**
 * Returns the only command that a transfer's key can run. It reads a pipe's ID from stdin, waits for that FIFO,
 * and prints its data. While it waits, it prints lines, so that it exits if the target has gone. It has no double
 * quotes and no `!`, so it works in authorized_keys and with any login shell.
 */
export const readerCommand = (transferId: string): string =>
  `exec /bin/sh -c 'p=${TEMP_PREFIX}${transferId}-$(tr -cd 0-9a-f)/pipe; echo; ` +
  `until [ -p $p ] && [ -O $p ]; do echo ${WAITING_LINE} || exit; sleep 0.05 || sleep 1; done; ` +
  `echo ${DATA_LINE}; exec cat $p'`

/** Copies stdin to stdout, and reports the size of each portion. Only GNU dd can report its own progress. */
const COPY_FUNCTION = `copy() {
  while :; do
    summary=$(dd bs=65536 count=128 2>&1 >&3) || return 1
    case $summary in '0+0 '*) return 0 ;; esac
    summary=\${summary##*records out?}
    report bytes "\${summary%% *}"
  done 3>&1
}`

export interface NodePipe {
  readonly transferId: string
  readonly source: NodeCli
  readonly target: NodeCli
  /** The SSH login from the target to the source, as two commands on the target. Null on the same node. */
  readonly ssh: { readonly check: string; readonly read: string } | null
}

/** Returns null, without running either command, if the SSH login has ended. */
export async function runNodePipe(
  { transferId, source, target, ssh }: NodePipe,
  read: NodeCommand,
  write: NodeCommand,
  options: PipeOptions,
): Promise<PipeResult | null> {
  const pipeId = createId()
  let bytes = 0
  const sent = new ScriptReports()
  const received = new ScriptReports((name, value) => {
    if (name !== 'bytes') return
    bytes += value
    options.onBytes?.(value)
  })
  // Opening the FIFO blocks until the reader opens it too. The trap opens it to release a reader that is blocked.
  const sendScript = `${sent.define(read)}
folder=${TEMP_PREFIX}${transferId}-${pipeId}
${onExit('true 4<>$folder/pipe; rm -rf $folder')}
mkdir -m 700 $folder && mkfifo -m 600 $folder/pipe || exit
${source.asRoot && ssh !== null ? `chown ${shellQuote(source.user)} $folder $folder/pipe || exit` : ''}
exec >$folder/pipe
rm -rf $folder
trap - EXIT HUP TERM PIPE
${printInput(read.input)} | run`
  // The login shell's profile may print text before the data.
  const receiveScript = `${received.define(write)}
${COPY_FUNCTION}
${ssh === null ? '' : `${ssh.check} || { report closed 1; exit; }`}
skip() { while read -r line; do [ "$line" != ${DATA_LINE} ] || return 0; done; report started 0; return 1; }
{ echo ${pipeId} | ${ssh?.read ?? `( ${readerCommand(transferId)} )`}; report reader $?; } |
  { skip && ${printInput(write.input)} && copy; report copy $?; } | run`

  const stop = new AbortController()
  const signal = AbortSignal.any([options.signal, stop.signal])
  const sending = (async () => {
    await source.shell.run(sendScript, sent.toShellOptions(source, signal))
    if (sent.exit.code === null) throw brokenPipeError(sent.exit.stderr)
  })()
  sending.catch((error: unknown) => stop.abort(error))
  try {
    await target.shell.run(receiveScript, received.toShellOptions(target, signal, options.onOutput))
    if (received.get('closed') === 1) return null
    if (received.exit.code === null || received.get('started') === 0)
      throw brokenPipeError(received.exit.stderr)
    if (received.get('copy') !== 0)
      return { source: { ...sent.exit, code: null }, target: received.exit, bytes }
    if (received.get('reader') !== 0) throw brokenPipeError(received.exit.stderr)
    await sending
    return { source: sent.exit, target: received.exit, bytes }
  } finally {
    stop.abort()
  }
}
