import { expect, it } from 'vitest'
import type { StackSource } from '../../../../../shared/model/swarm/stack.ts'
import { sourceOf } from '../../../../../testing/compose/swarmAdaptationFixture.ts'
import { loadStack } from '../../loadStack.ts'
import { adaptStack } from '../adaptStack.ts'

function translate(dockerfile: string, deployed?: StackSource) {
  const text = 'services: { db: { build: { context: db, args: [VERSION] }, ports: ["6000:6000"] } }'
  const project = sourceOf({ 'compose.yml': text, 'db/Dockerfile': dockerfile, '.env': 'VERSION=17' })
  const asProject = { origin: 'folder', isLocal: false } as const
  const { source } = adaptStack(project, 'shop', {}, {}, [], { asProject, deployed })
  const { deploy, ports = [] } = loadStack(source).file?.services[0] ?? expect.fail('invalid files')
  return { source, labels: deploy?.labels, mode: deploy?.endpoint_mode, ports: ports.length }
}

it('treats an image that is built from a database’s image as that database', () => {
  expect(translate('ARG VERSION=16\nFROM postgres:$VERSION')).toMatchObject({
    labels: { 'swarmdeck.base-image': 'postgres:17' },
    mode: 'dnsrr',
    ports: 0,
  })
})

it('ignores a database’s image in another stage', () => {
  const dockerfile = 'FROM postgres AS tools\nFROM python\nCOPY --from=tools /usr/bin/psql /usr/bin'
  expect(translate(dockerfile)).toMatchObject({ labels: undefined, mode: undefined, ports: 1 })
})

it('does not close a port that the last revision publishes', () => {
  expect(translate('FROM postgres', translate('FROM python').source).ports).toBe(1)
  expect(translate('FROM postgres', translate('FROM postgres').source).ports).toBe(0)
})
