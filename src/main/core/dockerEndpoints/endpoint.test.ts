import { describe, expect, it } from 'vitest'
import { endpoint } from '#shared/model/connection.ts'
import { addressOf, hostAndPort } from './endpoint.ts'

describe('address formatting', () => {
  it.each([
    [{ kind: 'local', socket: '/var/run/docker.sock' }, 'local /var/run/docker.sock'],
    [{ kind: 'ssh', host: '10.20.0.11', user: 'deploy' }, 'ssh deploy@10.20.0.11'],
    [
      { kind: 'ssh', host: 'fd00::1', port: 2222, user: 'root', jump: [{ host: 'bastion.ams', user: 'me' }] },
      'ssh root@[fd00::1]:2222 through bastion.ams',
    ],
    [{ kind: 'tls', host: 'engine', ca: 'a', cert: 'b', key: 'c' }, 'tls engine:2376'],
    [{ kind: 'demo' }, 'demo swarm on this computer'],
  ])('formats %j as %s', (input, line) => {
    expect(addressOf(endpoint.parse(input))).toBe(line)
  })
  it('omits the default port', () => {
    expect(hostAndPort('a', 22, 22)).toBe('a')
    expect(hostAndPort('[::1]', 23)).toBe('[::1]:23')
  })
})
