import { expect, it } from 'vitest'
import { endpoint, type EndpointInput } from '#shared/model/connection.ts'
import { getEndpointKey } from './endpointKey.ts'

const keyOf = (input: EndpointInput): string => getEndpointKey(endpoint.parse(input))
const manager = { kind: 'ssh', host: '10.0.0.11', user: 'ops' } as const

it('ignores the authentication method, but differs by user and socket', () => {
  expect(keyOf({ ...manager, auth: { kind: 'agent' } })).toBe(keyOf(manager))
  expect(keyOf({ ...manager, user: 'root' })).not.toBe(keyOf(manager))
  expect(keyOf({ ...manager, socket: '/run/user/1000/docker.sock' })).not.toBe(keyOf(manager))
})

it('differs by jump host, because private addresses are not unique', () => {
  const behind = (host: string) => keyOf({ ...manager, jump: [{ host, user: 'ops' }] })
  expect(behind('bastion.ams')).not.toBe(behind('bastion.fra'))
  expect(behind('bastion.ams')).not.toBe(keyOf(manager))
})
