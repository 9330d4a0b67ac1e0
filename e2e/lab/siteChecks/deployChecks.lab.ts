// Deploys that break a site, behind a real Traefik with its default timing. Each case has its own stack, and all
// cases run at the same time.
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { proxyImage } from '#shared/network/proxyService.ts'
import type { Operation } from '#shared/state/operation.ts'
import { hasTraefik } from '#testing/apps/traefikBinary.ts'
import { makeTraefikImage } from '#testing/apps/traefikImage.ts'
import { dockerOn, formatOperation, labApp, type LabApp } from '#testing/lab/labApp.ts'
import { addressOfNode, hasLab, labInput } from '#testing/lab/labMachines.ts'

const TIMEOUT_MS = 600_000
const placement = { constraints: ['node.hostname==node1'] }

interface Variant {
  /** Keys follow `traefik.`, and `NAME` stands for the stack's name. Null removes a label. */
  readonly labels?: Readonly<Record<string, string | null>>
  /** A shell script that prints the response headers. */
  readonly script?: string
  readonly network?: string
  readonly hasContainerLabels?: boolean
}

function routedService(
  name: string,
  { labels: changes, script = 'true', network = 'edge', hasContainerLabels }: Variant,
) {
  const all = {
    enable: 'true',
    'http.routers.NAME.rule': 'Host(`NAME.lab.test`)',
    'http.routers.NAME.entrypoints': 'websecure',
    'http.routers.NAME.tls': 'true',
    'http.services.NAME.loadbalancer.server.port': '80',
    ...changes,
  }
  const labels = Object.fromEntries(
    Object.entries(all).flatMap(([key, value]) =>
      value === null ? [] : [[`traefik.${key}`, value].map((text) => text.replaceAll('NAME', name))],
    ),
  )
  const start = `busybox mkdir -p /s/cgi-bin && cd /s && echo "$$PAGE" >cgi-bin/index.cgi && busybox chmod +x cgi-bin/* && exec httpd -f`
  return {
    image: 'registry.lab:5000/web:1.0',
    command: ['sh', '-c', start],
    environment: { PAGE: `#!/bin/sh\n${script}\necho Content-Type: text/plain; echo` },
    stop_signal: 'SIGKILL',
    networks: [network],
    ...(hasContainerLabels ? { labels, deploy: { placement } } : { deploy: { placement, labels } }),
  }
}

const proxyService = (provider: string) => ({
  image: proxyImage,
  entrypoint: ['/traefik'],
  command: [
    '--global.checkNewVersion=false',
    `--providers.${provider}.network=edge`,
    `--providers.${provider}.exposedByDefault=false`,
    '--providers.file.directory=/edge',
    '--entryPoints.web.address=:80',
    '--entryPoints.websecure.address=:443',
  ],
  ports: [80, 443].map((port) => ({ target: port, published: port, mode: 'host' })),
  volumes: ['/var/run/docker.sock:/var/run/docker.sock', '/edge:/edge'],
  networks: ['edge'],
  deploy: { placement },
})

const failing = 'echo Status: 500 Error'
const redirect = (location: string) => `echo Status: 302 Found; echo 'Location: ${location}'`
const port = 'http.services.NAME.loadbalancer.server.port'
const middlewares = 'http.routers.NAME.middlewares'
const password = {
  [middlewares]: 'NAME',
  'http.middlewares.NAME.basicauth.users': 'ada:{SHA}CEo1Aa7e+vKLTLzeR1ETy9/7ZQk=',
  'http.middlewares.NAME.basicauth.realm': 'Staff',
}
const clientCertificate = { 'http.routers.NAME.tls.options': 'clients@file' }
const httpsRedirect = {
  'http.routers.NAME-http.rule': 'Host(`NAME.lab.test`)',
  'http.routers.NAME-http.entrypoints': 'web',
  'http.routers.NAME-http.middlewares': 'NAME',
  'http.routers.NAME-http.service': 'NAME',
  'http.middlewares.NAME.redirectscheme.scheme': 'https',
  // Hides the HTTPS route from Swarmdeck, as TLS settings in Traefik's file do.
  'http.routers.NAME.rule': 'HostRegexp(`^NAME.lab.test`)',
}

const cases: [stack: string, state: Operation['state'], detail: RegExp, after: Variant, before?: Variant][] =
  [
    [
      'wrong-port',
      'rolledBack',
      /502 afterward.*listens on port 80. Change the label/,
      { labels: { [port]: '8080' } },
    ],
    [
      'middleware',
      'rolledBack',
      /404 afterward.*"nothing@docker" does not exist/,
      { labels: { [middlewares]: 'nothing@docker' } },
    ],
    ['network', 'rolledBack', /share no network/, { network: 'default' }],
    ['no-port', 'rolledBack', /name no port/, { labels: { [port]: null } }],
    ['not-enabled', 'rolledBack', /lacks the label traefik.enable/, { labels: { enable: null } }],
    ['misplaced', 'rolledBack', /container labels/, { hasContainerLabels: true }],
    [
      'bad-rule',
      'rolledBack',
      /backticks/,
      { labels: { 'http.routers.NAME.rule': "Host('NAME.lab.test')" } },
    ],
    [
      'entry-point',
      'rolledBack',
      /entry point https/,
      { labels: { 'http.routers.NAME.entrypoints': 'https' } },
    ],
    ['hang', 'rolledBack', /did not respond afterward/, { script: 'busybox sleep 20' }],
    [
      'login',
      'rolledBack',
      /500 afterward/,
      { script: `if [ -n "$$QUERY_STRING" ]; then ${failing}; else ${redirect('/?login')}; fi` },
    ],
    ['loop', 'rolledBack', /redirected in a loop/, { script: redirect('/') }],
    [
      'to-https',
      'rolledBack',
      /^http:.*500 afterward/,
      { labels: httpsRedirect, script: failing },
      { labels: httpsRedirect },
    ],
    ['unresolved', 'rolledBack', /500 afterward/, { script: failing }],
    ['password', 'converged', /was not checked/, { labels: password, script: failing }, { labels: password }],
    ['client-certificate', 'converged', /was not checked/, { labels: clientCertificate }],
    ['disabled', 'converged', /^(?!.*verify)/, { labels: { enable: 'false' } }],
    [
      'new-domain',
      'converged',
      /^(?!.*verify)/,
      { labels: { 'http.routers.NAME.rule': 'Host(`other.lab.test`)' } },
    ],
  ]

describe.skipIf(!hasLab || !hasTraefik)('site checks of deploys, on the lab', { timeout: TIMEOUT_MS }, () => {
  let lab: LabApp
  const results = new Map<string, Promise<Operation>>()
  const waitFor = (check: () => Promise<void>) => vi.waitFor(check, { timeout: 180_000, interval: 1000 })
  const listSites = () => lab.app.handlers.sites.list({ connectionId: lab.connectionId }, lab.context)
  const expectSite = (stack: string, fields: object) =>
    waitFor(async () =>
      expect((await listSites()).find((site) => site.stack === stack)).toMatchObject(fields),
    )

  async function deploy(stack: string, web: object, ruleId?: string): Promise<Operation> {
    const { app, connectionId, context } = lab
    const text = JSON.stringify({ services: { web }, networks: { edge: { external: true } } })
    const source = {
      files: [{ path: 'stack.yml', text, encoding: 'utf8' as const }],
      compose: ['stack.yml'],
      env: {},
      profiles: [],
    }
    const plan = await app.handlers.stacks.plan(
      { connectionId, stack, prune: false, resolveImage: 'never', source },
      context,
    )
    const action = { kind: 'stack.deploy', stack, plan: plan.id, acceptOutage: true } as const
    const caller = { ...context.caller, ...(ruleId !== undefined && { ruleId }) }
    const operation = await app.handlers.actions.run({ connectionId, action }, { ...context, caller })
    return lab.until(operation, ({ state }) => state !== 'running', TIMEOUT_MS)
  }

  beforeAll(async () => {
    await makeTraefikImage(null)
    const options = 'tls: { options: { clients: { clientAuth: { clientAuthType: RequireAnyClientCert } } } }'
    labInput(`mkdir -p /edge; echo '${options}' >/edge/tls.yml`, 'exec', 'node1', 'sh', '-e')
    dockerOn(1, 'network', 'create', '-d', 'overlay', 'edge')
    const resolve = async (host: string) => {
      if (host.startsWith('unresolved.')) throw Object.assign(new Error('no record'), { code: 'ENOTFOUND' })
      return { address: addressOfNode(1) }
    }
    lab = await labApp([1, 2, 3], true, { siteChecks: { resolve, intervalMs: 12_000 } })
    expect(await deploy('edge', proxyService('swarm'))).toMatchObject({ state: 'converged' })
    const stacks = [
      ...cases.map(([stack, , , , before = {}]) => [stack, before] as const),
      ['shop', {}] as const,
    ]
    await Promise.all(stacks.map(([stack, before]) => deploy(stack, routedService(stack, before))))
    for (const [stack] of stacks)
      await expectSite(stack, { state: 'up', code: stack === 'password' ? 401 : 200 })
    for (const [stack, , , after] of cases) {
      const result = deploy(stack, routedService(stack, after), 'rule')
      // The test of this case reports the error.
      result.catch(() => {})
      results.set(stack, result)
    }
  }, TIMEOUT_MS)
  afterAll(() => lab?.close())

  it('does not wait for Traefik if only the tasks change', async () => {
    const log = formatOperation(await deploy('shop', routedService('shop', { script: 'echo X-Version: 2' })))
    expect(log).toContain('The site check passed')
    expect(log).not.toContain('Waiting for Traefik')
  })

  it('fails a forced deploy that takes the router of another stack, and names both services', async () => {
    const copy = routedService('shop', { labels: { 'http.routers.NAME.rule': 'Host(`stage.lab.test`)' } })
    const both = expect.stringMatching(/shop_web and stage_web|stage_web and shop_web/)
    expect(await deploy('stage', copy)).toMatchObject({ state: 'failed', detail: both })
    for (const stack of ['shop', 'stage'])
      await expectSite(stack, { state: 'down', cause: 'route', text: both })
    dockerOn(1, 'service', 'rm', 'stage_web')
    await expectSite('shop', { state: 'up', text: 'Traefik serves its default certificate' })
  })

  it('fails a rotation that breaks a site, and keeps the old version', async () => {
    labInput('X-Version: 1\n', 'exec', 'node1', 'docker', 'secret', 'create', 'header', '-')
    await deploy('keyed', routedService('keyed', { script: 'busybox cat /run/secrets/header' }))
    await expectSite('keyed', { state: 'up', code: 200 })
    // Rotate from a second Swarmdeck instance that has no earlier check results, as in a CI job.
    const siteChecks = { resolve: async () => ({ address: addressOfNode(1) }) }
    const pipeline = await labApp([1, 2, 3], false, { siteChecks })
    onTestFinished(async () => void (await pipeline.close()))
    // The rotation can start while Traefik still routes to the task that this update replaces.
    dockerOn(1, 'service', 'update', '--secret-add', 'header', 'keyed_web')
    const rotation = { kind: 'secret.rotate', keep: 0, stackFile: false } as const
    const data = { from: 'text', text: 'Status: 500 Error\n' } as const
    const failed = await pipeline.runToEnd({ ...rotation, secret: 'header', data }, TIMEOUT_MS)
    expect(failed, formatOperation(failed)).toMatchObject({
      state: 'failed',
      detail: expect.stringMatching(/500 afterward.*keyed_web uses header_v2/),
    })
    const old = { from: 'version', name: 'header' } as const
    const reverted = await lab.runToEnd({ ...rotation, secret: 'header_v2', data: old }, TIMEOUT_MS)
    expect(reverted.state, formatOperation(reverted)).toBe('converged')
    await expectSite('keyed', { state: 'up', code: 200 })
  })

  it.each(cases)('ends the automatic deploy "%s" as %s', async (stack, state, detail) => {
    const operation = await results.get(stack)
    expect(operation, operation && formatOperation(operation)).toMatchObject({
      state,
      detail: expect.stringMatching(detail),
    })
    if (state === 'rolledBack') expect(operation?.detail).toContain('and the site works again')
  })

  it('counts sites that it cannot fully check as up', async () => {
    await expectSite('unresolved', { state: 'up', text: 'No DNS record' })
    await expectSite('client-certificate', {
      state: 'up',
      text: expect.stringContaining('client certificate'),
    })
  })

  it('fails a deploy that breaks the proxy with one alert, and a rollback to it too', async () => {
    const { app, connectionId, context } = lab
    const readAlerts = async () => {
      for await (const alerts of app.handlers.alerts.watch({ connectionId }, context))
        return alerts.filter(({ ruleName, endedAt }) => ruleName === 'Site down' && endedAt === null)
      return []
    }
    await waitFor(async () => expect(await readAlerts()).toEqual([]))
    const broken = {
      state: 'failed',
      detail: expect.stringContaining('edge_web does not read Swarm services'),
    }
    expect(await deploy('edge', proxyService('docker'))).toMatchObject(broken)
    await waitFor(async () =>
      expect(await readAlerts()).toMatchObject([
        { link: { name: 'edge_web' }, because: expect.stringMatching(/^Proxy: /) },
      ]),
    )
    const rollBack = () => lab.runToEnd({ kind: 'service.rollback', service: 'edge_web' }, TIMEOUT_MS)
    expect(await rollBack()).toMatchObject({ state: 'converged' })
    await expectSite('shop', { state: 'up' })
    expect(await rollBack()).toMatchObject(broken)
  })
})
