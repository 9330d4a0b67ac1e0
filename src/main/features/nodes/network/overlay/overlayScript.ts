// What runs in the containers of the overlay's test: a page to fetch in each, and fetching those of the others. Pure.
import { z } from 'zod'

export const port = 8080
/** More than a packet of any usual network holds: a wrong MTU loses this, and only this. */
const largeBytes = 8192

/** Serves a large page and a small one; nothing more than a shell and httpd, as busybox has them. */
export const serveScript = [
  'mkdir -p /tmp/w',
  'i=0; while [ $i -lt 128 ]; do echo "swarmdeck-overlay-0123456789012345678901234567890123456789012345"; i=$((i+1)); done > /tmp/w/index.html',
  'echo swarmdeck > /tmp/w/small.html',
  `exec httpd -f -p ${port} -h /tmp/w`,
].join('\n')

/** What one container found out about another. */
export interface Fetched {
  readonly address: string
  /** `small`: only a short answer came through. */
  readonly result: 'whole' | 'small' | 'nothing'
}

/**
 * Fetches from all addresses at once and prints a line for each. The overlay learns of a new container a moment after it
 * started, so it tries again for `tries` rounds. With nc, for wget is not everywhere what it should be.
 */
export function fetchScript(addresses: readonly string[], tries: number): string {
  return [
    `get() { printf 'GET /%s HTTP/1.0\\r\\n\\r\\n' "$2" | nc -w 2 "$1" ${port} 2>/dev/null | wc -c; }`,
    `large() { [ "$(get "$1" index.html)" -ge ${largeBytes} ]; }`,
    'try() {',
    '  n=0; r=nothing',
    `  while [ $n -lt ${tries} ]; do`,
    '    if large "$1"; then r=whole; break; fi',
    '    sleep 0.3 2>/dev/null || sleep 1',
    '    n=$((n+1))',
    '  done',
    // The way may have opened only now: the long answer is asked for once more before the network is blamed for its loss.
    '  if [ $r = nothing ] && [ "$(get "$1" small.html)" -gt 0 ]; then r=small; large "$1" && r=whole; fi',
    '  echo "overlay $1 $r"',
    '}',
    ...addresses.map((address) => `try ${address} &`),
    'wait',
  ].join('\n')
}

const line = z.tuple([z.literal('overlay'), z.string(), z.enum(['whole', 'small', 'nothing'])])

/** Reads what `fetchScript` printed; an address without a line was not tried to its end. */
export function readFetched(output: string): Fetched[] {
  return output.split(/\r?\n/).flatMap((each) => {
    const parsed = line.safeParse(each.trim().split(' '))
    return parsed.success ? [{ address: parsed.data[1], result: parsed.data[2] }] : []
  })
}
