import { expect, onTestFinished, test } from 'vitest'
import { fakeHost } from '#testing/docker/fakeHost.ts'
import { bodiesByPath, errorResponse, fakeEngine } from '#testing/engine/fakeEngine.ts'
import { rawService } from '#testing/engine/swarmObjects.ts'
import { findDataSource } from './dataSource.ts'

const FOLDER = '41ed 0:0 755'
const share = { type: 'nfs', o: 'addr=127.0.0.1', device: ':/data' }

/** @param stat the node's report on the host path */
async function find(
  kind: 'volume' | 'bind',
  {
    stat = `${FOLDER}|`,
    keys = FOLDER,
    onNode,
    inSpec = {},
  }: { stat?: string; keys?: string; onNode?: object; inSpec?: object },
) {
  const raw = rawService('web', 1)
  const Mounts = [
    { Type: 'bind', Source: '/srv/data', Target: '/data/' },
    { Type: 'volume', Source: 'data', Target: '/v', VolumeOptions: { DriverConfig: { Options: inSpec } } },
  ]
  const service = { ...raw, Spec: { ...raw.Spec, TaskTemplate: { ContainerSpec: { Mounts } } } }
  const respond = bodiesByPath({
    '/info': { DockerRootDir: '/mnt/disk/docker' },
    '/services': [service],
    '/services/web': service,
    ...(onNode && { '/volumes/data': { Name: 'data', Driver: 'local', Options: onNode } }),
  })
  const fake = await fakeEngine((request) => respond(request) ?? errorResponse(404, 'not found'))
  onTestFinished(() => fake.close())
  const host = fakeHost({ engine: fake.engine, run: () => ({ stdout: `path 0 ${stat}\npath 1 ${keys}|` }) })
  const location = { kind, volume: 'data', service: 'web', target: '/data', node: 'id' }
  return findDataSource(
    { manager: fake.engine, host, node: 'node1', readOnly: true },
    location,
    new AbortController().signal,
  )
}

test.each(['/etc', '/mnt/disk', '/mnt/disk/docker/volumes', '/home/ana'])(
  'refuses a link to %s',
  async (path) => {
    await expect(find('bind', { stat: `${FOLDER}|${path}` })).rejects.toThrow('system files')
  },
)

test.each([
  { type: 'none', o: 'bind', device: '/etc' },
  { type: 'nfs', o: 'bind', device: '/etc' },
  { type: 'none', o: 'bind', device: '/srv/link/../data' },
  { type: 'ext4', device: '/dev/sda1' },
])('refuses a volume with %j', async (onNode) => {
  await expect(find('volume', { onNode })).rejects.toThrow('system files')
})

test('refuses data that is missing or cannot be checked', async () => {
  await expect(find('bind', { stat: 'No such file|' })).rejects.toThrow('does not exist on node1')
  await expect(find('bind', { stat: '|' })).rejects.toThrow('could not check')
  await expect(find('volume', { inSpec: { ...share, o: 'bind' } })).rejects.toThrow('There is no volume')
})

test('mounts the checked path of a file', async () => {
  const source = await find('bind', { stat: '81a4 0:0 644|/opt/real' })
  expect(source).toMatchObject({ fileName: 'data', mount: { Source: '/opt/real', ReadOnly: true } })
})

test('mounts a share from a spec without creating the named volume', async () => {
  const { mount } = await find('volume', { inSpec: share })
  expect(mount).toMatchObject({
    VolumeOptions: { NoCopy: true, DriverConfig: { Options: { ...share, o: 'addr=127.0.0.1,ro' } } },
  })
  expect(mount).not.toHaveProperty('Source')
})

test('opens the log folder of a service, but not the logs of the system', async () => {
  const open = (device: string, realPath = device) =>
    find('volume', {
      onNode: { type: 'none', o: 'bind', device },
      stat: `${FOLDER}|${realPath}`,
      keys: 'No such file',
    })
  expect(await open('/var/log/myapp')).toMatchObject({ name: 'data' })
  for (const path of ['/var/log', '/var/log/journal/a', '/var/log/auth.log.1', '/etc'])
    await expect(open('/var/log/myapp', path)).rejects.toThrow('system files')
})

test('lists the other names under which the data can be locked', async () => {
  const stat = `${FOLDER}|/opt/real`
  const onNode = { type: 'none', o: 'bind', device: '/srv/data' }
  expect((await find('bind', { stat })).aliases).toEqual(['/opt/real'])
  expect((await find('volume', { stat, onNode })).aliases).toEqual(['/opt/real'])
  expect((await find('volume', { onNode: share })).aliases).toEqual(['127.0.0.1:/data'])
})
