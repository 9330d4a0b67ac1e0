import { expect, test } from 'vitest'
import { readAppAddress } from '#shared/apps/appAddress.ts'
import { proxyArgs, proxyImage } from '#shared/network/proxyService.ts'
import { parseProxyConfig, getRetryMode, routeLabels, withoutRoute } from './traefikLabels.ts'
import { parseTraefikArgs, parseTraefikFile, parseTraefikEnv } from '#shared/network/traefikOptions.ts'
import { verifiedTraefikLabels } from '#testing/apps/verifiedTraefikLabels.ts'

const settings = { node: 'node1', email: 'ops@example.com', staging: true, redirect: true, domain: '' }

const open = { domains: ['shop.example.com'], path: '', user: '', headers: {}, redirect: false }

test('an address can be read back from its labels, which include the password hash', () => {
  const proxy = parseProxyConfig(parseTraefikArgs(proxyArgs(settings)), proxyImage)
  const address = {
    domains: ['shop.example.com', 'www.shop.example.com'],
    path: '/admin',
    user: 'mia',
    headers: { 'X-Frame-Options': 'DENY' },
    redirect: true,
  }
  const labels = proxy ? routeLabels('shop', { address, login: 'mia:$2b$10$x', port: 80 }, proxy) : {}
  expect(labels).toMatchObject({
    'traefik.http.routers.shop.rule':
      '(Host(`shop.example.com`) || Host(`www.shop.example.com`)) && PathPrefix(`/admin`)',
    'traefik.http.routers.shop.middlewares': 'shop-to-first-domain,shop-login,shop-headers,shop-retry',
    'traefik.http.middlewares.shop-login.basicauth.users': 'mia:$2b$10$x',
    'traefik.http.middlewares.shop-headers.headers.customresponseheaders.X-Frame-Options': 'DENY',
  })
  expect(readAppAddress('shop', labels)).toEqual(address)
  expect(withoutRoute('shop', labels)).toEqual({ labels: {}, others: [] })
  expect(
    readAppAddress('shop', { ...labels, 'traefik.http.routers.shop.rule': 'HostRegexp(`.+`)' }),
  ).toBeNull()
})

test('an app gets the labels that were verified against a real Traefik', () => {
  const proxy = parseProxyConfig(parseTraefikArgs(proxyArgs(settings)), proxyImage)
  if (proxy === null) throw new Error('no Traefik was read')
  const route = { address: open, login: '', port: 80 }
  expect(routeLabels('shop', route, { ...proxy, plainEntryPoint: 'web' })).toEqual(verifiedTraefikLabels)
})

test('reads the configuration of a Traefik service that Swarmdeck manages', () => {
  expect(parseProxyConfig(parseTraefikArgs(proxyArgs(settings)), proxyImage)).toEqual({
    provider: 'swarm',
    network: 'traefik',
    entryPoint: 'websecure',
    plainEntryPoint: null,
    certificates: 'letsencrypt',
    constraints: {},
    retries: 'unanswered',
  })
})

test('reads a Traefik 2 configuration without HTTPS and uses the version 2 network label', () => {
  const found = parseProxyConfig(
    parseTraefikArgs([
      '--providers.docker.swarmMode=true',
      '--providers.docker.network=public',
      '--entrypoints.http.address=:80',
    ]),
    'traefik:v3.7.1',
  )
  expect(found).toMatchObject({ provider: 'docker', entryPoint: 'http', certificates: null })
  expect(found && routeLabels('shop', { address: open, login: '', port: 3000 }, found)).toEqual({
    'traefik.enable': 'true',
    'traefik.http.routers.shop.rule': 'Host(`shop.example.com`)',
    'traefik.http.routers.shop.entrypoints': 'http',
    'traefik.http.services.shop.loadbalancer.server.port': '3000',
    'traefik.docker.network': 'public',
  })
})

test('ignores a Traefik without a Swarm or Docker provider', () => {
  expect(
    parseProxyConfig(
      parseTraefikArgs(['--providers.file.filename=/routes.yml', '--entrypoints.web.address=:80']),
    ),
  ).toBeNull()
})

test('reads the same configuration from environment variables, YAML and TOML', () => {
  const expected = {
    provider: 'swarm',
    network: 'public',
    entryPoint: 'https',
    certificates: 'le',
    constraints: { 'traefik.constraint-label': 'traefik-public' },
  }
  const constraint = 'Label(`traefik.constraint-label`, `traefik-public`) && !Label(`off`, `1`)'
  const variables = [
    'TZ=Europe/Zurich',
    'TRAEFIK_PROVIDERS_SWARM_NETWORK=public',
    `TRAEFIK_PROVIDERS_SWARM_CONSTRAINTS=${constraint}`,
    'TRAEFIK_ENTRYPOINTS_HTTPS_ADDRESS=:443',
    'TRAEFIK_CERTIFICATESRESOLVERS_LE_ACME_EMAIL=ops@example.com',
  ]
  expect(parseProxyConfig(parseTraefikEnv(variables))).toMatchObject(expected)
  const yaml = `
providers: { swarm: { network: public, constraints: "${constraint}" } }
entryPoints: { https: { address: ":443/tcp" } }
certificatesResolvers: { le: { acme: { email: ops@example.com } } }`
  expect(parseProxyConfig(parseTraefikFile('/etc/traefik/traefik.yml', yaml))).toMatchObject(expected)
  const toml = `
[providers.swarm]
network = "public"
constraints = "${constraint}"
[entryPoints.https]
address = ":443"
[certificatesResolvers.le.acme]
email = "ops@example.com"`
  expect(parseProxyConfig(parseTraefikFile('/traefik.toml', toml))).toMatchObject(expected)
  expect(parseProxyConfig(parseTraefikFile('/traefik.yml', 'providers: { swarm: {} }'))?.provider).toBe(
    'swarm',
  )
})

test('enables only the retries that the Traefik version supports', () => {
  const images = ['traefik:v2.11', 'traefik:v3.6.4', 'traefik:v3.7.2', 'traefik:v3.7.9', 'traefik:v3']
  expect(images.map(getRetryMode)).toEqual(['untaken', 'untaken', 'none', 'unanswered', 'untaken'])
})
