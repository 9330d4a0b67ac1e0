// Tests an app behind a real Traefik.
import http, { type IncomingMessage } from 'node:http'
import https from 'node:https'
import { text } from 'node:stream/consumers'
import { setTimeout as pause } from 'node:timers/promises'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import type { ActionInput } from '#shared/actions/index.ts'
import { proxyDraft } from '#shared/network/proxyService.ts'
import { addressOfNode, hasLab, labInput, tryOn } from '#testing/lab/labMachines.ts'
import { dockerOn, labApp, formatOperation, type LabApp } from '#testing/lab/labApp.ts'
import { labRepository } from '#testing/lab/labRepository.ts'
import { verifiedTraefikLabels } from '#testing/apps/verifiedTraefikLabels.ts'
import { startAuthorities } from '#testing/apps/certificateAuthorities.ts'
import { hasTraefik } from '#testing/apps/traefikBinary.ts'
import { makeTraefikImage } from '#testing/apps/traefikImage.ts'

const shop = 'shop.example.com'
const settings = { kind: 'app.proxy', node: 'node1', email: 'ops@lab.test' } as const

// The test swarm has no DNS server, so resolve every domain to node1.
const siteChecks = { resolve: async () => ({ address: addressOfNode(1) }) }

describe.skipIf(!hasLab || !hasTraefik)('an app behind Traefik, on the lab', () => {
  let lab: LabApp
  const { git, commit, write, deploy, remove } = labRepository('shop', () => lab)
  beforeAll(async () => {
    await makeTraefikImage(await startAuthorities(labInput, addressOfNode(2), `${addressOfNode(1)} ${shop}`))
    lab = await labApp([1, 2, 3], false, { siteChecks })
    tryOn(1, 'docker', 'service', 'rm', 'shop', 'shop-next', 'traefik')
    // Delete ACME accounts from earlier test runs, which the new certificate authorities would reject.
    tryOn(1, 'timeout', '60', 'sh', '-c', 'until docker volume rm -f traefik-certificates; do sleep 1; done')
  })
  afterAll(async () => {
    await lab?.close()
    remove()
  })
  const visit = (domain: string) =>
    lab.app.handlers.apps.ask({ connectionId: lab.connectionId, app: 'shop', domain }, lab.context)
  const waitFor = (check: () => Promise<void>) => vi.waitFor(check, { timeout: 90_000, interval: 1000 })
  const expectPage = (port: 80 | 443, page: string) =>
    vi.waitFor(async () => expect(await getPage(port, shop)).toMatchObject({ status: 200, text: page }), {
      timeout: 60_000,
      interval: 1000,
    })

  it('responds at its domain', async () => {
    const started = await lab.runToEnd(settings)
    expect(started.state, formatOperation(started)).toBe('converged')
    write('first')
    await deploy({ port: 80, domain: shop })
    await expectPage(443, 'first')
    const labels = JSON.parse(dockerOn(1, 'service', 'inspect', '-f', '{{json .Spec.Labels}}', 'shop'))
    expect(labels).toMatchObject(verifiedTraefikLabels)
    expect(await getPage(443, 'other.example.com')).toMatchObject({ status: 404 })
    expect(await getPage(80, shop)).toMatchObject({ status: 301, location: `https://${shop}/page.txt` })

    const changed = await lab.runToEnd({ ...settings, redirect: false })
    expect(changed.state, formatOperation(changed)).toBe('converged')
    await expectPage(80, 'first')
  })

  it('serves a preview on a subdomain, behind the same password', { timeout: 600_000 }, async () => {
    const expectSuccess = async (input: ActionInput): Promise<void> => {
      const done = await lab.runToEnd(input, 300_000)
      expect(done.state, formatOperation(done)).toBe('converged')
    }
    const expectResponse = (response: object) =>
      waitFor(async () => expect(await getPage(443, `search.${shop}`)).toMatchObject(response))
    const preview = { kind: 'app.preview', app: 'shop', branch: 'search' } as const
    git('checkout', '-qb', 'search')
    write('search')
    git('checkout', '-q', 'main')
    await expectSuccess({
      kind: 'app.settings',
      app: 'shop',
      address: { domains: [shop], user: 'ada', password: 'sesame' },
    })
    await expectSuccess(preview)
    await expectResponse({ status: 401 })
    await expectSuccess({ kind: 'app.settings', app: 'shop', address: { domains: [shop] } })
    await expectSuccess(preview)
    await expectResponse({ status: 200, text: 'search' })
    await expectPage(443, 'first')
    await expectSuccess({ kind: 'app.remove', app: 'shop-preview-search' })
    await expectResponse({ status: 404 })
  })

  it('gets a staging certificate, then a production certificate', async () => {
    await waitFor(async () =>
      expect(await visit(shop)).toMatchObject({
        text: 'Staging certificate',
        certificate: { issuer: expect.stringMatching('Pebble'), staging: true },
      }),
    )
    const changed = await lab.runToEnd({ ...settings, redirect: false, staging: false })
    expect(changed.state, formatOperation(changed)).toBe('converged')
    await waitFor(async () => expect((await visit(shop)).certificate).toMatchObject({ staging: false }))

    // The certificate authority on node2 cannot resolve this name.
    const nowhere = 'nowhere.example.com'
    const address = { domains: [shop, nowhere] }
    const added = await lab.runToEnd({ kind: 'app.settings', app: 'shop', address })
    expect(added.state, formatOperation(added)).toBe('converged')
    await waitFor(async () =>
      expect(await visit(nowhere)).toMatchObject({
        text: 'No certificate yet',
        hint: expect.stringMatching(/^Let’s Encrypt: .*nowhere/),
      }),
    )
    // The DNS record is added after the app is deployed.
    labInput(`${addressOfNode(1)} ${nowhere}\n`, 'exec', 'node2', 'tee', '-a', '/etc/hosts')
    // Go programs, such as Pebble, cache that file for five seconds.
    await pause(5000)
    const retried = await lab.runToEnd({ kind: 'app.settings', app: 'shop', asksCertificates: true })
    expect(retried).toMatchObject({ state: 'converged', detail: 'No tasks were restarted' })
    await waitFor(async () => expect((await visit(nowhere)).certificate).toMatchObject({ staging: false }))
  })

  it('drops no requests while tasks start and stop', { timeout: 600_000 }, async () => {
    // This server exits immediately on SIGTERM, even during a request.
    const serve = `trap 'kill $!; exit' TERM; busybox httpd -f -p 80 -h /www & wait`
    const Dockerfile = `FROM registry.lab:5000/web:1.0\nCOPY page.txt /www/page.txt\nCMD ["sh", "-c", "${serve}"]\n`
    commit('abrupt', { 'page.txt': 'abrupt', Dockerfile })
    await deploy({ port: 80, replicas: 3 })
    const abrupt = JSON.parse(dockerOn(1, 'service', 'inspect', '-f', '{{json .Spec}}', 'shop'))
    await expectPage(80, 'abrupt')
    const traffic = startTraffic()
    const settled = async (input: ActionInput): Promise<void> => {
      const done = await lab.runToEnd(input)
      expect(done.state, formatOperation(done)).toBe('converged')
      // Wait for the old tasks to stop.
      await pause(8000)
      expect(traffic.failed, input.kind).toEqual([])
    }
    commit('newer', { 'page.txt': 'newer' })
    await deploy({ port: 80 })
    await settled({ kind: 'app.switch', app: 'shop', image: abrupt.TaskTemplate.ContainerSpec.Image })
    await settled({ kind: 'service.scale', service: 'shop', replicas: 2 })
    await settled({ kind: 'service.scale', service: 'shop', replicas: 3 })
    await settled({ kind: 'node.availability', node: 'node2', availability: 'drain' })
    await settled({ kind: 'node.availability', node: 'node2', availability: 'active' })
    await settled({ kind: 'service.restart', service: 'shop' })
    expect(await traffic.stop()).toBeGreaterThan(500)
  })

  it('splits traffic between two versions without dropping requests', async () => {
    // The canary listens on a different port than the running version.
    const serve = 'CMD ["busybox", "httpd", "-f", "-p", "8080", "-h", "/www"]'
    const Dockerfile = `FROM registry.lab:5000/web:1.0\nCOPY page.txt /www/page.txt\nEXPOSE 8080\n${serve}\n`
    commit('second', { 'page.txt': 'second', Dockerfile })
    await deploy({ port: 8080, blueGreen: true })
    const { heard: seenPages, failed, stop } = startTraffic()
    const expectPages = (...pages: string[]) =>
      vi.waitFor(
        async () => {
          seenPages.clear()
          await pause(1000)
          expect([...seenPages].toSorted()).toEqual(pages)
        },
        { timeout: 60_000 },
      )
    await expectPages('abrupt')
    await lab.runToEnd({ kind: 'app.share', app: 'shop', percent: 50 })
    await expectPages('abrupt', 'second')
    await lab.runToEnd({ kind: 'app.share', app: 'shop', percent: 100 })
    await expectPages('second')
    commit('unapproved', { 'page.txt': 'unapproved' })
    await deploy({ port: 8080 })
    await pause(20_000)
    expect([...seenPages].toSorted()).toEqual(['abrupt', 'second'])
    const settled = await lab.runToEnd({ kind: 'app.settle', app: 'shop', keep: 'next' })
    expect(settled.state, formatOperation(settled)).toBe('converged')
    await stop()
    expect(failed).toEqual([])
  })

  it('reports the port that the app actually listens on', async () => {
    const label = 'traefik.http.services.shop.loadbalancer.server.port=9090'
    dockerOn(1, 'service', 'update', '-d', '--label-add', label, 'shop')
    await waitFor(async () =>
      expect(await visit(shop)).toMatchObject({
        text: 'shop is not responding on port 9090',
        hint: expect.stringMatching('The app listens on port 8080.'),
      }),
    )
  })

  const constraint = 'Label(`traefik.constraint-label`, `public`)'
  const edgeFile = `
providers: { swarm: { network: traefik, exposedByDefault: false, constraints: "${constraint}" } }
entryPoints: { plain: { address: ":80" } }`
  it.each([
    {
      by: 'variables',
      options: [
        'PROVIDERS_SWARM_EXPOSEDBYDEFAULT=false',
        'PROVIDERS_SWARM_NETWORK=traefik',
        'ENTRYPOINTS_PLAIN_ADDRESS=:80',
      ].flatMap((each) => ['--env', `TRAEFIK_${each}`]),
    },
    {
      by: 'a file, with constraints',
      options: ['--config', 'source=edge,target=/etc/traefik/traefik.yml'],
    },
  ])('responds behind an existing Traefik configured with $by', async ({ options }) => {
    tryOn(1, 'docker', 'service', 'rm', 'traefik', 'edge')
    tryOn(1, 'docker', 'config', 'rm', 'edge')
    labInput(edgeFile, 'exec', 'node1', 'docker', 'config', 'create', 'edge', '-')
    const image = proxyDraft({ node: 'node1', email: '', staging: true, redirect: true, domain: '' }).image
    const socket = 'type=bind,source=/var/run/docker.sock,target=/var/run/docker.sock'
    const placement = ['--network', 'traefik', '--constraint', 'node.hostname==node1', '--mount', socket]
    const port = ['--publish', 'mode=host,published=80,target=80']
    const flags = ['--no-resolve-image', '--entrypoint', '/traefik', ...placement, ...port, ...options]
    dockerOn(1, 'service', 'create', '--name', 'edge', ...flags, image)
    const address = { domains: [shop] }
    await vi.waitFor(() => lab.preview({ kind: 'app.settings', app: 'shop', address }), { timeout: 60_000 })
    const routed = await lab.runToEnd({ kind: 'app.settings', app: 'shop', address })
    expect(routed.state, formatOperation(routed)).toBe('converged')
    await vi.waitFor(async () => expect(await getPage(80, shop)).toMatchObject({ status: 200 }), {
      timeout: 60_000,
      interval: 1000,
    })
  })
})

/** Starts four clients that request the page continuously. */
function startTraffic() {
  const seenPages = new Set<string>()
  const failed: unknown[] = []
  const controller = new AbortController()
  let count = 0
  const visitor = async (): Promise<void> => {
    while (!controller.signal.aborted) {
      count += 1
      const startedAt = Date.now()
      const { status, text: page } = await getPage(80, shop).catch((error: unknown) => ({
        status: String(error),
        text: '',
      }))
      const seconds = (Date.now() - startedAt) / 1000
      if (status !== 200 || seconds > 10) failed.push({ status, seconds, at: new Date().toISOString() })
      else seenPages.add(page)
    }
  }
  const visitors = Array.from({ length: 4 }, visitor)
  return {
    heard: seenPages,
    failed,
    /** @returns the number of requests sent */
    stop: async (): Promise<number> => {
      controller.abort()
      await Promise.all(visitors)
      return count
    },
  }
}

/** Sends a GET request for `host` to node1: HTTP on port 80, HTTPS on port 443. */
async function getPage(port: 80 | 443, host: string) {
  const { get } = port === 443 ? https : http
  const request = get({
    host: addressOfNode(1),
    port,
    path: '/page.txt',
    headers: { host },
    servername: host,
    rejectUnauthorized: false,
    agent: false,
  })
  const response = await new Promise<IncomingMessage>((done, fail) => {
    request.on('response', done).on('error', fail)
  })
  return { status: response.statusCode, location: response.headers.location, text: await text(response) }
}
