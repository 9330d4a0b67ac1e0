import { expect, it } from 'vitest'
import { classifyMount, type HostPathInfo, type MountClass, type MountFacts } from './classifyMount.ts'

const bind = (source: string): MountFacts => ({ type: 'bind', source, target: '/data' })
const volume = (more: Partial<MountFacts> = {}): MountFacts => ({
  type: 'volume',
  source: 'data',
  target: '/data',
  ...more,
})
const bound = (device: string) => volume({ options: { type: 'none', o: 'bind', device } })

it.each<[MountClass, MountFacts]>([
  ['local', volume()],
  ['local', volume({ options: { type: 'ext4', device: '/dev/sdb1' } })],
  ['local', bound('/srv/media')],
  ['local', bind('/srv/up/')],
  ['local', bind('/var/lib/postgresql')],
  ['local', bind('/var/logbook')],
  ['local', bind('/etc/traefik/acme.json')],
  ['local', bind('/home/ann/site')],
  ['shared', volume({ options: { type: 'nfs', o: 'addr=nas', device: ':/export' } })],
  ['shared', volume({ options: { type: 'cifs', device: '//nas/team' } })],
  ['shared', volume({ driver: 'rexray' })],
  ['shared', volume({ type: 'cluster' })],
  ['disposable', volume({ source: '' })],
  ['system', volume({ options: { type: 'tmpfs', device: 'tmpfs' } })],
  ['system', volume({ type: 'tmpfs', source: '' })],
  ['system', bound('/var/log')],
  ...['/', '/etc', '/var/lib', '/proc', '/dev/dri', '/tmp', '/etc/localtime', '/var/log/nginx']
    .concat('/var/run/docker.sock', '/srv/app.sock', '/var/lib/docker/volumes', '/srv/../root/.ssh')
    .map((path): [MountClass, MountFacts] => ['system', bind(path)]),
])('%s: %j', (expected, mount) => {
  expect(classifyMount(mount)).toBe(expected)
})

it.each<[MountClass, Partial<HostPathInfo>]>([
  ['local', { fileSystem: 'ext4' }],
  ['local', { fileSystem: null, kind: 'unknown' }],
  ['local', { fileSystem: 'tmpfs', kind: 'missing' }],
  ...['nfs', 'nfs4', 'cifs', 'smb3', 'ceph', 'fuse.ceph-fuse', 'fuse.glusterfs'].map(
    (fileSystem): [MountClass, Partial<HostPathInfo>] => ['shared', { fileSystem }],
  ),
  ['system', { fileSystem: 'tmpfs' }],
  ['system', { kind: 'special' }],
  ['system', { realPath: '/var/lib/docker' }],
])('a host path is %s if its node reports %j', (expected, reported) => {
  const info = { kind: 'folder', realPath: '/srv/up', fileSystem: 'ext4', ...reported } as const
  expect([bind('/srv/up'), bound('/srv/up')].map((mount) => classifyMount(mount, {}, info))).toEqual([
    expected,
    expected,
  ])
})

it.each<[MountClass, Record<string, string>, MountFacts]>([
  ['shared', { 'swarmdeck.data.shared': '/cache, /data/' }, bind('/srv/up')],
  ['disposable', { 'swarmdeck.data.disposable': '/data' }, volume()],
  ['local', { 'swarmdeck.data.shared': '/data/sub,' }, volume()],
  ['system', { 'swarmdeck.data.shared': '/data' }, bind('/proc')],
])('%s with the labels %j', (expected, labels, mount) => {
  expect(classifyMount(mount, labels)).toBe(expected)
})
