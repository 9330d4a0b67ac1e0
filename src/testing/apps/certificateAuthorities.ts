// Runs Pebble, Let's Encrypt's test certificate authority, on node2 of a lab.
import { readFileSync } from 'node:fs'
import type { ClientRequest, IncomingMessage } from 'node:http'
import { get } from 'node:https'
import { text } from 'node:stream/consumers'
import { TLSSocket } from 'node:tls'
import { installMissing } from '../../../scripts/lab/debianPackages.ts'
import type { Authorities } from './traefikImage.ts'

/** Runs a command of the lab's script with this input, and returns its output. */
type Send = (input: string | Buffer, ...args: string[]) => unknown

/**
 * @param hosts the lines of /etc/hosts with which the authorities resolve the test's domains
 * @param hasDnsServer if true, they ask a server on port 8053 instead. It answers with the first address in `hosts`,
 * and takes TXT records at `http://address:8055/set-txt`.
 */
export async function startAuthorities(
  send: Send,
  address: string,
  hosts: string,
  hasDnsServer = false,
): Promise<Authorities> {
  const configured = process.env['PEBBLE_PATH']
  const missing = configured ? null : await installMissing({ pebble: ['pebble'] })
  if (missing !== null) throw new Error(`Set PEBBLE_PATH: ${missing}`)
  const program = configured || '/usr/bin/pebble'
  const onNode2 = (script: string, input: string | Buffer = '') =>
    String(send(input, 'exec', 'node2', 'sh', '-c', script))
  // Stop any Pebble processes that an earlier test run left behind.
  onNode2('kill $(cat /pebble-*.pid 2>/dev/null) 2>/dev/null; rm -f /pebble /pebble-dns')
  onNode2('cat >/pebble && chmod +x /pebble', readFileSync(program))
  onNode2('cat >>/etc/hosts', `${hosts}\n`)
  if (hasDnsServer) {
    onNode2('cat >/pebble-dns && chmod +x /pebble-dns', readFileSync(`${program}-challtestsrv`))
    const flags = `-defaultIPv4 ${hosts.split(' ')[0]} -defaultIPv6 '' -http01 '' -https01 '' -tlsalpn01 ''`
    onNode2(`/pebble-dns ${flags} >/pebble-dns.log 2>&1 & echo $! >/pebble-dns.pid`)
  }
  const dnsFlag = hasDnsServer ? '-dnsserver 127.0.0.1:8053' : ''
  const names = `-subj /CN=pebble -addext subjectAltName=IP:${address}`
  onNode2(
    `openssl req -x509 -nodes -newkey rsa:2048 -days 2 ${names} -keyout /pebble.key -out /pebble.pem 2>&1`,
  )
  const [staging = '', trusted = ''] = [14_000, 14_100].map((port) => {
    const pebble = {
      listenAddress: `0.0.0.0:${port}`,
      managementListenAddress: `0.0.0.0:${port + 1}`,
      certificate: '/pebble.pem',
      privateKey: '/pebble.key',
      httpPort: 80,
      tlsPort: 443,
    }
    onNode2(`cat >/pebble-${port}.json`, JSON.stringify({ pebble }))
    onNode2(
      `PEBBLE_VA_NOSLEEP=1 /pebble ${dnsFlag} -config /pebble-${port}.json >/pebble-${port}.log 2>&1 & echo $! >/pebble-${port}.pid`,
    )
    return `https://${address}:${port}/dir`
  })
  return { staging, trusted, certificate: onNode2('cat /pebble.pem') }
}

/** Pebble creates a new root certificate at each start. */
export async function readRoot({ trusted, certificate }: Authorities): Promise<string> {
  const url = new URL('/roots/0', trusted)
  url.port = String(Number(url.port) + 1)
  return text(await toResponse(get(url, { ca: certificate, signal: AbortSignal.timeout(10_000) })))
}

const toResponse = (request: ClientRequest) =>
  new Promise<IncomingMessage>((resolve, reject) => {
    request.on('response', resolve).on('error', reject)
  })

/**
 * Requests a page from Traefik as a browser would, and returns the certificate's issuer with it.
 * @param root if set, the certificate is verified against it
 */
export async function visitDomain(address: string, domain: string, path = '/', root?: string) {
  const options = { host: address, path, servername: domain, headers: { host: domain }, agent: false }
  const trust = root === undefined ? { rejectUnauthorized: false } : { ca: root }
  const response = await toResponse(get({ ...options, ...trust, signal: AbortSignal.timeout(10_000) }))
  const { socket, statusCode: status } = response
  const issuer = socket instanceof TLSSocket ? socket.getPeerCertificate().issuer.CN : undefined
  return { status, issuer, text: (await text(response)).trim() }
}
