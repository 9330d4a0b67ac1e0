import { expect, test } from 'vitest'
import { endpoint } from '#shared/model/connection.ts'
import { hostAddress } from '../hosts/address.ts'
import {
  getRouteCandidates,
  getRoutesForLogin,
  type ConnectionRoute,
  type NodeToReach,
} from './routeCandidates.ts'

const ssh = (overrides: object = {}) =>
  endpoint.parse({ kind: 'ssh', host: '10.0.0.11', user: 'ops', auth: { kind: 'password' }, ...overrides })
const connectionRoute = (overrides: Partial<ConnectionRoute> = {}): ConnectionRoute => ({
  endpoint: ssh(),
  secrets: { hops: ['secret'] },
  jumps: [],
  keyFiles: [],
  user: 'ana',
  ...overrides,
})
const node = (overrides: Partial<NodeToReach> = {}): NodeToReach => ({
  address: '10.0.0.12',
  custom: null,
  remembered: null,
  connected: false,
  ...overrides,
})
const format = (routes: ReturnType<typeof getRouteCandidates>): string[] =>
  routes.map(({ way, endpoint, secrets }) => `${way} ${hostAddress(endpoint)} [${secrets.hops.join(',')}]`)

test('a node is tried directly with the cluster’s credentials, then through the manager', () => {
  expect(format(getRouteCandidates(node(), connectionRoute()))).toEqual([
    'direct ops@10.0.0.12 [secret]',
    'throughManager ops@10.0.0.12 through ops@10.0.0.11 [secret,secret]',
  ])
})
test('the connection’s jump hosts come first, each with its secret', () => {
  const jump = { host: 'bastion', port: 22, user: 'me', auth: { kind: 'password' as const } }
  const connection = connectionRoute({
    endpoint: ssh({ jump: [jump] }),
    secrets: { hops: ['a', 'b'] },
    jumps: [jump],
  })
  expect(format(getRouteCandidates(node(), connection))).toEqual([
    'direct ops@10.0.0.12 through me@bastion [a,b]',
    'throughManager ops@10.0.0.12 through me@bastion, ops@10.0.0.11 [a,b,a]',
  ])
})
test('the custom route is tried first, then the last working route', () => {
  const own = { endpoint: ssh({ host: 'nat', user: 'root' }), secrets: { hops: [null] } }
  expect(
    getRouteCandidates(node({ custom: own, remembered: 'throughManager' }), connectionRoute()).map(
      ({ way }) => way,
    ),
  ).toEqual(['own', 'throughManager', 'direct'])
})
test('the connected node uses the cluster connection, then its own address if that differs', () => {
  expect(
    format(getRouteCandidates(node({ connected: true, address: '10.0.0.11' }), connectionRoute())),
  ).toEqual(['connection ops@10.0.0.11 [secret]'])
  expect(getRouteCandidates(node({ connected: true }), connectionRoute()).map(({ way }) => way)).toEqual([
    'connection',
    'direct',
  ])
})
test('a custom SSH port is tried before port 22', () => {
  expect(
    format(getRouteCandidates(node(), connectionRoute({ endpoint: ssh({ port: 2201 }) }))).slice(0, 2),
  ).toEqual(['direct ops@10.0.0.12:2201 [secret]', 'direct ops@10.0.0.12 [secret]'])
})
test('the key files of an SSH config alias are also offered to the other nodes', () => {
  const connection = connectionRoute({
    endpoint: ssh({ host: 'lab', auth: { kind: 'auto' } }),
    keyFiles: ['/k/lab'],
  })
  expect(getRouteCandidates(node(), connection).map(({ endpoint }) => endpoint)).toMatchObject([
    { auth: { kind: 'auto' } },
    { auth: { kind: 'key', path: '/k/lab' } },
    { auth: { kind: 'auto' } },
    { auth: { kind: 'key', path: '/k/lab' } },
  ])
})
test('the manager’s pinned host key is not applied to other nodes', () => {
  const hostKey = `SHA256:${'A'.repeat(43)}`
  const [direct, through] = getRouteCandidates(node(), connectionRoute({ endpoint: ssh({ hostKey }) }))
  expect(direct?.endpoint).toMatchObject({ hostKey: null })
  expect(through?.endpoint).toMatchObject({ hostKey: null, jump: [{ hostKey }] })
})
test('a local connection logs in to other nodes as the OS user', () => {
  const local = connectionRoute({
    endpoint: { kind: 'local', socket: '/run/docker.sock' },
    secrets: { hops: [] },
  })
  expect(format(getRouteCandidates(node(), local))).toEqual(['direct ana@10.0.0.12 []'])
  expect(format(getRouteCandidates(node({ connected: true }), local))).toEqual([
    'connection local /run/docker.sock []',
  ])
})
test('TLS reaches only one node', () => {
  const tls = connectionRoute({
    endpoint: endpoint.parse({ kind: 'tls', host: 'h', ca: 'a', cert: 'b', key: 'c' }),
  })
  expect(getRouteCandidates(node(), tls)).toEqual([])
  expect(getRouteCandidates(node({ connected: true }), tls).map(({ way }) => way)).toEqual(['connection'])
})
test.each(['', '0.0.0.0', '127.0.0.1', '::1'])('an unusable address is not tried: %j', (address) => {
  expect(getRouteCandidates(node({ address }), connectionRoute())).toEqual([])
})

test('a custom login does not get the cluster’s sudo password', () => {
  const login = { host: '10.0.0.12', port: 22, user: 'guest', auth: { kind: 'password' } } as const
  const routes = getRoutesForLogin(
    login,
    'own',
    connectionRoute({ secrets: { hops: ['secret'], sudo: 'sudo' } }),
  )
  expect(routes.map(({ secrets }) => secrets)).toEqual([{ hops: ['own'] }, { hops: ['own', 'secret'] }])
})
