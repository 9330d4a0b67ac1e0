import { expect, it } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { endpoint } from '#shared/model/connection.ts'
import { attributeToOffline } from './offlineError.ts'

const ssh = (host: string, ...jump: string[]) =>
  endpoint.parse({ kind: 'ssh', host, user: 'ops', jump: jump.map((each) => ({ host: each, user: 'ops' })) })
const noRoute = new AppError('ssh.unreachable', 'There is no route.', { details: { reason: 'route' } })
const refused = new AppError('ssh.unreachable', 'Refused.', { details: { reason: 'refused' } })
const lost = new AppError('link.lost', 'The connection was lost.')

it.each([
  ['a remote host without a route', ssh('manager'), noRoute, true],
  ['loopback behind a remote jump host', ssh('127.0.0.1', 'bastion'), lost, true],
  ['a name that only starts like loopback', ssh('127.manager'), lost, true],
  ['a remote host behind a local jump host', ssh('manager', 'localhost'), lost, false],
  ['loopback', ssh('127.0.0.1'), lost, false],
  ['IPv6 loopback', ssh('[::1]'), lost, false],
  ['a local socket', endpoint.parse({ kind: 'local', socket: '/run/docker.sock' }), lost, false],
  ['a host that refuses the connection', ssh('manager'), refused, false],
  ['a rejected password', ssh('manager'), new AppError('ssh.authFailed', 'Rejected.'), false],
])('decides whether being offline explains the failure of %s', (_, target, error, expected) => {
  expect(attributeToOffline(error, target).details?.['offline'] === true).toBe(expected)
})
