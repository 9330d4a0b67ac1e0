// A real Traefik that `docker stack deploy` started loses a site's certificate.
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { proxyImage } from '#shared/network/proxyService.ts'
import { hasTraefik } from '#testing/apps/traefikBinary.ts'
import { makeTraefikImage } from '#testing/apps/traefikImage.ts'
import { dockerOn, formatOperation, labApp, type LabApp } from '#testing/lab/labApp.ts'
import { addressOfNode, hasLab, labInput, labScript } from '#testing/lab/labMachines.ts'

const TIMEOUT_MS = 600_000
const sh = (node: number, script: string) => labInput(script, 'exec', `node${node}`, 'sh', '-e')
const readFile = (name: string) => labScript('exec', 'node1', 'cat', `/certs/${name}`)
const route = (name: string, resolver = '') => `  ${name}:
    image: registry.lab:5000/web:1.0
    stop_signal: SIGKILL
    deploy:
      placement: { constraints: [node.hostname==node1] }
      labels:
        - traefik.http.routers.${name}.rule=Host(\`${name}.lab.test\`)
        - traefik.http.routers.${name}.tls${resolver ? `.certresolver=${resolver}` : '=true'}
        - traefik.http.services.${name}.loadbalancer.server.port=80
`
/** `issued` stands for a site whose certificate is only on Traefik's node, as in `acme.json`. */
const stackFile = (node: number, authority: string, more = '') => `services:
${route('shop')}${route('issued', 'acme')}${more}
  traefik:
    image: ${proxyImage}
    entrypoint: [/traefik]
    command:
      - --global.checkNewVersion=false
      - --providers.swarm.refreshSeconds=1
      - --providers.file.directory=/edge
      - --entryPoints.websecure.address=:443
      - --certificatesResolvers.acme.acme.tlsChallenge=true
      - --certificatesResolvers.acme.acme.storage=/acme.json
      - --certificatesResolvers.acme.acme.caServer=https://127.0.0.1:1/${authority}
    ports: [{ target: 443, published: 443, mode: host }]
    volumes: [/var/run/docker.sock:/var/run/docker.sock, /edge-${authority}:/edge]
    secrets: [crt, key]
    stop_signal: SIGKILL
    deploy: { placement: { constraints: [node.hostname==node${node}] } }
secrets: { crt: { file: /certs/old.crt }, key: { file: /certs/old.key } }
`
const toTlsFile = (path: string, name: string) =>
  `echo 'tls: { certificates: [{ certFile: ${path}crt, keyFile: ${path}key }] }' >${name}`

describe.skipIf(!hasLab || !hasTraefik)('a lost certificate, on the lab', { timeout: TIMEOUT_MS }, () => {
  let lab: LabApp
  /** node3 stands for a load balancer, whose address stays the same when Traefik moves. */
  let address = addressOfNode(3)
  const forwardTo = (node: number) => sh(3, `echo ${addressOfNode(node)} >/tmp/backend`)
  const deploy = (text: string) =>
    labInput(
      text,
      'exec',
      'node1',
      'docker',
      'stack',
      'deploy',
      '-d',
      '--resolve-image=never',
      '-c',
      '-',
      'edge',
    )
  const waitFor = (check: () => Promise<void>) => vi.waitFor(check, { timeout: 180_000, interval: 500 })
  const readSite = async (name: string) =>
    (await lab.app.handlers.sites.list({ connectionId: lab.connectionId }, lab.context)).find(
      ({ service }) => service === `edge_${name}`,
    )
  const expectSite = (name: string, state: string, text: string) =>
    waitFor(async () => expect(await readSite(name)).toMatchObject({ state, text }))
  const expectCertificate = (name: string) => expectSite(name, 'up', 'Certificate not trusted')
  async function readAlerts() {
    for await (const alerts of lab.app.handlers.alerts.watch({ connectionId: lab.connectionId }, lab.context))
      return alerts.filter(({ because, endedAt }) => because?.startsWith('Certificate') && endedAt === null)
    return []
  }
  const rotate = (secret: string, text: string) =>
    lab.runToEnd(
      {
        kind: 'secret.rotate',
        secret,
        keep: 5,
        stackFile: false,
        data: { from: 'text', text },
      },
      TIMEOUT_MS,
    )

  beforeAll(async () => {
    await makeTraefikImage(null)
    const shared = 'registry.lab:5000/traefik'
    sh(1, `docker tag ${proxyImage} ${shared}; docker push -q ${shared}`)
    sh(2, `docker pull -q ${shared}; docker tag ${shared} ${proxyImage}`)
    dockerOn(1, 'node', 'promote', 'node2')
    const create = (name: string, host: string) =>
      `openssl req -x509 -nodes -newkey rsa:2048 -days 90 -subj /CN=${host} -addext subjectAltName=DNS:${host} -keyout ${name}.key -out ${name}.crt 2>&1`
    for (const node of [1, 2])
      sh(
        node,
        `for folder in /edge-first /edge-second; do mkdir -p $folder; ${toTlsFile('/run/secrets/', '$folder/shop.yml')}; done`,
      )
    sh(
      1,
      `mkdir -p /certs; cd /certs; ${create('old', 'shop.lab.test')}; ${create('new', 'shop.lab.test')}
      cd /edge-first; ${create('issued', 'issued.lab.test')}; ${toTlsFile('/edge/issued.', 'issued.yml')}`,
    )
    forwardTo(1)
    sh(
      3,
      `setsid -f busybox nc -ll -p 443 -e sh -c 'exec busybox nc $(cat /tmp/backend) 443' >/dev/null 2>&1`,
    )
    deploy(stackFile(1, 'first'))
    lab = await labApp([1, 2, 3], true, {
      siteChecks: { resolve: async () => ({ address }), intervalMs: 6000 },
    })
    for (const name of ['shop', 'issued']) await expectCertificate(name)
  }, TIMEOUT_MS)
  afterAll(async () => {
    await lab?.close()
    sh(3, 'kill $(pgrep -f "^busybox nc -ll -p 443")')
    dockerOn(1, 'node', 'demote', 'node2')
  })

  it('keeps the diagnosis of a new domain, and of another address', async () => {
    deploy(stackFile(1, 'first', route('new')))
    await expectSite('new', 'up', 'Traefik serves its default certificate')
    onTestFinished(async () => {
      address = addressOfNode(3)
      sh(1, 'mv /issued.yml /edge-first')
      await expectCertificate('issued')
    })
    sh(1, 'mv /edge-first/issued.yml /')
    await expectSite('issued', 'down', 'Certificate lost')
    address = addressOfNode(1)
    await expectSite('issued', 'up', 'No certificate yet')
  })

  it('fails a rotation that breaks the certificate, and alerts until it is repaired', async () => {
    await waitFor(async () => expect(await readAlerts()).toEqual([]))
    await expect(rotate('edge_crt', readFile('new.crt'))).rejects.toThrow('does not match the current key')
    const failed = await rotate('edge_crt', 'not a certificate')
    expect(failed, formatOperation(failed)).toMatchObject({
      state: 'failed',
      detail: expect.stringMatching(
        /shop.lab.test.* had no valid certificate afterward.*check that they match/,
      ),
    })
    await waitFor(async () =>
      expect(await readAlerts()).toMatchObject([{ ruleName: 'Site down', link: { name: 'edge_shop' } }]),
    )
    const repaired = await rotate('edge_crt', readFile('old.crt'))
    expect(repaired.state, formatOperation(repaired)).toBe('converged')
    await waitFor(async () => expect(await readAlerts()).toEqual([]))
  })

  it.each([
    ['authority', 1, 'second'],
    ['node', 2, 'first'],
  ])('waits for the certificates after Traefik gets another %s', async (_, node, authority) => {
    deploy(stackFile(1, 'first'))
    await expectCertificate('issued')
    // Another Swarmdeck has seen no earlier change, so it cannot be waiting already.
    await lab.close()
    lab = await labApp([1, 2, 3], true, {
      siteChecks: { resolve: async () => ({ address }), intervalMs: 6000 },
    })
    await expectCertificate('issued')
    deploy(stackFile(node, authority))
    forwardTo(node)
    await expectSite('issued', 'up', 'No certificate yet')
    await expectCertificate('shop')
    expect(await readAlerts()).toEqual([])
  })
})
