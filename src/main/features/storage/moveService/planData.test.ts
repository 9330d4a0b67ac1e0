import { expect, test } from 'vitest'
import { nodeOf } from '#testing/services/swarmFixtures.ts'
import { mergePaths, type PlannedPath } from './planData.ts'

function planned(path: string, realPath: string): PlannedPath {
  const info = { kind: 'folder', realPath, fileSystem: 'ext4' } as const
  return { path, use: 'write', volume: null, info: { source: info, target: info } }
}
const merge = (path: string, realPath: string) =>
  mergePaths([planned('/srv/app', '/mnt/app'), planned(path, realPath)], {
    source: nodeOf('node1'),
    target: nodeOf('node2'),
  })

test.each([
  ['/srv/app/media', '/mnt/media'],
  ['/srv/media', '/mnt/app/media'],
  ['/srv/alias', '/mnt/app'],
])('refuses to move a folder together with %s, which links to %s', (path, realPath) => {
  expect(() => merge(path, realPath)).toThrow('overlap through a symbolic link')
})

test.each([
  ['/srv/app/current', '/mnt/app/v2'],
  ['/srv/media', '/mnt/media'],
])('moves a folder together with %s, which links to %s', (path, realPath) => {
  expect(merge(path, realPath)).toHaveLength(2)
})
