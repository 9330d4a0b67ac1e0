import { expect, it } from 'vitest'
import { derivePortLabels } from './traefikPort.ts'

const compose = { 'com.docker.compose.project': 'my_wiki', 'com.docker.compose.service': 'app' }

it.each([
  [{}, []],
  [{ 'traefik.enable': 'false' }, []],
  [{ 'traefik.enable': 'true' }, ['http.services.app-my-wiki']],
  [{ 'traefik.http.routers.a.rule': 'Host(`a`)' }, ['http.services.app-my-wiki']],
  [{ 'traefik.tcp.routers.a.rule': 'HostSNI(`*`)' }, ['tcp.services.app-my-wiki']],
  [{ 'traefik.http.services.Own.loadBalancer.server.scheme': 'https' }, ['http.services.Own']],
  [{ 'traefik.http.services.own.loadBalancer.server.port': '9000' }, []],
])('for the labels %j, sets the lowest port on %j', (labels, services) => {
  expect(Object.entries(derivePortLabels({ ...compose, ...labels }, ['10000/tcp', '3000/tcp']))).toEqual(
    services.map((each) => [`traefik.${each}.loadbalancer.server.port`, '3000']),
  )
  expect(derivePortLabels({ ...compose, ...labels }, [])).toEqual({})
})
