// Tests what each action requires of a token. `tokenPermissions.integration.test.ts` lists the actions that need an admin.
import { expect, it } from 'vitest'
import { stub } from '#testing/stub.ts'
import { action, getAffectedResources, getRequiredAccess, type ActionInput } from './index.ts'

const input = {
  service: 'web',
  stack: 'shop',
  network: 'net',
  secret: 'key',
  config: 'page',
  secrets: ['key', 'key2'],
  configs: ['page', 'page2'],
  volumes: [{ name: 'files' }],
  data: { from: 'version', name: 'copied' },
  labels: { 'com.docker.stack.namespace': 'target' },
  changes: [],
  pins: [{ service: 'web' }, { service: 'db' }],
  revision: 'r',
  from: { url: '/repo' },
  source: { url: '/repo' },
}

it('limits these actions to resources, sources or tokens for all clusters', () => {
  const lines = action.options.flatMap(({ shape }) => {
    const actions = stub<ActionInput[]>([{ ...input, kind: shape.kind.value }])
    const { clusters, sources = [] } = getRequiredAccess(actions)
    const needs = [...(getAffectedResources(actions) ?? []), ...sources].map(
      ({ kind, id }) => `${kind} ${id}`,
    )
    if (clusters === 'all') needs.push('all clusters')
    return needs.length === 0 ? [] : `${shape.kind.value}: ${needs.join(', ')}`
  })
  expect(lines.sort().join('\n')).toMatchInlineSnapshot(`
    "alwaysOn.authorize: all clusters
    alwaysOn.move: all clusters
    app.deploy: repository /repo
    backup.remove: all clusters
    backup.restore: all clusters
    backup.test: all clusters
    backup.testDefinition: all clusters
    cluster.rebuild: all clusters
    config.labels: config page, stack target
    config.remove: config page, config page2
    config.rotate: config page, config copied
    network.remove: network net
    secret.labels: secret key, stack target
    secret.remove: secret key, secret key2
    secret.rotate: secret key, secret copied
    service.edit: service web
    service.exec: service web
    service.image: service web
    service.pin: service web, service db
    service.remove: service web
    service.requestCertificate: service web
    service.restart: service web
    service.rollback: service web
    service.scale: service web
    service.unpin: service web, service db
    stack.adopt: stack shop
    stack.build: stack shop
    stack.deploy: stack shop
    stack.deployNewest: stack shop, repository /repo
    stack.duplicate: all clusters
    stack.remove: stack shop, volume files
    stack.restore: stack shop, revision r
    stack.start: stack shop
    stack.stop: stack shop
    task.replace: service web
    volume.remove: volume files
    volume.unmount: service web"
  `)
})

it('needs an admin to back up the values of secrets', () => {
  const roles = [false, true].map(
    (secretValues) =>
      getRequiredAccess([{ kind: 'backup.create', destination: 'nas', sources: [], secretValues }]).role,
  )
  expect(roles).toEqual(['operator', 'admin'])
})
