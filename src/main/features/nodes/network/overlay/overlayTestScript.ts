// Scripts for the overlay test. Each container serves a page and fetches the pages of the others.
import { z } from 'zod'
import type { MeshResult } from '#shared/model/setup/networkTest.ts'
import { ScriptLines } from '#core/hosts/scriptOutputLines.ts'

export const HTTP_PORT = 8080
/** The large test page is sent in full-size packets, so it fails to load if the MTU is wrong. */
const LARGE_PAGE_BYTES = 8192

/** Serves a large and a small page. Needs only the shell and httpd from BusyBox. */
export const serveScript = [
  'mkdir -p /tmp/w',
  'i=0; while [ $i -lt 128 ]; do echo "swarmdeck-overlay-0123456789012345678901234567890123456789012345"; i=$((i+1)); done > /tmp/w/index.html',
  'echo swarmdeck > /tmp/w/small.html',
  `exec httpd -f -p ${HTTP_PORT} -h /tmp/w`,
].join('\n')

/** Exits after 10 minutes, so that a published port stops responding even if Swarmdeck crashes. */
export const backendScript = `${serveScript} &\nsleep 600`

export interface FetchResult {
  readonly address: string
  /**
   * `small` means that the small test page arrived but the large page did not, which indicates an MTU
   * problem.
   */
  readonly result: 'whole' | 'small' | 'nothing'
}

/**
 * Builds a script that fetches the test page from all addresses in parallel and prints one result per line.
 * The script retries, because an overlay network takes a moment to learn about new containers. It uses nc,
 * because wget is unreliable in some images.
 * @param addresses each may end with `:PORT`
 */
export function buildFetchScript(addresses: readonly string[], attempts: number): string {
  return [
    // In some builds of nc, -w limits only the time to connect.
    `limit='timeout 3'; $limit true 2>/dev/null || limit=`,
    'get() {',
    `  case $1 in *:*) port=\${1#*:} ;; *) port=${HTTP_PORT} ;; esac`,
    `  printf 'GET /%s HTTP/1.0\\r\\n\\r\\n' "$2" | $limit nc -w 2 "\${1%:*}" "$port" 2>/dev/null | wc -c`,
    '}',
    `large() { [ "$(get "$1" index.html)" -ge ${LARGE_PAGE_BYTES} ]; }`,
    'try() {',
    '  n=0; r=nothing',
    `  while [ $n -lt ${attempts} ]; do`,
    '    if large "$1"; then r=whole; break; fi',
    '    sleep 0.3 2>/dev/null || sleep 1',
    '    n=$((n+1))',
    '  done',
    // If only the small page arrives, fetch the large page once more before reporting an MTU problem. The
    // earlier requests may have failed simply because the network was not ready yet.
    '  if [ $r = nothing ] && [ "$(get "$1" small.html)" -gt 0 ]; then r=small; large "$1" && r=whole; fi',
    '  echo "overlay $1 $r"',
    '}',
    ...addresses.map((address) => `try ${address} &`),
    'wait',
  ].join('\n')
}

const lineSchema = z.tuple([z.literal('overlay'), z.string(), z.enum(['whole', 'small', 'nothing'])])

/** Parses the output of the script from `buildFetchScript`. Omits addresses whose test did not finish. */
export function parseFetchResults(output: string): FetchResult[] {
  return output.split(/\r?\n/).flatMap((each) => {
    const parsed = lineSchema.safeParse(each.trim().split(' '))
    return parsed.success ? [{ address: parsed.data[1], result: parsed.data[2] }] : []
  })
}

export interface MeshTarget {
  readonly virtualIp: string
  /** Null if no port is published. */
  readonly port: number | null
}

export interface MeshOutput extends Pick<MeshResult, 'virtualIp' | 'publishedPort'> {
  readonly hasIpvs: boolean
  /**
   * New network namespaces copy this setting from the kernel's first namespace, which for LXC is the host's.
   * Docker does not change it, so the test container has the same value as a new load balancer.
   */
  readonly isForwardingOff: boolean
}

const MESH_ATTEMPTS = 2

/**
 * The script requests the published port from the container's gateway, which is the node. The request never
 * leaves the node, so neither a provider's firewall nor the node's inbound rules apply.
 */
export const buildMeshScript = ({ virtualIp, port }: MeshTarget): string =>
  [
    'while read -r _ destination gateway _; do',
    '  if [ "$destination" = 00000000 ]; then g=$((0x$gateway)); fi',
    'done </proc/net/route',
    'node=$((g & 255)).$((g >> 8 & 255)).$((g >> 16 & 255)).$((g >> 24 & 255))',
    buildFetchScript([virtualIp, ...(port === null ? [] : [`$node:${port}`])], MESH_ATTEMPTS),
    'if [ -e /proc/net/ip_vs ]; then echo ipvs yes; fi',
    'read -r forwarding </proc/sys/net/ipv4/ip_forward; echo "forwarding $forwarding"',
  ].join('\n')

export function parseMeshOutput(output: string, { virtualIp }: MeshTarget): MeshOutput {
  const results = parseFetchResults(output)
  const lines = new ScriptLines(output)
  return {
    virtualIp: toMeshCheck(results.find(({ address }) => address === virtualIp)),
    publishedPort: toMeshCheck(results.find(({ address }) => address !== virtualIp)),
    hasIpvs: lines.has('ipvs'),
    isForwardingOff: lines.first('forwarding') === '0',
  }
}

/** The small page proves that the load balancer forwards traffic. The direct test reports MTU problems. */
const toMeshCheck = (fetched: FetchResult | undefined): MeshResult['virtualIp'] =>
  fetched === undefined ? 'untested' : fetched.result === 'nothing' ? 'fails' : 'works'
