// Covers Compose settings whose behavior would silently change in Swarm.
import { describe, expect, it } from 'vitest'
import { adapt, dataOf, sourceOf, stackOf, titles } from '#testing/compose/swarmAdaptationFixture.ts'

it('warns if another service refers to a removed static address', () => {
  const { problems } = adapt(
    'services:\n  resolver: {image: a, networks: {lan: {ipv4_address: 172.20.0.2}}}\n  dns: {image: b, environment: {UPSTREAM: "172.20.0.2#5054"}, networks: [lan]}\nnetworks: {lan: }\n',
    { 'services.resolver': { way: 'accept' } },
  )
  expect(problems.map(({ message }) => message)).toEqual([
    'resolver no longer has the address 172.20.0.2, but that address is still used in dns.environment.UPSTREAM.',
  ])
})

describe('settings that use variables', () => {
  const adaptServices = (services: readonly string[], env: string) =>
    adapt(sourceOf({ 'compose.yml': `services:\n  ${services.join('\n  ')}\n`, '.env': env }))

  it.each(['${MODE}', 'service:${GATEWAY}', '${UNSET:-service:gate}'])('refuses network_mode %s', (mode) => {
    const adapted = adaptServices(
      ['gate: {image: gluetun}', `app: {image: a, network_mode: "${mode}"}`],
      'MODE=service:gate\nGATEWAY=gate\n',
    )
    expect(titles(adapted)).toContain(
      'app: app cannot be deployed, because it needs “network_mode: service:gate”',
    )
  })

  it.each(['host', 'none'])('converts network_mode %s', (mode) => {
    const adapted = adaptServices(['app: {image: a, network_mode: "${MODE}"}'], `MODE=${mode}\n`)
    expect(dataOf(adapted).services.app.networks).toEqual([`node_${mode}`])
  })

  it('reports an unset network_mode as written', () => {
    const adapted = adaptServices(['app: {image: a, network_mode: "${UNSET}"}'], '')
    expect(titles(adapted)).toContain('app: “network_mode: ${UNSET}” is dropped')
  })

  it('converts cpu_quota and cpu_period', () => {
    const adapted = adaptServices(
      ['app: {image: a, cpu_quota: "${QUOTA}", cpu_period: "${PERIOD:-50000}"}'],
      'QUOTA=25000\n',
    )
    expect(dataOf(adapted).services.app.deploy?.resources?.limits.cpus).toBe('0.5')
  })
})

it.each([
  ['traefik:v3.3', ['--providers.swarm=true', '--providers.swarm.network=edge']],
  ['traefik', ['--providers.swarm=true', '--providers.swarm.network=edge']],
  [
    'traefik:v2.11',
    ['--providers.docker=true', '--providers.docker.network=edge', '--providers.docker.swarmMode=true'],
  ],
])('configures %s to discover Swarm services', (image, command) => {
  const text = `services:\n  proxy:\n    image: ${image}\n    restart: always\n    command: ["--providers.docker=true", "--providers.docker.network=edge"]\n`
  expect(stackOf(adapt(text)).services[0]?.command).toEqual(command)
})

it('converts Compose restart values in deploy.restart_policy to Swarm conditions', () => {
  const text = 'services: {web: {image: a, deploy: {restart_policy: {condition: unless-stopped}}}}\n'
  expect(dataOf(adapt(text)).services.web.deploy.restart_policy).toEqual({ condition: 'any' })
})

it('excludes the Compose file and .env when the project folder is mounted', () => {
  const files = {
    'compose.yml': 'services: {web: {image: nginx, volumes: [".:/usr/share/nginx/html:ro"]}}\n',
    '.env': 'A=1\n',
    'index.html': 'hello\n',
    'css/a.css': 'a{}\n',
  }
  const { services } = stackOf(adapt(sourceOf(files)))
  expect(services[0]?.configs?.map(({ target }) => target)).toEqual([
    '/usr/share/nginx/html/index.html',
    '/usr/share/nginx/html/css/a.css',
  ])
})
