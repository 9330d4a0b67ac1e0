// Logs the target in to the source's sshd with a throwaway key. The key is created on the target, and is removed
// from both nodes as soon as the login has been tried. The login stays open as an OpenSSH control master.
import { PassThrough } from 'node:stream'
import { shellLine, shellQuote } from '#shared/text/shellQuote.ts'
import { AUTHORIZED_KEYS_FUNCTIONS } from '../hosts/authorizedKeys.ts'
import type { Shell, ShellOptions } from '../hosts/host.ts'
import type { HostKey } from '../ssh/hostKeys.ts'
import type { NodeCli } from './nodeCli.ts'
import { onExit, readerCommand, TEMP_PREFIX, WAITING_LINE, type NodePipe } from './nodePipe.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'

const KEY_LIFETIME_SECONDS = 120
/** An unused login ends after this time, for example if Swarmdeck has crashed. */
const IDLE_SECONDS = 600
const CONNECT_TIMEOUT_SECONDS = 3
const LOGIN_TIMEOUT_MS = 30_000

export type LoginFailure = 'keyNotAdded' | 'unreachable' | 'hostKey' | 'refused' | 'failed'

export interface LoginOptions {
  readonly transferId: string
  readonly source: NodeCli
  readonly target: NodeCli
  /** Tried in order, until one of them reaches the source's sshd. */
  readonly addresses: readonly string[]
  readonly port: number
  /** The key that Swarmdeck verified for its own connection to the source. */
  readonly hostKey: HostKey
}

/** Removes the folders of transfers that were killed. */
const PREAMBLE = `find /tmp/ -maxdepth 1 -type d -path '${TEMP_PREFIX}*' -user "$(id -u)" -mmin +60 -exec rm -rf {} + 2>/dev/null`

/**
 * Reads a public key from stdin, and authorizes it until stdin closes. The expiry is in the node's time zone,
 * because OpenSSH before 9.1 rejects UTC times. A file that `remove_keys` could not replace faithfully is left alone.
 */
export const authorizeScript = (transferId: string, lifetimeSeconds = KEY_LIFETIME_SECONDS): string =>
  String.raw`${PREAMBLE}
${AUTHORIZED_KEYS_FUNCTIONS}
unset TZ
mkdir ${TEMP_PREFIX}${transferId}-test && rmdir ${TEMP_PREFIX}${transferId}-test || exit
if [ -e "$keys" ] || [ -h "$keys" ]; then
  file=$(readlink -f "$keys") && [ -O "$file" ] && [ -w "$(dirname "$file")" ] &&
    [ -n "$(find "$file" -links 1)" ] || exit
else is_new_file=1; fi
[ -e ~/.ssh ] || is_new_folder=1
read -r key || exit
now=$(date +%s)
until=$((now + ${lifetimeSeconds}))
expiry=$(date -d @$until +%Y%m%d%H%M%S) || exit
for old in $(sed -n 's/^restrict,.* swarmdeck-transfer-[0-9a-f]*-\([0-9]*\)$/\1/p' "$keys" 2>/dev/null); do
  [ $old -ge $now ] || remove_keys "^restrict,.* swarmdeck-transfer-[0-9a-f]*-$old$"
done
revoke() {
  remove_keys " swarmdeck-transfer-${transferId}-$until$"
  [ -z "$is_new_file" ] || (lock_keys; [ -s "$keys" ] || rm -f "$keys")
  [ -z "$is_new_folder" ] || rmdir ~/.ssh
}
${onExit('revoke')}
command=${shellQuote(readerCommand(transferId))}
add_key "$key" "restrict,expiry-time=\"$expiry\",command=\"$command\" ssh-ed25519 $key swarmdeck-transfer-${transferId}-$until" || exit
echo authorized
exec 3<&0
timeout ${lifetimeSeconds} cat <&3 >/dev/null 2>&1 &
wait`

const socketPath = (transferId: string): string => `${TEMP_PREFIX}${transferId}.sock`
/** `ProxyCommand` keeps ssh from opening a new connection if the login has ended. */
const overLogin = (transferId: string): string =>
  `ssh -F /dev/null -S ${socketPath(transferId)} -o ProxyCommand=false -o LogLevel=ERROR -T`

export const loginCommands = (transferId: string): NonNullable<NodePipe['ssh']> => ({
  check: `[ -O ${socketPath(transferId)} ] && ${overLogin(transferId)} -O check source 2>/dev/null`,
  // sshd replaces `false` with the key's forced command.
  read: `${overLogin(transferId)} source false`,
})

export const logoutScript = (transferId: string): string =>
  `${overLogin(transferId)} -O exit source 2>/dev/null`

/** Prints a new public key, waits for a line on stdin, logs in, and prints `ok` or a `LoginFailure`. */
function loginScript({ transferId, source, addresses, port, hostKey }: LoginOptions): string {
  const options = Object.entries({
    BatchMode: 'yes',
    PreferredAuthentications: 'publickey',
    IdentitiesOnly: 'yes',
    IdentityAgent: 'none',
    StrictHostKeyChecking: 'yes',
    HostKeyAlias: 'source',
    CheckHostIP: 'no',
    UpdateHostKeys: 'no',
    UserKnownHostsFile: 'known_hosts',
    GlobalKnownHostsFile: '/dev/null',
    ConnectTimeout: CONNECT_TIMEOUT_SECONDS,
    ServerAliveInterval: 10,
    ControlPersist: IDLE_SECONDS,
  }).flatMap(([name, value]) => ['-o', `${name}=${value}`])
  const ssh = ['ssh', '-F', '/dev/null', ...options, '-i', 'key', '-l', source.user, '-p', String(port)]
  const { check, read } = loginCommands(transferId)
  return `${PREAMBLE}
folder=${TEMP_PREFIX}${transferId}-key
mkdir -m 700 $folder || exit
${onExit(`rm -rf $folder; [ "$result" = ok ] || ${logoutScript(transferId)}`)}
cd $folder && rm -f ${socketPath(transferId)} && ssh-keygen -q -t ed25519 -N '' -C '' -f key </dev/null || exit
echo ${shellQuote(`source ${hostKey.type} ${hostKey.base64}`)} >known_hosts
cut -d ' ' -f 2 key.pub
[ -n "$(timeout ${KEY_LIFETIME_SECONDS} head -n 1)" ] || exit
for address in ${shellLine(addresses)}; do
  if ${shellLine(ssh)} -M -S ${socketPath(transferId)} -f -N -- "$address" </dev/null >log 2>&1; then
    result=failed
    ${check} && ${read} </dev/null | grep -qx ${WAITING_LINE} && result=ok
    break
  fi
  if grep -q 'Host key verification failed' log; then result=hostKey
  elif grep -q 'connect to host\\|banner exchange\\|exchange_identification' log; then result=unreachable
  else result=refused; break; fi
done
echo $result`
}

/** Returns null on success. Tries the key only once, because repeated failures can get the target banned. */
export async function logIn(options: LoginOptions, callerSignal: AbortSignal): Promise<LoginFailure | null> {
  const { transferId, source, target } = options
  const signal = withTimeout(callerSignal, LOGIN_TIMEOUT_MS)
  const login = startScript(target.shell, loginScript(options), { signal, asRoot: target.asRoot })
  const authorization = startScript(source.shell, authorizeScript(transferId), { signal })
  try {
    const key = await login.readLine()
    if (!/^[\w+/]+=*$/.test(key)) return 'failed'
    authorization.input.write(`${key}\n`)
    if ((await authorization.readLine()) !== 'authorized') return 'keyNotAdded'
    login.input.write('start\n')
    const result = await login.readLine()
    if (result === 'ok') return null
    return result === 'unreachable' || result === 'hostKey' || result === 'refused' ? result : 'failed'
  } catch (error) {
    if (signal.aborted && !callerSignal.aborted) return 'failed'
    throw error
  } finally {
    await Promise.allSettled([login.finish(), authorization.finish()])
  }
}

/** Starts a script that exchanges lines with Swarmdeck. `readLine` returns an empty line if the script has exited. */
function startScript(shell: Shell, script: string, options: ShellOptions) {
  const input = new PassThrough()
  let output = ''
  let hasExited = false
  let changed = Promise.withResolvers<void>()
  const onOutput: ShellOptions['onOutput'] = (text, from) => {
    if (from === 'stdout') output += text
    changed.resolve()
  }
  const running = shell.run(script, { ...options, input, onOutput }).finally(() => (hasExited = true))
  running.catch(() => {})
  return {
    input,
    async readLine(): Promise<string> {
      for (;;) {
        const [line = '', ...rest] = output.split('\n')
        if (rest.length > 0) {
          output = rest.join('\n')
          return line
        }
        if (hasExited) return running.then(() => '')
        changed = Promise.withResolvers()
        await Promise.race([changed.promise, running])
      }
    },
    finish(): Promise<unknown> {
      input.end()
      return running
    },
  }
}
