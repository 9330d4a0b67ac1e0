// Generates health checks, so that Docker knows when a new task is ready. Most images do not define one. Slim
// images have no HTTP client, so the default check uses a shell to look for the app's port in /proc/net/tcp.
import { ignoresStartInterval, type SwarmNode } from '#shared/model/swarm/node.ts'
import { SECOND_NS } from '#shared/util/unitSizes.ts'

/** A health check in the format of the Docker Engine API. Durations are in nanoseconds. */
export interface HealthCheck {
  readonly Test: readonly string[]
  readonly Interval?: number
  readonly Timeout?: number
  readonly Retries?: number
  readonly StartPeriod?: number
  readonly StartInterval?: number
}

export function getHealthTiming(nodes: Iterable<Pick<SwarmNode, 'engineVersion'>>): Partial<HealthCheck> {
  const supportsStartInterval = ![...nodes].some(ignoresStartInterval)
  return {
    Interval: (supportsStartInterval ? 30 : 5) * SECOND_NS,
    Timeout: 5 * SECOND_NS,
    Retries: 3,
    StartPeriod: 60 * SECOND_NS,
    ...(supportsStartInterval ? { StartInterval: SECOND_NS } : {}),
  }
}

const TCP_TABLE_PATH = '/proc/net/tcp'
/**
 * Builds a script that succeeds if a process listens on the port (state 0A in /proc/net/tcp). Sockets on a
 * loopback address are ignored. In /proc/net/tcp and tcp6, a loopback address ends in 7F (IPv4) or 01000000
 * (IPv6).
 * @param first commands that run first for each socket
 */
function portCheckScript(ports: readonly number[], first = ''): string {
  const listeners = ports.map((port) => `*:${port.toString(16).toUpperCase().padStart(4, '0')}" 0A"`)
  return (
    `for f in ${TCP_TABLE_PATH} ${TCP_TABLE_PATH}6; do [ -r $f ] && while read -r n at from state rest; do ${first}` +
    `case "$at $state" in *7F:* | *0001000000:*) ;; ${listeners.join(' | ')}) exit 0 ;; esac; ` +
    `done <$f; done; exit 1`
  )
}

const OTHER_PORT_AFTER_S = 30
/** Sets `age` to the container's age in seconds. The 22nd field of `stat` is a process's start, in steps of 10 ms. */
const AGE_SCRIPT =
  'start() { read -r s </proc/$1/stat; set -- ${s##*) }; t=${20:-0}; }; start 1; age=$t; start self; age=$(((t - age) / 100))'

/**
 * Builds a port check for a server whose ports are only a guess. It delays the server's first request, but never
 * stops it: another port also passes after a while, and after `limitS` seconds, the check always passes.
 * @param first commands that run before the ports are checked
 */
export function buildStartupCheck(ports: readonly number[], limitS: number, first = ''): HealthCheck {
  // Docker's DNS server listens on 127.0.0.11 in every container.
  const otherPort = `case "$at $state" in 0B00007F:*) ;; *" 0A") [ $age -lt ${OTHER_PORT_AFTER_S} ] || exit 0 ;; esac; `
  const script = `${AGE_SCRIPT}; [ $age -lt ${limitS} ] || exit 0; ${first}${portCheckScript(ports, otherPort)}`
  // CMD-SHELL would use the image's SHELL.
  return { Test: ['CMD', '/bin/sh', '-c', script], StartPeriod: (limitS + 10) * SECOND_NS }
}

export const isStartupCheck = (test: readonly string[]): boolean =>
  test.at(-1)?.startsWith(AGE_SCRIPT) === true

/**
 * Builds a script that requests `path` with the first HTTP client that it finds in the image. If the image
 * has no HTTP client, the script only checks that the port is open.
 * @param host the Host header, or an empty string to omit it. Some apps respond only to their own domain.
 */
function httpCheckScript(port: number, path: string, host: string): string {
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
  return `${tries.join('; ')}; ${portCheckScript([port])}`
}

export const isPath = (check: string): boolean => /^\/\S*$/.test(check)

/**
 * Builds the health check for an app's service.
 * @param check an HTTP path such as `/healthz`, a shell command, or the word `port` (the default), which only
 * tests that the app is listening. An empty string disables the health check.
 * @param current the service's existing check. If `check` is undefined, an existing custom check is kept.
 * @param host the Host header for an HTTP check. An empty string means 127.0.0.1.
 */
export function buildHealthCheck(
  check: string | undefined,
  port: number,
  timing: Partial<HealthCheck>,
  current?: HealthCheck | null,
  host = '',
): HealthCheck | null {
  if (check === '') return { Test: ['NONE'] }
  const listening = { Test: ['CMD-SHELL', portCheckScript([port])], ...timing }
  if (check === 'port') return listening
  if (check !== undefined)
    return { Test: ['CMD-SHELL', isPath(check) ? httpCheckScript(port, check, host) : check], ...timing }
  const isGenerated = current?.Test.some((word) => word.includes(TCP_TABLE_PATH)) ?? true
  return isGenerated ? listening : (current ?? null)
}
