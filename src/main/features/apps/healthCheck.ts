// How the engine sees that a new task of an app can take requests. An image rarely says so itself, and slim ones hold no client to
// ask with: the kernel tells a plain shell which ports are listened on. Pure.
import { ignoresStartInterval, type SwarmNode } from '../../../shared/model/node.ts'

/** In the Engine API's form. */
export interface HealthCheck {
  readonly Test: readonly string[]
  readonly Interval?: number
  readonly Timeout?: number
  readonly Retries?: number
  readonly StartPeriod?: number
  readonly StartInterval?: number
}

const second = 1e9

export function paceOf(nodes: Iterable<Pick<SwarmNode, 'engineVersion'>>): Partial<HealthCheck> {
  const isNew = ![...nodes].some(ignoresStartInterval)
  return {
    Interval: (isNew ? 30 : 5) * second,
    Timeout: 5 * second,
    Retries: 3,
    StartPeriod: 60 * second,
    ...(isNew ? { StartInterval: second } : {}),
  }
}

const kernelTable = '/proc/net/tcp'
/** 0A: listening; 127.x.x.x ends in 7F, and ::1 in 01000000: nobody outside the container reaches those. */
const listens = (port: number): string =>
  `for f in ${kernelTable} ${kernelTable}6; do [ -r $f ] && while read -r n at from state rest; do ` +
  `case "$at $state" in *7F:* | *0001000000:*) ;; *:${port.toString(16).toUpperCase().padStart(4, '0')}" 0A") exit 0 ;; esac; ` +
  `done <$f; done; exit 1`

/**
 * By whichever client the image has.
 * @param host the app's domain: some answer to their own name only; empty: none
 */
function answers(port: number, path: string, host: string): string {
  const url = `'http://127.0.0.1:${port}${path.replaceAll("'", '%27')}'`
  const clients = [
    ['curl', `curl -fsS -m 4 -o /dev/null ${host && `-H 'Host: ${host}' `}${url}`],
    ['wget', `wget -q -O /dev/null ${host && `--header 'Host: ${host}' `}${url}`],
    [
      'node',
      `node -e 'const [, url, host] = process.argv; require("http").get(url, host ? { headers: { host } } : {}, (a) => process.exit(a.statusCode < 400 ? 0 : 1)).on("error", () => process.exit(1))' ${url} ${host}`.trimEnd(),
    ],
    [
      'python3',
      `python3 -c 'import sys, urllib.request as r; r.urlopen(r.Request(sys.argv[1], headers=dict(Host=h) if (h := "".join(sys.argv[2:])) else {}), timeout=4)' ${url} ${host}`.trimEnd(),
    ],
    [
      'php',
      `php -r 'exit(@file_get_contents($argv[1], false, stream_context_create(["http" => ["header" => isset($argv[2]) ? "Host: $argv[2]" : ""]])) === false ? 1 : 0);' ${url} ${host}`.trimEnd(),
    ],
  ] as const
  const tries = clients.map(([program, line]) => `command -v ${program} >/dev/null && exec ${line}`)
  return `${tries.join('; ')}; ${listens(port)}`
}

export const isPath = (check: string): boolean => /^\/\S*$/.test(check)

/**
 * @param check a path, as in `/healthz`, or a command; `port`: whether anything listens there; empty: none; undefined: as `port`
 * @param present what the service has; kept where it is somebody's own and nothing else was said
 * @param host by which a path is asked for; empty: 127.0.0.1
 */
export function healthCheckOf(
  check: string | undefined,
  port: number,
  pace: Partial<HealthCheck>,
  present?: HealthCheck | null,
  host = '',
): HealthCheck | null {
  if (check === '') return { Test: ['NONE'] }
  const listening = { Test: ['CMD-SHELL', listens(port)], ...pace }
  if (check === 'port') return listening
  if (check !== undefined)
    return { Test: ['CMD-SHELL', isPath(check) ? answers(port, check, host) : check], ...pace }
  const isOwn = present?.Test.some((word) => word.includes(kernelTable)) ?? true
  return isOwn ? listening : (present ?? null)
}

export interface Listening {
  readonly port: number
  /** Only programs in the same container reach it. */
  readonly isLocal: boolean
  /** Of the only network that it is reached by; undefined: all. */
  readonly address?: string
}

/** The kernel writes the last byte first. */
const dotted = (hex: string): string =>
  (hex.match(/../g) ?? [])
    .toReversed()
    .map((byte) => Number.parseInt(byte, 16))
    .join('.')

/** @param table what /proc/net/tcp and /proc/net/tcp6 hold */
export function listeningIn(table: string): Listening[] {
  const found = new Map<number, Listening>()
  for (const line of table.split('\n')) {
    const [, address = '', hex = ''] = /^\s*\d+: ([0-9A-F]+):([0-9A-F]{4}) \S+ 0A /.exec(line) ?? []
    // Docker's own name server.
    if (address === '' || address === '0B00007F') continue
    const port = Number.parseInt(hex, 16)
    const isLocal = address.endsWith('7F') || address === `${'0'.repeat(24)}01000000`
    const before = found.get(port)
    const isOnAll = /^0+$/.test(address)
    const own = isLocal || isOnAll || address.length > 8 ? {} : { address: dotted(address) }
    if (before === undefined || before.isLocal || isOnAll) found.set(port, { port, isLocal, ...own })
  }
  return [...found.values()].sort((a, b) => a.port - b.port)
}
