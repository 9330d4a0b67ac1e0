import { describe, expect, it } from 'vitest'
import { action, commandLine } from '#shared/actions/index.ts'
import { mountsOf } from '#shared/services/dockerSpec.ts'
import { rawSpec, type RawSpec } from '#core/state/read/rawService.ts'
import { findMountOptions } from '../volumes/resolveVolumeOptions.ts'
import { mountedSpec, unmountedSpec } from './mountVolume.ts'

const nfs = { type: 'nfs', device: ':/srv', o: 'addr=10.0.0.5,rw' }
const spec = (...mounts: object[]): RawSpec =>
  rawSpec.parse({
    Name: 'web',
    TaskTemplate: { ContainerSpec: { Image: 'nginx', Mounts: mounts, Odd: 1 }, ForceUpdate: 2 },
    Mode: { Replicated: { Replicas: 1 } },
  })
const data = { Type: 'volume', Source: 'data', Target: '/data' }
const volumeSpec = { name: 'site', driver: 'local', options: {}, labels: {} }

describe('adding a mount', () => {
  it('appends it and changes nothing else', () => {
    const after = mountedSpec(
      spec(data),
      { target: '/www/', readOnly: true },
      { ...volumeSpec, options: nfs },
    )
    expect(after).toEqual(
      spec(data, {
        Type: 'volume',
        Source: 'site',
        Target: '/www',
        ReadOnly: true,
        VolumeOptions: { DriverConfig: { Name: 'local', Options: nfs } },
      }),
    )
  })
  it('reports an already mounted path on the target field', () => {
    expect(() => mountedSpec(spec(data), { target: '/data/', readOnly: false }, volumeSpec)).toThrow(
      expect.objectContaining({ code: 'input.invalid', field: 'target' }),
    )
  })
  it('reuses the volume options of another service', () => {
    const raw = { Spec: spec({ ...data, VolumeOptions: { DriverConfig: { Name: 'local', Options: nfs } } }) }
    expect(findMountOptions([{ Spec: spec(data) }, raw], 'data')).toEqual({ driver: 'local', options: nfs })
    expect(findMountOptions([raw], 'other')).toBeNull()
  })
  it('shows the equivalent Docker command without the password', () => {
    const mount = action.parse({
      kind: 'volume.mount',
      service: 'web',
      name: 'team',
      target: '/team',
      options: { type: 'cifs', o: 'username=clerk,password=hunter2' },
    })
    expect(mount.kind === 'volume.mount' && commandLine(mount)).toEqual([
      `docker service update --mount-add 'type=volume,source=team,target=/team,volume-driver=local,volume-opt=type=cifs,"volume-opt=o=username=clerk,password=…"' web`,
    ])
  })
})

describe('removing a mount', () => {
  it('keeps the other mounts', () => {
    const other = { Type: 'bind', Source: '/srv', Target: '/srv' }
    expect(mountsOf(unmountedSpec(spec(data, other), '/data'))).toEqual([other])
  })
  it('fails if nothing is mounted at the path', () => {
    expect(() => unmountedSpec(spec(data), '/www')).toThrow(
      expect.objectContaining({ code: 'engine.notFound' }),
    )
  })
})
