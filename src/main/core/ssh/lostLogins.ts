// If a connection is lost silently, sshd keeps its commands running until TCP times out, which takes 15 minutes
// or more. Each `docker system dial-stdio` holds about 12 MB, so the next login ends the lost one's sshd process.
import { shellLine } from '#shared/text/shellQuote.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import type { SshSession } from './sshSession.ts'

const TIMEOUT_MS = 30_000
const MAX_LOST_LOGINS = 16
const MAX_OUTPUT_CHARS = 4096

/**
 * Ends the logins in its arguments, and prints its own. A login is `PID:START_TIME:BOOT_ID`, so a reused PID
 * never matches. Only OpenSSH qualifies, because other servers may use one process for all connections.
 */
const SCRIPT = [
  'identify() { read -r stat <"/proc/$1/stat" && read -r boot </proc/sys/kernel/random/boot_id && set -- $stat &&',
  'case $2 in "(sshd)" | "(sshd-session)") echo "$1:${22}:$boot";; esac; };',
  // A proxy may carry the new connection over the old login.
  'for login; do pid=${login%%:*}; [ "$pid" -ne $PPID ] && [ "$(identify "$pid")" = "$login" ] && kill "$pid"; done;',
  'echo "login=$(identify $PPID)"',
].join(' ')

type Session = Pick<SshSession, 'slots' | 'isClosed' | 'onEnd'> & {
  readonly client: Pick<SshSession['client'], 'exec'>
}

/** Tracks this process's logins to one account on one server. */
export class LostLogins {
  /** The value is null if the login is not identified. */
  readonly #open = new Map<Session, string | null>()
  #lost: string[] = []

  /** Never rejects. If the script cannot run, the lost logins end when TCP times out. */
  async track(session: Session): Promise<void> {
    if (session.isClosed || this.#open.has(session)) return
    this.#open.set(session, null)
    session.onEnd(() => {
      const login = this.#open.get(session)
      this.#open.delete(session)
      if (!login) return
      this.#lost = [...this.#lost, login].slice(-MAX_LOST_LOGINS)
      const newest = [...this.#open.keys()].at(-1)
      if (newest) void this.#endLost(newest)
    })
    await this.#endLost(session)
  }

  async #endLost(session: Session): Promise<void> {
    const lost = this.#lost
    const output = await runScript(session, lost).catch(() => '')
    const login = /login=(\d+:\d+:[\da-f-]+)$/m.exec(output)?.[1]
    if (login === undefined) return
    this.#lost = this.#lost.filter((each) => !lost.includes(each))
    if (this.#open.has(session)) this.#open.set(session, login)
  }
}

async function runScript({ client, slots }: Session, lost: readonly string[]): Promise<string> {
  if (slots.isFull) return ''
  const signal = withTimeout(new AbortController().signal, TIMEOUT_MS)
  const channel = await slots.start(() =>
    client.exec(`exec ${shellLine(['sh', '-c', SCRIPT, 'sh', ...lost])}`, signal),
  )
  if (channel === null) return ''
  let output = ''
  const timer = setTimeout(() => channel.close(), TIMEOUT_MS).unref()
  channel.on('data', (chunk: Buffer) => (output = (output + chunk.toString()).slice(-MAX_OUTPUT_CHARS)))
  channel.stderr.resume()
  await new Promise((resolve) => channel.on('error', resolve).once('close', resolve).end())
  clearTimeout(timer)
  return output
}
