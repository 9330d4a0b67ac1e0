// The spec includes fields that the form does not support. Changing one setting must leave all others intact.
import { describe, expect, it } from 'vitest'
import { getPath, isRecord, listOf, recordOf, type Json } from '../util/json.ts'
import { serviceChange } from './serviceChange.ts'
import { getUneditableFields, withSetting } from './serviceSettings.ts'

const names = {
  networks: [
    { id: 'n1', name: 'front' },
    { id: 'n2', name: 'back' },
  ],
  secrets: [{ id: 's2', name: 'key' }],
  configs: [{ id: 'c2', name: 'toml' }],
}
const spec: Json = {
  Name: 'shop_api',
  Labels: { 'com.docker.stack.namespace': 'shop', tier: 'front' },
  TaskTemplate: {
    ContainerSpec: {
      Image: 'api:1@sha256:aa',
      Hosts: ['1.2.3.4 a'],
      Env: ['B=2', 'HOME', 'A=x=y', 'B=3'],
      Args: ['serve', ''],
      Sysctls: { 'net.core.somaxconn': '1024' },
      Mounts: [
        { Type: 'npipe', Source: 'p', Target: 'q' },
        {
          Type: 'volume',
          Source: 'share',
          Target: '/share',
          VolumeOptions: { DriverConfig: { Name: 'local', Options: { o: 'password=…' } } },
        },
        { Type: 'bind', Source: '/srv', Target: '/srv', BindOptions: { Propagation: 'rslave' } },
      ],
      Secrets: [{ File: { Name: 'db', UID: '5', GID: '0', Mode: 256 }, SecretID: 's1', SecretName: 'db' }],
      Configs: [{ Runtime: {}, ConfigID: 'c1', ConfigName: 'spec' }],
      Healthcheck: { Test: ['CMD', 'ok'], StartInterval: 5 },
      FutureField: { deep: [1, null] },
    },
    Networks: [{ Target: 'n1', Aliases: ['api'], DriverOpts: { x: 'y' } }],
    Placement: { Constraints: ['node.role==worker'], Platforms: [{ OS: 'linux' }] },
    LogDriver: { Name: 'json-file', Options: { 'max-size': '10m' } },
    Resources: { Limits: { MemoryBytes: 5 }, Reservations: { GenericResources: [{ a: 1 }] } },
    ForceUpdate: 7,
  },
  Mode: { Replicated: { Replicas: 2, New: true } },
  EndpointSpec: { Ports: [{ Name: 'http', Protocol: 'tcp', TargetPort: 80, PublishMode: 'ingress' }] },
  Unheard: 'stays',
}
const listAt = (after: Json, ...path: readonly string[]): readonly unknown[] =>
  listOf(getPath(after, ...path))
const port = { published: null, target: 80, protocol: 'tcp', mode: 'ingress' }
const share = { type: 'volume', source: 'share', target: '/share', readOnly: false, sizeBytes: null }
const srv = { ...share, type: 'bind', source: '/srv', target: '/srv' }
const db = { name: 'db', target: 'db', uid: '5', gid: '0', mode: 256 }

/** The paths of all values that differ, as in `Labels.tier`. */
function differing(a: unknown, b: unknown, path = ''): string[] {
  if (!isRecord(a) || !isRecord(b)) return JSON.stringify(a) === JSON.stringify(b) ? [] : [path]
  return [...new Set([...Object.keys(a), ...Object.keys(b)])].flatMap((key) =>
    differing(a[key], b[key], path === '' ? key : `${path}.${key}`),
  )
}
const container = 'TaskTemplate.ContainerSpec'

describe('changing one setting', () => {
  it.each<readonly [Record<string, unknown>, string, unknown]>([
    [{ field: 'image', to: 'api:2' }, `${container}.Image`, 'api:2'],
    [{ field: 'replicas', to: 0 }, 'Mode.Replicated.Replicas', 0],
    [{ field: 'command', to: ['sh'] }, `${container}.Command`, ['sh']],
    [{ field: 'args', to: null }, `${container}.Args`, undefined],
    [{ field: 'user', to: 'web' }, `${container}.User`, 'web'],
    [{ field: 'env', name: 'A', to: '1' }, `${container}.Env`, ['B=2', 'HOME', 'A=1', 'B=3']],
    [{ field: 'env', name: 'B', to: '4' }, `${container}.Env`, ['B=2', 'HOME', 'A=x=y', 'B=4']],
    [{ field: 'env', name: 'B', to: null }, `${container}.Env`, ['HOME', 'A=x=y']],
    [{ field: 'labels', name: 'tier', to: null }, 'Labels.tier', undefined],
    [{ field: 'containerLabels', name: 'new', to: '' }, `${container}.Labels`, { new: '' }],
    [{ field: 'limits.memoryBytes', to: 9 }, 'TaskTemplate.Resources.Limits.MemoryBytes', 9],
    [{ field: 'reservations.nanoCpus', to: 9 }, 'TaskTemplate.Resources.Reservations.NanoCPUs', 9],
    [{ field: 'update.delayNs', to: 9 }, 'UpdateConfig', { Parallelism: 1, Delay: 9 }],
    [{ field: 'healthcheck.retries', to: 5 }, `${container}.Healthcheck.Retries`, 5],
    [{ field: 'constraints', to: [] }, 'TaskTemplate.Placement.Constraints', undefined],
    [
      { field: 'networks', to: ['front', 'back'] },
      'TaskTemplate.Networks',
      [{ Target: 'n1', Aliases: ['api'], DriverOpts: { x: 'y' } }, { Target: 'n2' }],
    ],
    [{ field: 'logging', to: null }, 'TaskTemplate.LogDriver', undefined],
  ])('%o touches nothing else', (input, path, value) => {
    const change = serviceChange.parse(input)
    const after = withSetting(spec, change, names)
    expect(differing(spec, after)).toEqual([path])
    expect(getPath(after, ...path.split('.'))).toEqual(value)
  })

  it('preserves the name of an unchanged port', () => {
    const to = [port, { ...port, published: 81, target: 81 }]
    const after = withSetting(spec, serviceChange.parse({ field: 'ports', to }), names)
    expect(listAt(after, 'EndpointSpec', 'Ports')).toEqual([
      { Name: 'http', Protocol: 'tcp', TargetPort: 80, PublishMode: 'ingress' },
      { Protocol: 'tcp', TargetPort: 81, PublishedPort: 81, PublishMode: 'ingress' },
    ])
  })

  it('preserves a mount’s driver options, and mounts that the form does not show', () => {
    const to = [
      { ...share, target: '/files', readOnly: true, was: '/share' },
      srv,
      { ...share, target: '/new' },
    ]
    const after = withSetting(spec, serviceChange.parse({ field: 'mounts', to }), names)
    const [pipe, volume, bind] = listAt(spec, 'TaskTemplate', 'ContainerSpec', 'Mounts')
    expect(listAt(after, 'TaskTemplate', 'ContainerSpec', 'Mounts')).toEqual([
      pipe,
      { ...recordOf(volume), Target: '/files', ReadOnly: true },
      bind,
      { Type: 'volume', Source: 'share', Target: '/new' },
    ])
  })

  it('references secrets and configs by ID', () => {
    const change = (field: string, to: unknown) => serviceChange.parse({ field, to })
    const key = { name: 'key', target: 'key.pem' }
    const file = { UID: '0', GID: '0', Mode: 0o444 }
    expect(
      listAt(
        withSetting(spec, change('secrets', [db, key]), names),
        'TaskTemplate',
        'ContainerSpec',
        'Secrets',
      ),
    ).toEqual([
      { File: { Name: 'db', UID: '5', GID: '0', Mode: 256 }, SecretID: 's1', SecretName: 'db' },
      { File: { Name: 'key.pem', ...file }, SecretID: 's2', SecretName: 'key' },
    ])
    const toml = { name: 'toml', target: '/api.toml' }
    expect(
      listAt(withSetting(spec, change('configs', [toml]), names), 'TaskTemplate', 'ContainerSpec', 'Configs'),
    ).toEqual([
      { Runtime: {}, ConfigID: 'c1', ConfigName: 'spec' },
      { File: { Name: '/api.toml', ...file }, ConfigID: 'c2', ConfigName: 'toml' },
    ])
  })
})

it('lists exactly the fields that no setting covers', () => {
  expect(getUneditableFields(spec)).toEqual({
    TaskTemplate: {
      ContainerSpec: {
        Hosts: ['1.2.3.4 a'],
        Env: ['HOME'],
        Sysctls: { 'net.core.somaxconn': '1024' },
        Mounts: [
          { Type: 'npipe', Source: 'p', Target: 'q' },
          {
            Target: '/share',
            VolumeOptions: { DriverConfig: { Name: 'local', Options: { o: 'password=…' } } },
          },
          { Target: '/srv', BindOptions: { Propagation: 'rslave' } },
        ],
        Configs: [{ Runtime: {}, ConfigID: 'c1', ConfigName: 'spec' }],
        Healthcheck: { StartInterval: 5 },
        FutureField: { deep: [1, null] },
      },
      Networks: [{ Target: 'n1', Aliases: ['api'], DriverOpts: { x: 'y' } }],
      Placement: { Platforms: [{ OS: 'linux' }] },
      Resources: { Reservations: { GenericResources: [{ a: 1 }] } },
      ForceUpdate: 7,
    },
    Mode: { Replicated: { New: true } },
    EndpointSpec: { Ports: [{ TargetPort: 80, Name: 'http' }] },
    Unheard: 'stays',
  })
})
