// Runs Pebble, Let's Encrypt's test certificate authority, on node2 of a lab.
import { readFileSync } from 'node:fs'
import type { IncomingMessage } from 'node:http'
import { get } from 'node:https'
import { text } from 'node:stream/consumers'
import { TLSSocket } from 'node:tls'
import { installMissing } from '../../../scripts/lab/debianPackages.ts'
import type { Authorities } from './traefikImage.ts'

/** Runs a command of the lab's script with this input, and returns its output. */
type Send = (input: string | Buffer, ...args: string[]) => unknown

/** @param hosts the lines of /etc/hosts with which the authorities resolve the test's domains */
export async function startAuthorities(send: Send, address: string, hosts: string): Promise<Authorities> {
  const configured = process.env['PEBBLE_PATH']
  const missing = configured ? null : await installMissing({ pebble: ['pebble'] })
  if (missing !== null) throw new Error(`Set PEBBLE_PATH: ${missing}`)
  const onNode2 = (script: string, input: string | Buffer = '') =>
    String(send(input, 'exec', 'node2', 'sh', '-c', script))
  // Stop any Pebble processes that an earlier test run left behind.
  onNode2('kill $(cat /pebble-*.pid 2>/dev/null) 2>/dev/null; rm -f /pebble')
  onNode2('cat >/pebble && chmod +x /pebble', readFileSync(configured || '/usr/bin/pebble'))
  onNode2('cat >>/etc/hosts', `${hosts}\n`)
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
      `PEBBLE_VA_NOSLEEP=1 /pebble -config /pebble-${port}.json >/pebble-${port}.log 2>&1 & echo $! >/pebble-${port}.pid`,
    )
    return `https://${address}:${port}/dir`
  })
  return { staging, trusted, certificate: onNode2('cat /pebble.pem') }
}

/** Requests a page from Traefik as a browser would, and returns the certificate's issuer with it. */
export async function visitDomain(address: string, domain: string, path = '/') {
  const options = { host: address, path, servername: domain, headers: { host: domain }, agent: false }
  const request = get({ ...options, rejectUnauthorized: false, signal: AbortSignal.timeout(10_000) })
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    request.on('response', resolve).on('error', reject)
  })
  const { socket, statusCode: status } = response
  const issuer = socket instanceof TLSSocket ? socket.getPeerCertificate().issuer.CN : undefined
  return { status, issuer, text: (await text(response)).trim() }
}
