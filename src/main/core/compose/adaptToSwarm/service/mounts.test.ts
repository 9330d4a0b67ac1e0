import { expect, it } from 'vitest'
import { adapt, dataOf } from '#testing/compose/swarmAdaptationFixture.ts'

const adaptService = (value: string): unknown =>
  dataOf(adapt(`services: { web: { image: web, use_api_socket: ${value} } }`)).services.web

it.each(['true', 'True', 'yes', '"${SOCKET:-true}"'])(
  'mounts docker.sock for use_api_socket: %s',
  (value) => {
    expect(adaptService(value)).toHaveProperty('volumes', ['/var/run/docker.sock:/var/run/docker.sock'])
  },
)

it.each(['false', 'False', 'no', 'null', '"${SOCKET:-false}"'])(
  'mounts nothing for use_api_socket: %s',
  (value) => {
    const service = adaptService(value)
    expect(service).not.toHaveProperty('volumes')
    expect(service).not.toHaveProperty('use_api_socket')
  },
)
