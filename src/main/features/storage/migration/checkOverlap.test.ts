import { expect, it } from 'vitest'
import { sampleService, sampleState } from '../../../../testing/state/samples.ts'
import { assertOwnFolder } from './checkOverlap.ts'

const check =
  (path: string, written: string[], source = 'notes') =>
  () => {
    const data = { written, localVolumes: [], hostPaths: [], shareLocations: { wiki: 'nas:/srv/wiki' } }
    const options = { type: 'nfs', device: `:${path}`, o: 'addr=NAS' }
    const state = sampleState({ services: [sampleService({ data })] })
    assertOwnFolder(source, { name: 'new', driver: 'local', labels: {}, options }, state)
  }

it.each([
  ['/srv//wiki/', 'is'],
  ['/srv/wiki/notes', 'is inside'],
  ['/', 'contains'],
])('refuses %s, which %s the folder of another volume', (path, relation) => {
  expect(check(path, ['wiki'])).toThrow(`${relation} the folder of wiki`)
})

it('accepts a similar name, a parent that is only read, and the migrated volume', () => {
  expect(check('/srv/wiki2', ['wiki'])).not.toThrow()
  expect(check('/srv/wiki/notes', [])).not.toThrow()
  expect(check('/srv/wiki', ['wiki'], 'wiki')).not.toThrow()
})
