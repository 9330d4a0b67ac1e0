// Renews the wildcard certificate of a real Traefik that `docker stack deploy` started.
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import type { IncomingMessage } from 'node:http'
import { get } from 'node:https'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { TLSSocket } from 'node:tls'
import { z } from 'zod'
import { proxyImage } from '#shared/network/proxyService.ts'
import { createAuthority } from '#testing/apps/testCertificates.ts'
import { hasTraefik } from '#testing/apps/traefikBinary.ts'
import { makeTraefikImage } from '#testing/apps/traefikImage.ts'
import { trustHosts } from '../../fixtures/connect.ts'
import { expect, test } from '../../fixtures/machines.ts'
import { ActionDialog } from '../../pages/actionDialog.ts'
import { Cluster } from '../../pages/cluster.ts'

const HOST = 'shop.office.test'
// The names do not show which secret is the certificate's key. The route has an address, so that the site checks
// resolve no name.
const stackFile = (address: string) => `services:
  shop:
    image: registry.lab:5000/web:1.0
    stop_signal: SIGKILL
    deploy:
      endpoint_mode: dnsrr
      labels:
        - traefik.http.routers.shop.rule=Host(\`${address}\`)
        - traefik.http.routers.shop.tls=true
        - traefik.http.services.shop.loadbalancer.server.port=80
  traefik:
    image: ${proxyImage}
    entrypoint: [/traefik]
    command:
      - --global.checkNewVersion=false
      - --providers.swarm.refreshSeconds=1
      - --providers.file.filename=/tls.yml
      - --entryPoints.websecure.address=:443
    ports: [{ target: 443, published: 443, mode: host }]
    volumes: [/var/run/docker.sock:/var/run/docker.sock]
    configs: [{ source: tls, target: /tls.yml }]
    secrets: [wildcard, private, wildcard_key]
    deploy: { endpoint_mode: dnsrr }
configs: { tls: { file: /tls.yml } }
secrets: { wildcard: { file: /old.crt }, private: { file: /old.key }, wildcard_key: { file: /other.key } }
`

/** Returns the fingerprint of the verified certificate, or the error's code. */
async function visit(address: string, ca: string): Promise<string> {
  const options = { host: address, servername: HOST, ca, agent: false }
  try {
    const [response]: IncomingMessage[] = await once(
      get({ ...options, signal: AbortSignal.timeout(5000) }),
      'response',
    )
    const socket = response?.resume().socket
    return socket instanceof TLSSocket ? socket.getPeerCertificate().fingerprint256 : 'no TLS'
  } catch (error) {
    return z.object({ code: z.string() }).parse(error).code
  }
}

test.use({ hosts: { hosts: 1, managers: 1 }, hostEnv: { SWARMDECK_SITE_CHECKS: 'on' } })

test(
  'renews a wildcard certificate with one restart, and undoes it',
  { tag: '@lab' },
  async ({ machines, swarmdeck }) => {
    test.skip(!hasTraefik, 'needs Traefik')
    test.setTimeout(600_000)
    const send = (input: string | Uint8Array, ...args: string[]) =>
      execFileSync(join(import.meta.dirname, '../../lab/lab.sh'), args, {
        env: { ...process.env, LAB: machines.folder },
        encoding: 'utf8',
        input,
      })
    const sh = (script: string, input = '') => send(input, 'exec', 'node1', 'sh', '-c', script).trim()
    const { root, intermediate, issue } = createAuthority()
    const old = issue(['*.office.test', 'office.test'], { days: [-80, 12] })
    const next = issue(['*.office.test'], { type: 'rsa' })
    const other = issue(['other.test'])
    const pair = '{ certFile: /run/secrets/wildcard, keyFile: /run/secrets/private }'
    await makeTraefikImage(null, send)
    sh('cat >/old.crt', old.chain)
    sh('cat >/old.key', old.key)
    sh('cat >/other.key', other.key)
    sh(
      'cat >/tls.yml',
      `tls: { certificates: [${pair}], stores: { default: { defaultCertificate: ${pair} } } }`,
    )
    sh('docker stack deploy -d --resolve-image=never -c - edge', stackFile(machines.address('node1')))
    const visitSite = () => visit(machines.address('node1'), root)
    const countTasks = () => sh('docker service ps -q edge_traefik').split('\n').length
    await expect.poll(visitSite, { timeout: 60_000 }).toBe(old.fingerprint)

    const seen: string[] = []
    const stop = new AbortController()
    const client = (async () => {
      for (; !stop.signal.aborted; await sleep(20)) seen.push(await visitSite())
    })()
    trustHosts(swarmdeck, machines, 'node1')
    const id = await swarmdeck.save({ name: 'lab', endpoint: machines.ssh('node1') })
    const screen = await new Cluster(swarmdeck, id).open('sites')
    const dialog = new ActionDialog(screen.page)

    await test.step('a wrong pair is refused at its field', async () => {
      await screen.button('Renew…').click({ timeout: 60_000 })
      const buffer = Buffer.from(
        `\uFEFF${intermediate}${next.certificate}`.replaceAll('\n', '\r\n'),
        'utf16le',
      )
      await dialog.root
        .getByLabel('File with the certificate')
        .setInputFiles({ name: 'new.crt', mimeType: 'text/plain', buffer })
      await dialog.field('Private key').fill(other.key)
      await expect(dialog.field('Private key')).toHaveAccessibleDescription(/This key does not match/)
      await expect(dialog.button('Renew')).toBeDisabled()
    })

    await test.step('the renewal restarts Traefik once', async () => {
      await dialog.field('Private key').fill(next.key)
      await expect(dialog.warnings.first()).toContainText('no longer cover office.test')
      await dialog.confirm('Renew anyway')
      await screen.operations.expectDone('Rotating edge_wildcard', 180_000)
      expect([await visitSite(), countTasks()]).toEqual([next.fingerprint, 2])
      await screen.operations.expand()
      await expect(screen.operations.entry('Rotating edge_wildcard').first()).not.toContainText(
        'not verified',
      )
    })

    await test.step('Undo brings back both with one restart', async () => {
      await screen.operations.undo('Rotating edge_wildcard').click()
      await dialog.confirm('Switch to edge_wildcard')
      await screen.operations.collapse()
      await screen.operations.expectDone('Rotating edge_wildcard_v2', 180_000)
      expect([await visitSite(), countTasks()]).toEqual([old.fingerprint, 3])
    })

    stop.abort()
    await client
    // Traefik has one task with a host port, so it refuses connections while it restarts.
    const served = seen.filter((each) => !['ECONNREFUSED', 'ECONNRESET'].includes(each))
    expect(served.filter((each, index) => each !== served[index - 1])).toEqual(
      [old, next, old].map(({ fingerprint }) => fingerprint),
    )
  },
)
