import { expect, it } from 'vitest'
import { sampleService } from '#testing/shared/samples.ts'
import type { Service } from '../model/swarm/service.ts'
import { readExposureFacts } from './serviceExposure.ts'
import { canUnpin, findUnpinRisk } from './unpin.ts'

const data = { written: ['files'], localVolumes: ['files'], hostPaths: [] }
const binds = (Source: string) =>
  readExposureFacts({ TaskTemplate: { ContainerSpec: { Mounts: [{ Type: 'bind', Source }] } } })

it.each<[string, Partial<Service>]>([
  ['preselected', {}],
  ['preselected', binds('/etc/localtime')],
  ['preselected', { data: { ...data, localVolumes: ['files', 'logs'], logsAndCaches: ['logs'] } }],
  ['offered', binds('/dev/dri')],
  ['offered', { usesHostNetwork: true }],
  ['offered', { image: 'influxdb:2' }],
  ['offered', { ports: [{ published: 80, target: 80, protocol: 'tcp', mode: 'host' }] }],
  ['not offered', { data: { ...data, hostPaths: ['/srv/uploads'] } }],
  ['not offered', { data: { ...data, localVolumes: [] } }],
  ['not offered', { mode: { kind: 'global' } }],
  ['not offered', { constraints: ['node.labels.gpu==true'] }],
])('in a migration, unpinning is %s with %j', (expected, changes) => {
  const service = sampleService({ constraints: ['node.hostname == a'], data, ...changes })
  const offer = findUnpinRisk(service) === undefined ? 'preselected' : 'offered'
  expect(canUnpin(service, 'files') ? offer : 'not offered').toBe(expected)
})
