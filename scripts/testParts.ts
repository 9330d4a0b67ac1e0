// Which lab tests and browser specs belong together, so that `npm run test:all -- storage` can run one part by its name.
import { readFileSync, readdirSync } from 'node:fs'
import { join, relative, sep } from 'node:path'
import { root } from './nodeVersion.mjs'

export interface TestPart {
  readonly name: string
  /** Tests of main on real machines, and unit tests too slow for each run; vitest runs both. */
  readonly lab: readonly string[]
  readonly specs: readonly string[]
}

/** The part of lab tests whose folder in src/main has another name. The first that fits counts. */
const elsewhere: ReadonlyArray<readonly [start: string, part: string]> = [
  ['setup/badDays', 'badDays'],
  ['setup/everyStep', 'badDays'],
  ['apps/traefik', 'traefik'],
  ['cluster/raftState/', 'badDays'],
  ['cluster/recovery/', 'badDays'],
  ['nodeLinks/', 'nodes'],
  ['docker/', 'connections'],
  ['hosts/', 'connections'],
  ['state/', 'services'],
  ['operations/swarmActions', 'cluster'],
  ['operations/cutOffMigration', 'storage'],
  ['operations/operations', 'services'],
  ['operations/', 'nodes'],
  ['images/', 'stacks'],
  ['tasks/', 'services'],
  ['compose/', 'stacks'],
]

/** All parts by name. Specs belong to the part that their folder in e2e/specs names, or their file where they lie in none. */
export function testParts(): readonly TestPart[] {
  const lab = Map.groupBy(labFiles(), (file) => {
    const place = file.replace(/^src\/main\/(core\/|features\/)?/, '')
    return elsewhere.find(([start]) => place.startsWith(start))?.[1] ?? firstIn(place)
  })
  const specs = Map.groupBy(filesIn('e2e/specs', /\.spec\.ts$/), (file) =>
    firstIn(file.slice('e2e/specs/'.length)),
  )
  return [...new Set([...lab.keys(), ...specs.keys()])]
    .sort()
    .map((name) => ({ name, lab: lab.get(name) ?? [], specs: specs.get(name) ?? [] }))
}

/** Lab tests that hold a test with this tag: loading the others takes longer than running it. */
export const labFilesTagged = (tag: string): string[] =>
  labFiles().filter((file) => hasTag(readFileSync(join(root, file), 'utf8'), tag))

/** Whether the source has `tags: 'tag'`, or a `tags: [...]` list that contains the tag. */
export const hasTag = (source: string, tag: string): boolean =>
  new RegExp(String.raw`\btags:\s*(\[[^\]]*)?['"]${tag}['"]`).test(source)

const labFiles = (): string[] => filesIn('src/main', /\.(lab|slow\.test)\.ts$/)

const filesIn = (folder: string, name: RegExp): string[] =>
  readdirSync(join(root, folder), { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && name.test(entry.name))
    .map((entry) => relative(root, join(entry.parentPath, entry.name)).split(sep).join('/'))
    .sort()

const firstIn = (place: string): string => place.split('/')[0]?.replace(/\..*/, '') ?? place
