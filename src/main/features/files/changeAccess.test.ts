import { expect, onTestFinished, test, vi } from 'vitest'
import type { AppError } from '#shared/errors.ts'
import { fakeHost } from '#testing/docker/fakeHost.ts'
import { bodiesByPath, errorResponse, fakeEngine } from '#testing/engine/fakeEngine.ts'
import { stub } from '#testing/stub.ts'
import * as pathStats from '#core/containers/statPath.ts'
import * as hostPaths from '#core/hosts/inspectHostPaths.ts'
import { assertMayChange } from './changeAccess.ts'

const labelsOf = (stack: string) => ({ 'com.docker.stack.namespace': stack })
const share = (device: string) => ({ type: 'nfs', o: 'addr=127.0.0.1', device })
const Volumes = [
  { Name: 'bound', Options: { type: 'none', o: 'bind', device: '/srv/a' } },
  { Name: 'export', Options: share(':/export') },
  { Name: 'folder', Options: share(':/export/wiki') },
  { Name: 'left', Labels: labelsOf('wiki') },
]

/** @param mount `SOURCE` or `SOURCE:ro`, which is mounted at /data */
function toService(stack: string, mount: string) {
  const [Source = '', mode] = mount.split(':')
  const Type = Source.startsWith('/') ? 'bind' : 'volume'
  const ContainerSpec = { Mounts: [{ Type, Source, Target: '/data/', ReadOnly: mode === 'ro' }] }
  return { ID: stack, Spec: { Name: stack, Labels: labelsOf(stack), TaskTemplate: { ContainerSpec } } }
}

test.each([
  ['bind', '/srv/a', '/srv/ab', '/x', 'allowed'],
  ['bind', '/srv/a:ro', '/srv/b', '/x', 'access.denied'],
  ['bind', '/srv/a', '/srv/a/:ro', '/x', 'access.denied'],
  ['bind', '/srv/a', '/srv', '/x', 'access.denied'],
  ['bind', '/srv/a', '/srv:ro', '/x', 'allowed'],
  ['bind', '/srv/a', '/', '/x', 'allowed'],
  ['bind', '/var/log/wiki/a', '/var/log/wiki', '/x', 'access.denied'],
  ['bind', '/srv', '/srv/wiki', '/wiki/x', 'access.denied'],
  ['bind', '/srv', '/srv/wiki/db', '/wiki', 'access.denied'],
  ['bind', '/srv', '/srv/wiki', '/shop/x', 'allowed'],
  ['bind', '/srv', '/srv/wiki', '/link/x', 'access.denied'],
  ['bind', '/srv', '/srv/wiki', '/link', 'allowed'],
  ['bind', '/srv', '/srv/wiki', '/edited-link', 'access.denied'],
  ['bind', '/srv', '/srv/db-{{.Task.Slot}}', '/db-1/x', 'access.denied'],
  ['bind', '/srv/a', '/srv/{{.Service.Name}}', '/x', 'allowed'],
  ['bind', '/alias', '/srv/a', '/x', 'access.denied'],
  ['bind', '/srv/a', '/alias', '/x', 'access.denied'],
  ['bind', '/srv/a', 'bound', '/x', 'access.denied'],
  ['volume', 'bound', '/srv/a', '/x', 'access.denied'],
  ['volume', 'own:ro', 'other', '/x', 'access.denied'],
  ['volume', 'own', '/var/lib/docker/volumes', '/x', 'allowed'],
  ['volume', 'own', '/var/lib/docker/volumes/own/_data', '/x', 'access.denied'],
  ['volume', 'export', 'folder', '/wiki/x', 'access.denied'],
  ['volume', 'export', 'folder', '/shop/x', 'allowed'],
  ['task', 'both', 'both', '/data/x', 'access.denied'],
  ['task', 'left', 'other', '/data/x', 'access.denied'],
  ['task', '/srv/a', '/srv/a', '/app/link/x', 'access.denied'],
  ['task', '/srv/a', '/srv/a', '/app/x', 'allowed'],
] as const)(
  '%s with %s, while another stack mounts %s: %s is %s',
  async (kind, own, other, path, expected) => {
    const service = toService('shop', own)
    const respond = bodiesByPath({
      '/info': {},
      '/volumes': { Volumes },
      '/services': [service, toService('wiki', other)],
      '/services/shop': service,
      '/tasks/task': { ServiceID: 'shop', NodeID: 'id', Spec: service.Spec.TaskTemplate },
    })
    const fake = await fakeEngine((request) => respond(request) ?? errorResponse(404, 'not found'))
    onTestFinished(() => fake.close())
    vi.spyOn(hostPaths, 'inspectHostPaths').mockImplementation(
      async (_, paths) =>
        new Map(paths.map((each) => [each, stub({ realPath: each.replace('/alias', '/srv/a') })])),
    )
    vi.spyOn(pathStats, 'statPath').mockImplementation(async (_, each) =>
      stub({ path: each.endsWith('link') ? '/data/wiki' : each }),
    )
    const name = own.replace(':ro', '')
    const result = await assertMayChange(
      {
        scope: { names: new Set(['shop']) },
        manager: fake.engine,
        openHost: async () => fakeHost({ engine: fake.engine }),
        location: stub({ kind, volume: name, service: 'shop', target: '/data', task: 'task', node: 'id' }),
        container: stub({ name, root: kind === 'task' ? undefined : '/data' }),
      },
      { paths: [path], followsLink: path === '/edited-link' },
      new AbortController().signal,
    ).catch((error: AppError) => error.code || error)
    expect(result ?? 'allowed').toBe(expected)
  },
)
