import { expect, it } from 'vitest'
import type { Json } from '#shared/util/json.ts'
import { compareProjectPorts } from './comparePorts.ts'

const LOOPBACK = { address: '127.0.0.1' }
const publish = (port = {}) => ({
  EndpointSpec: { Ports: [{ PublishedPort: 81, TargetPort: 80, PublishMode: 'host', ...port }] },
})
const compare = (port: object | null, spec: Json, relayed = '') =>
  compareProjectPorts(
    [
      {
        service: 'web',
        ports: port ? [{ address: '', published: 81, target: 80, protocol: 'tcp', ...port }] : [],
      },
    ],
    [
      { key: 'web', name: 'shop_web', spec },
      { key: 'relay', name: 'shop_relay', spec: { Labels: { 'swarmdeck.relay.ports': relayed } } },
    ],
  )

it('accepts the same ports', () => {
  expect(compare({}, publish())).toEqual([])
  expect(compare({ published: 32_768 }, publish({ PublishedPort: 0 }))).toEqual([])
  expect(compare(LOOPBACK, {}, '127.0.0.1:81:web:80')).toEqual([])
  expect(compare({}, { TaskTemplate: { Networks: [{ Target: 'host' }] } })).toEqual([])
})

it.each<[string, ...Parameters<typeof compare>]>([
  ['a lost port', {}, {}, ''],
  ['a new port', null, publish(), ''],
  ['another number', {}, publish({ PublishedPort: 82 }), ''],
  ['a random number', {}, publish({ PublishedPort: 0 }), ''],
  ['a fixed number instead of a random one', { published: 32_768 }, publish(), ''],
  ['another protocol', { protocol: 'udp' }, publish(), ''],
  ['the routing mesh', {}, publish({ PublishMode: 'ingress' }), ''],
  ['a loopback port that becomes public', LOOPBACK, publish(), '127.0.0.1:81:web:80'],
  ['a relay to another service', LOOPBACK, {}, '127.0.0.1:81:db:80'],
  ['a lost loopback port of a database', { ...LOOPBACK, target: 5432 }, {}, ''],
  ['a choice for another port', {}, { Labels: { 'swarmdeck.ports.changed': '443/tcp' } }, ''],
])('blocks %s until the user follows the hint', (_, port, spec, relayed) => {
  const [problem] = compare(port, spec, relayed)
  expect(problem).toMatchObject({ severity: 'error', code: 'plan.projectPorts', item: 'shop_web' })
  const [, label = '', value] = /“(.+)=(.+)”/.exec(problem?.hint ?? '') ?? []
  expect(compare(port, { ...spec, Labels: { [label]: value } }, relayed)).toMatchObject([
    { severity: 'warning' },
  ])
})

it('only warns if a public database port is removed', () => {
  expect(compare({ target: 5432 }, {})).toMatchObject([
    { severity: 'warning', message: 'shop_web will no longer publish 81:5432/tcp.' },
  ])
})
