// Compares the route problems that Swarmdeck predicts with the routes that a real Traefik builds.
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { proxyImage } from '#shared/network/proxyService.ts'
import { findRouteProblems } from '#shared/network/routeProblems.ts'
import { getPath, listOf, recordOf, textOf } from '#shared/util/json.ts'
import { hasTraefik } from '#testing/apps/traefikBinary.ts'
import { makeTraefikImage } from '#testing/apps/traefikImage.ts'
import { dockerOn } from '#testing/lab/labApp.ts'
import { addressOfNode, hasLab, labInput } from '#testing/lab/labMachines.ts'
import { normalizeService } from '#core/state/records/serviceRecord.ts'

const [ROUTER, SERVICE] = ['http.routers.NAME', 'http.services.NAME.loadbalancer']
const PORT = `${SERVICE}.server.port`
const auth = (user: string) => ({ 'http.middlewares.auth.basicauth.users': `${user}:x` })

/** The labels that differ from a working service. A digit in the name is not part of the router's name. */
const CASES: Record<string, Record<string, string | null>> = {
  works: { [`${ROUTER}.rule`]: '!(host("a") || Header(`X`, `1`))', 'docker.network': 'edge' },
  worksInPart: { [`${ROUTER}.entrypoints`]: 'webSite, none' },
  worksAsCanary1: { [`${ROUTER}.tls.options`]: 'default' },
  worksAsCanary2: { [`${ROUTER}.tls.options`]: 'default', [`${ROUTER}.tls`]: 'True', [PORT]: '81' },
  worksInternally: { [`${ROUTER}.service`]: 'api@internal' },
  internalWithoutPort: { [`${ROUTER}.service`]: 'api@internal', [PORT]: null },
  noPort: { [PORT]: null },
  notEnabled: { enable: null },
  quotedEnable: { enable: '"true"' },
  twoServices: { 'http.services.other.loadbalancer.server.port': '81' },
  singleQuotes: { [`${ROUTER}.rule`]: "Host('a.test')" },
  hostList: { [`${ROUTER}.rule`]: 'Host(`a`, `b`)' },
  emptyHost: { [`${ROUTER}.rule`]: 'Host(``)' },
  entryPointCase: { [`${ROUTER}.entrypoints`]: 'website' },
  bothNetworkLabels: { 'docker.network': 'edge', 'swarm.network': 'edge' },
  wrongNetwork: { 'swarm.network': 'lab_default' },
  router1: {},
  router2: { [`${ROUTER}.rule`]: 'Host(`other`)' },
  balancer1: {},
  balancer2: { [`${SERVICE}.passhostheader`]: 'false' },
  middleware: { [`${ROUTER}.middlewares`]: 'auth', ...auth('a') },
  worksWithUnusedMiddleware: auth('b'),
}
const routerOf = (key: string): string => key.replace(/\d/, '')

function toService(key: string, changes: Record<string, string | null>) {
  const all = { enable: 'true', [`${ROUTER}.rule`]: `Host(\`${routerOf(key)}\`)`, [PORT]: '80', ...changes }
  const labels = Object.entries<string | null>(all).flatMap(([label, value]) =>
    value === null ? [] : `traefik.${label.replace('NAME', routerOf(key))}=${value}`,
  )
  return {
    image: 'registry.lab:5000/web:1.0',
    networks: ['default', 'edge'],
    stop_grace_period: '1s',
    deploy: { labels },
  }
}

describe.skipIf(!hasLab || !hasTraefik)('route problems, on the lab', () => {
  it('predicts which routers work', { timeout: 600_000 }, async () => {
    await makeTraefikImage(null)
    const traefik = {
      image: proxyImage,
      entrypoint: '/traefik',
      command: `--global.checkNewVersion=false --api.insecure --entryPoints.webSite.address=:80 --providers.swarm.network=edge --providers.swarm.exposedByDefault=false`,
      networks: ['edge'],
      ports: [{ target: 8080, published: 8080, mode: 'host' }],
      volumes: ['/var/run/docker.sock:/var/run/docker.sock'],
      deploy: { placement: { constraints: ['node.hostname==node1'] } },
    }
    const services = Object.entries(CASES).map(([key, changes]) => [key, toService(key, changes)])
    const file = {
      version: '3.9',
      services: { traefik, ...Object.fromEntries(services) },
      networks: { edge: { name: 'edge', ipam: { config: [{ subnet: '10.77.0.0/24' }] } } },
    }
    const deploy = 'docker stack deploy --resolve-image never -c - lab'.split(' ')
    labInput(JSON.stringify(file), 'exec', 'node1', ...deploy)
    onTestFinished(() => void dockerOn(1, 'stack', 'rm', 'lab'))
    const patiently = { timeout: 300_000, interval: 2000 }
    await vi.waitFor(() => expect(dockerOn(1, 'stack', 'services', 'lab')).not.toContain('0/1'), patiently)

    const inspect = (kind: string) => {
      const ids = dockerOn(1, kind, 'ls', '-q').split('\n')
      return listOf(JSON.parse(dockerOn(1, kind, 'inspect', ...ids))).map(recordOf)
    }
    const networks = new Map(
      inspect('network').map(({ Id, Name, Driver }) => [
        textOf(Id),
        { name: textOf(Name), driver: textOf(Driver) },
      ]),
    )
    const problems = findRouteProblems(inspect('service').map(normalizeService), networks)
    const broken = new Set(problems.flatMap(({ routers }) => routers))
    const routers = [...new Set(Object.keys(CASES).map(routerOf))]
    const predicted = routers.filter((name) => !broken.has(name))
    expect(predicted).toEqual(routers.filter((name) => name.startsWith('works')))

    await vi.waitFor(async () => {
      const data: unknown = await (await fetch(`http://${addressOfNode(1)}:8080/api/rawdata`)).json()
      const works = (name: string): boolean =>
        /^(?:enabled|warning)$/.test(textOf(getPath(data, 'routers', `${name}@swarm`, 'status'))) &&
        JSON.stringify(getPath(data, 'services', `${name}@swarm`) ?? '').includes('//10.77.0.')
      expect(routers.filter(works)).toEqual(predicted)
      expect(getPath(data, 'services', 'worksAsCanary@swarm', 'loadBalancer', 'servers')).toHaveLength(2)
    }, patiently)
  })
})
