// Runs a small shell script on a node for network tests. On request, the script counts incoming UDP packets,
// sends packets or opens TCP connections. It needs neither root nor a container, but sending requires bash or
// Python 3. Sending ESP packets instead of UDP packets requires both root and Python 3.
import { AppError } from '#shared/errors.ts'
import type { Host } from '#core/hosts/host.ts'

/** The script prints this line after it has finished each command. */
const END_MARKER = 'done'

/**
 * Reads one command per line: `count`, `send ADDRESS PORT TIMES`, `sendEsp ADDRESS PORT TIMES` or
 * `connect PORT ADDRESS…`.
 */
const script = String.raw`
if command -v bash >/dev/null; then with=bash
elif command -v python3 >/dev/null; then with=python3
else with=; fi
limit() { if command -v timeout >/dev/null; then timeout 3 "$@"; else "$@"; fi; }
one() {
  if [ $with = bash ]; then
    out=$(limit bash -c 'a=$EPOCHREALTIME r=refused
exec 3<>"/dev/tcp/$0/$1" && r=open
b=$EPOCHREALTIME
echo "$r $0 $((${'$'}{b/./} - ${'$'}{a/./}))"' "$2" "$1" 2>&1 </dev/null)
    case $out in open*) echo "$out";; *"Connection refused"*) echo "$out" | tail -n 1;; esac
  else
    python3 -c 'import socket, sys, time
a = time.monotonic()
r = "open"
try: socket.create_connection((sys.argv[2], int(sys.argv[1])), 3).close()
except ConnectionRefusedError: r = "refused"
except OSError: sys.exit()
print(r, sys.argv[2], int((time.monotonic() - a) * 1e6))' "$1" "$2" 2>/dev/null </dev/null
  fi
}
while read -r what rest; do
  set -- $rest
  case $what in
    count) grep -hE '^(Udp|Tcp|Ip:|Ip6InUnknownProtos|XfrmInNoStates)' /proc/net/snmp /proc/net/snmp6 /proc/net/xfrm_stat 2>/dev/null;;
    sendEsp) python3 -Ic 'import socket, sys
host, _, times = sys.argv[1:]
s = socket.socket(socket.AF_INET6 if ":" in host else socket.AF_INET, socket.SOCK_RAW, 50)
for i in range(int(times)):
  try: s.sendto(b"swarmdeck test  " * 3, (host, 0))
  except PermissionError: pass
print("sent")' "$@" 2>/dev/null </dev/null;;
    send)
      case $with in
        bash) bash -c 'exec 3>"/dev/udp/$0/$1" && for ((i = 0; i < $2; i++)); do echo >&3; done' "$@" 2>/dev/null </dev/null; echo sent;;
        python3) python3 -c 'import socket, sys
host, port, times = sys.argv[1:]
to = socket.getaddrinfo(host, int(port), 0, socket.SOCK_DGRAM)[0]
s = socket.socket(to[0], to[1])
for i in range(int(times)): s.sendto(b"\n", to[4])' "$@" 2>/dev/null </dev/null; echo sent;;
        *) echo unable;;
      esac;;
    connect)
      if [ -z "$with" ]; then echo unable; else
        port=$1; shift
        for address; do one "$port" "$address" & done
        wait
      fi;;
  esac
  echo ${END_MARKER}
done
`.trimStart()

export interface KernelCounters {
  /** Received packets, whether or not a process was listening. NaN if the kernel does not count them. */
  readonly packets: number
  /** Connections that the kernel refused because nothing was listening. Excludes firewall rejections. */
  readonly refusals: number
}

export interface ConnectResult {
  /** `refused` can come from the target's kernel or from a firewall. */
  readonly state: 'open' | 'refused'
  readonly latencyMs: number
}

export interface Prober {
  /** Reads the kernel's counters, which are totals since the node booted. */
  count(): Promise<KernelCounters>
  /** Returns false if the node has neither bash nor Python 3. */
  send(address: string, port: number, times: number): Promise<boolean>
  /**
   * Opens a TCP connection to each address. Addresses that did not respond are omitted from the result.
   * Returns null if the node has neither bash nor Python 3.
   */
  connect(port: number, addresses: readonly string[]): Promise<ReadonlyMap<string, ConnectResult> | null>
}

const COMMAND_TIMEOUT_MS = 10_000

/**
 * `connectSignal` aborts only the connection attempt; `signal` stops the script. Host errors are passed on.
 */
export async function startProber(
  host: Host,
  connectSignal: AbortSignal,
  signal: AbortSignal,
  proto: 'udp' | 'esp',
): Promise<Prober> {
  const shell = await host.shell(connectSignal)
  const commands = new CommandQueue()
  let received: string[] = []
  let partialLine = ''
  let resolveResponse: ((lines: string[]) => void) | null = null
  const exited = shell
    .run(script, {
      signal,
      asRoot: proto === 'esp',
      input: commands,
      onOutput: (text, from) => {
        if (from !== 'stdout') return
        const lines = (partialLine + text).split('\n')
        partialLine = lines.pop() ?? ''
        for (const line of lines) {
          if (line !== END_MARKER) received.push(line)
          else {
            resolveResponse?.(received)
            received = []
          }
        }
      },
    })
    .then((): never => {
      throw new AppError('host.commandFailed', `The network test on ${host.address} exited unexpectedly.`)
    })
  exited.catch(() => {})
  let last: Promise<unknown> = Promise.resolve()
  const sendCommand = (command: string): Promise<string[]> => {
    // After a timeout, responses can no longer be matched to commands, so all later commands fail too.
    const next = last.then(async () => {
      const response = new Promise<string[]>((resolve, reject) => {
        resolveResponse = resolve
        setTimeout(
          () => reject(new AppError('timeout', `${host.address} is not responding.`)),
          COMMAND_TIMEOUT_MS,
        ).unref()
      })
      commands.push(command)
      return Promise.race([response, exited])
    })
    last = next
    return next
  }
  // Fail early if the script cannot run on this node.
  await Promise.race([sendCommand('count'), exited])
  return {
    count: async () => parseCounters(await sendCommand('count'), proto),
    send: async (address, port, times) =>
      (await sendCommand(`${proto === 'esp' ? 'sendEsp' : 'send'} ${address} ${port} ${times}`))[0] ===
      'sent',
    connect: async (port, addresses) => {
      const lines = await sendCommand(`connect ${port} ${addresses.join(' ')}`)
      if (lines[0] === 'unable') return null
      return new Map(
        lines.flatMap((line): [string, ConnectResult][] => {
          const [state, address = '', micros] = line.split(' ')
          if (state !== 'open' && state !== 'refused') return []
          return [[address, { state, latencyMs: Math.round(Number(micros) / 10) / 100 }]]
        }),
      )
    },
  }
}

/**
 * Parses /proc/net/snmp, snmp6 and xfrm_stat. The first file alternates between a line of names and a line of
 * values. The others have one name and value per line.
 */
export function parseCounters(lines: readonly string[], proto: 'udp' | 'esp' = 'udp'): KernelCounters {
  const counters = new Map<string, number>()
  for (const [index, line] of lines.entries()) {
    const [kind = '', ...fields] = line.trim().split(/\s+/)
    const names = lines[index - 1]?.split(/\s+/) ?? []
    if (/^\w+$/.test(kind)) counters.set(kind, Number(fields[0]))
    else if (names[0] === kind && /^-?\d/.test(fields[0] ?? ''))
      for (const [column, value] of fields.entries())
        counters.set(`${kind}${names[column + 1]}`, Number(value))
  }
  const sum = (...names: string[]): number => names.reduce((all, name) => all + (counters.get(name) ?? 0), 0)
  // A test packet matches no encryption key. Until Docker loads the ESP module, even its protocol is unknown.
  const espPackets =
    (counters.get('XfrmInNoStates') ?? Number.NaN) + sum('Ip:InUnknownProtos', 'Ip6InUnknownProtos')
  return {
    packets:
      proto === 'esp' ? espPackets : sum('Udp:InDatagrams', 'Udp:NoPorts', 'Udp6InDatagrams', 'Udp6NoPorts'),
    refusals: sum('Tcp:OutRsts'),
  }
}

/** Feeds lines to the script's stdin. */
class CommandQueue implements AsyncIterable<Uint8Array> {
  readonly #waiting: string[] = []
  #wake: () => void = () => {}

  push(command: string): void {
    this.#waiting.push(`${command}\n`)
    this.#wake()
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Uint8Array> {
    for (;;) {
      const command = this.#waiting.shift()
      if (command === undefined) await new Promise<void>((resolve) => (this.#wake = resolve))
      else yield Buffer.from(command)
    }
  }
}
