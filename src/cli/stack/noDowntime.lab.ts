// noDowntime.vm.ts runs the same deploys through the routing mesh.
import { onTestFinished, test } from 'vitest'
import { canStartLab, freshLab } from '../../../e2e/lab/freshLab.ts'
import { proxyDraft } from '../../shared/network/proxyService.ts'
import { hasTraefik } from '../../testing/apps/traefikBinary.ts'
import { makeTraefikImage } from '../../testing/apps/traefikImage.ts'
import { deployUnderTraffic } from '../../testing/compose/deployUnderTraffic.ts'
import { labInputFor } from '../../testing/lab/labMachines.ts'
import { labTerminal } from '../../testing/stacks/projectFolder.ts'

const { image } = proxyDraft({ node: 'node1', email: '', staging: true, redirect: true, domain: '' })
// Without IPVS, the lab needs a host port and dnsrr.
const compose = `services:
  proxy:
    image: ${image}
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

test.skipIf(!canStartLab || !hasTraefik)(
  'deploys drop no request behind a project’s own Traefik',
  { timeout: 1_200_000 },
  async () => {
    const lab = await freshLab({ hosts: 2, managers: 1 })
    onTestFinished(() => lab.down())
    await makeTraefikImage(null, labInputFor(lab.folder))
    const site = { host: lab.address('node1'), headers: { host: 'shop.test' } }
    await deployUnderTraffic(compose, labTerminal(lab, [1, 2]), site)
  },
)
