// Imports in src/main go down only: from what answers requests, over the rooms and the live picture, to the links and the store.
// Where one points up, move what both need down, or let whoever opens the room hand it in.
import { readdirSync, readFileSync } from 'node:fs'
import { dirname, join, normalize, sep } from 'node:path'
import { expect, test } from 'vitest'
import { root } from './nodeVersion.mjs'

/** From top to bottom; the first that a path begins with counts. Files beside the folders are of the hosts, or used by all. */
const floors: ReadonlyArray<readonly string[]> = [
  ['app.ts', 'index.ts', 'headless.ts', 'desktop/'],
  ['server/'],
  ['features/'],
  ['core/'],
]
const floorOf = (file: string): number => {
  const found = floors.findIndex((floor) => floor.some((start) => file.startsWith(start)))
  return found === -1 ? floors.length : found
}

test('imports go down only', () => {
  const main = join(root, 'src/main')
  const files = readdirSync(main, { recursive: true, encoding: 'utf8' })
    .map((file) => file.split(sep).join('/'))
    .filter((file) =>
      /(?<!\.(?:test|lab|vm)|[Ff]ixture|StandIn|[Ll]ab(?:App|Stack|Program|Setup)?|watchedApp)\.ts$/.test(
        file,
      ),
    )
  const upward = files.flatMap((file) =>
    [...readFileSync(join(main, file), 'utf8').matchAll(/ from '(\.[^']+)'/g)]
      .map(([, path = '']) =>
        normalize(join(dirname(file), path))
          .split(sep)
          .join('/'),
      )
      .filter((to) => !to.startsWith('..') && floorOf(to) < floorOf(file))
      .map((to) => `${file} > ${to}`),
  )
  expect(upward.sort()).toEqual([])
})
