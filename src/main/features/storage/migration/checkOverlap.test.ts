import { expect, it, onTestFinished } from 'vitest'
import type { MountedShare } from '#shared/model/data/networkShare.ts'
import { fakeHost } from '#testing/docker/fakeHost.ts'
import { errorResponse, fakeEngine, type FakeResponse } from '#testing/engine/fakeEngine.ts'
import { sampleService, sampleState } from '#testing/state/samples.ts'
import { stub } from '#testing/stub.ts'
import { FILE_HELPER_LABEL } from '#core/containers/fileHelpers.ts'
import { testLabel } from '../shareTest/testJob.ts'
import { checkOverlap } from './checkOverlap.ts'

const { signal } = new AbortController()
const target = (path: string) => ({
  name: 'new',
  driver: 'local',
  labels: {},
  options: { type: 'nfs', device: `:${path}`, o: 'addr=NAS' },
})
const labeled = (label: string) => ({ body: { Name: 'volume', Labels: { [label]: '' } } })

function check(path: string, written: string[], source = 'notes') {
  const data = { written, localVolumes: [], hostPaths: [], shareLocations: { wiki: 'nas:/srv/wiki' } }
  const state = sampleState({ services: [sampleService({ data })] })
  return checkOverlap(source, target(path), state, stub({}), signal)
}

/** @param volumes the node's response for each volume that had the folder mounted at the last poll */
async function checkMounted(volumes: Record<string, FakeResponse>) {
  const fake = await fakeEngine(({ path }) => volumes[path.replace('/volumes/', '')])
  onTestFinished(() => fake.close())
  const share = { nodeId: 'n1', address: 'nas:/srv/notes', volumes: Object.keys(volumes), readOnly: false }
  const state = { services: new Map(), shares: [stub<MountedShare>(share)] }
  const tools = { nodeHost: async () => fakeHost({ engine: fake.engine }) }
  return checkOverlap('notes', target('/srv/notes'), state, tools, signal)
}

it.each([
  ['/srv//wiki/', 'is'],
  ['/', 'contains'],
])('refuses %s, which %s the folder of another volume', async (path, relation) => {
  await expect(check(path, ['wiki'])).rejects.toThrow(`${relation} the folder of wiki`)
})

it('only warns about a writable parent folder', async () => {
  expect(await check('/srv/wiki/notes', ['wiki'])).toEqual([
    expect.stringContaining('inside the folder of wiki'),
  ])
})

it('accepts a similar name, a parent that is only read, and the migrated volume', async () => {
  await expect(check('/srv/wiki2', ['wiki'])).resolves.toEqual([])
  await expect(check('/srv/wiki/notes', [])).resolves.toEqual([])
  await expect(check('/srv/wiki', ['wiki'], 'wiki')).resolves.toEqual([])
})

it.each([
  ['a share test', labeled(testLabel)],
  ['the file browser', labeled(FILE_HELPER_LABEL)],
  ['a volume that was just removed', errorResponse(404, 'no such volume')],
])('ignores the mount of %s', async (_, volume) => {
  await expect(checkMounted({ volume })).resolves.toEqual([])
})

it.each([
  ['a Compose project', labeled('com.docker.compose.project')],
  ['a volume that cannot be inspected', errorResponse(500, 'failed')],
])('refuses the folder of %s', async (_, media) => {
  await expect(checkMounted({ test: labeled(testLabel), media })).rejects.toThrow('the folder of media')
})
