// noDowntime.vm.ts covers the routing mesh, and project C, whose nginx needs IPVS to reach its server.
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest'
import { canStartLab, freshLab, type FreshLab } from '../freshLab.ts'
import { proxyImage } from '#shared/network/proxyService.ts'
import { hasTraefik } from '#testing/apps/traefikBinary.ts'
import { makeTraefikImage } from '#testing/apps/traefikImage.ts'
import { checkedServer, startSite } from '#testing/compose/deployUnderTraffic.ts'
import { projectA, projectB, pushBaseImages, toFiles } from '#testing/compose/ordinaryProjects.ts'
import { httpsSite } from '#testing/compose/siteTraffic.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { labInputFor } from '#testing/lab/labMachines.ts'
import { pipeToLab } from '#testing/lab/substituteImages.ts'
import { labTerminal } from '#testing/stacks/projectFolder.ts'

const TIMEOUT_MS = 1_200_000
// Without IPVS, the lab needs a host port and dnsrr.
const compose = `services:
  proxy:
    image: ${proxyImage}
    entrypoint: /traefik
    command: --providers.docker --providers.docker.exposedByDefault=false --entryPoints.web.address=:80
    ports: [{ target: 80, published: 80, mode: host }]
    volumes: [/var/run/docker.sock:/var/run/docker.sock:ro]
    deploy: { endpoint_mode: dnsrr, placement: { constraints: [node.role==manager] } }
  web:
    build: .
    deploy: { endpoint_mode: dnsrr }
    labels:
      traefik.enable: 'true'
      traefik.http.routers.web.rule: Host(\`shop.test\`)
      traefik.http.services.web.loadbalancer.server.port: '80'
`

describe.skipIf(!canStartLab || !hasTraefik)('deploys drop no request', { timeout: TIMEOUT_MS }, () => {
  let lab: FreshLab
  beforeAll(async () => {
    lab = await freshLab({ hosts: 3, managers: 1 })
    await makeTraefikImage(null, labInputFor(lab.folder))
    await pushBaseImages(pipeToLab(lab, 'node1'))
    await lab.lab('databases')
  }, TIMEOUT_MS)
  afterEach(async () => {
    await lab.exec('node1', 'sh', '-c', 'docker service ls -q | xargs -r docker service rm')
    // Traefik holds its ports until it has stopped.
    await eventually(async () => expect(await lab.exec('node1', 'docker', 'ps', '-q')).toBe(''))
  })
  afterAll(() => lab.down())

  it.each([
    ['a', projectA],
    ['b', projectB],
  ])('in project %s, which has a domain', async (name, project) => {
    const deploy = await startSite({
      name,
      // The requests must cross the overlay network from Traefik's node.
      files: toFiles(project, { deploy: { placement: { constraints: ['node.role==worker'] } } }),
      terminal: labTerminal(lab),
      site: httpsSite('shop.test', { host: lab.address('node1') }),
      domain: 'web=shop.test',
    })
    await deploy('v2', 'crash')
  })

  it('behind a project’s own Traefik', async () => {
    const deploy = await startSite({
      name: 'shop',
      files: { ...checkedServer, 'compose.yaml': compose },
      terminal: labTerminal(lab),
      site: { host: lab.address('node1'), headers: { host: 'shop.test' } },
    })
    // The second `crash` repeats the deploy without a change, and the second `v2` reverts the files.
    await deploy('v2', 'crash', 'crash', 'v2', 'unhealthy', 'v3')
  })
})
