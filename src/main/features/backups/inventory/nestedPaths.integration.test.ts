// Backs up random layouts of folders, links and mounts, restores them on an empty node, and reads each mount's data.
// A model of the node's file system takes the place of Docker and `tar`.
import { expect, test } from 'vitest'
import { seededRandom } from '../../../../demo/random.ts'
import { isInBackup } from '#shared/storage/pathCoverage.ts'
import { inventory, service } from '#testing/backups/servicesAndVolumesFixture.ts'
import { fakeHost } from '#testing/docker/fakeHost.ts'
import { taskOf } from '#testing/services/swarmFixtures.ts'
import { planBackup } from '../create/backupPlan.ts'
import { describeHostPath } from '../create/describeHostPath.ts'

const SEEDS = 400
const FOLDERS = ['/app', '/app/a', '/app/a/b', '/app/a/b/c', '/app/d', '/disk', '/disk/e']
const LINKS = ['/alias', '/app/link', '/app/a/link']

/** A folder's `data` is the real path that it had before the backup. */
type Entry = { readonly data?: string; readonly link?: string }
type Disk = ReadonlyMap<string, Entry>

const isBelow = (path: string, folder: string): boolean => `${path}/`.startsWith(`${folder}/`)
const follow = (disk: Disk, path: string): string =>
  path
    .split('/')
    .slice(1)
    .reduce((real, name) => {
      const link = disk.get(`${real}/${name}`)?.link
      return link === undefined ? `${real}/${name}` : follow(disk, link)
    }, '')
/** Follows links in the folder's own path, but none inside it. */
function listEntries(disk: Disk, folder: string) {
  const real = follow(disk, folder)
  return [...disk].flatMap(([path, entry]) =>
    isBelow(path, real) ? { name: path.slice(real.length), entry } : [],
  )
}

function createLayout(seed: number) {
  const random = seededRandom(seed)
  const pick = (from: readonly string[]): string => random.pick(from) ?? ''
  const disk: Disk = new Map<string, Entry>([
    ...FOLDERS.map((path) => [path, { data: path }] as const),
    ...LINKS.map((path) => [path, { link: pick(FOLDERS.filter((each) => !isBelow(path, each))) }] as const),
  ])
  const linked = LINKS.flatMap((link) => listEntries(disk, link).map(({ name }) => link + name))
  const pickPath = (): string => pick(random.next() < 0.6 ? ['/app', ...FOLDERS] : linked)
  const services = ['one', 'two', 'three', 'four'].map((name) => {
    const kind = pick(['plain', 'plain', 'plain', 'excluded', 'disposable', 'database'])
    const mounts = [0, 1].map((index) => {
      const isDumped = kind === 'database' && index === 0
      return {
        owner: name,
        path: pickPath(),
        target: isDumped ? '/var/lib/postgresql/data' : `/${index}`,
        readOnly: !isDumped && random.next() < 0.2,
        isDumped,
        isLabeled: kind === 'excluded' || (kind === 'disposable' && index === 0),
      }
    })
    return { name, kind, mounts, stack: pick(['shop', 'shop', 'shop', 'blog']) }
  })
  return { disk, services, exclude: random.next() < 0.3 ? [pickPath()] : [], hasShell: random.next() < 0.85 }
}

async function backUp({ disk, services, exclude, hasShell }: ReturnType<typeof createLayout>) {
  const specs = services.map(({ name, stack, kind, mounts }) =>
    service(
      name,
      mounts.map(({ path, target, readOnly }) => `${path}:${target}${readOnly ? ':ro' : ''}`),
      {
        stack,
        image: kind === 'database' ? 'postgres:15' : 'web:1',
        labels: {
          'com.docker.stack.namespace': stack,
          ...(kind === 'excluded' && { 'swarmdeck.backup': 'false' }),
          ...(kind === 'disposable' && { 'swarmdeck.data.disposable': '/0' }),
        },
      },
    ),
  )
  const found = inventory(specs, [], {
    tasks: services.map(({ name }) => taskOf(`${name}.1`, 'node1')),
    onNode: (_, path) => (hasShell ? { realPath: follow(disk, path) } : { kind: 'unknown' }),
  })
  const { items, excluded } = planBackup(found, { sources: [], meanwhile: 'run', exclude })
  const run = (script: string) => ({
    stdout: [...script.matchAll(/ sh (\d+) '?([\w/]+)'? &/g)]
      .map(([, index, path = '']) => `path ${index} 41ed 0:0 755|${follow(disk, path)}`)
      .join('\n'),
  })
  const host = fakeHost(hasShell ? { run } : {})
  const backups = items
    .filter((item) => item.kind === 'volume')
    .map(async ({ data: { name: path }, omitted = [] }) => {
      const { hidden, hostPath } = await describeHostPath(
        host,
        { path, hostname: 'node1' },
        omitted,
        new AbortController().signal,
      )
      const entries = listEntries(disk, path).filter(
        ({ name }) => !hidden.some((each) => isBelow(name, `/${each}`)),
      )
      return { path, entries, omitted, hidden, hostPath }
    })
  return { backups: await Promise.all(backups), excluded }
}

/** Restores outer folders first and leaves hidden folders in place, as a rebuild does. */
const restore = (backups: Awaited<ReturnType<typeof backUp>>['backups']): Disk =>
  backups
    .toSorted((a, b) => a.path.length - b.path.length)
    .reduce((disk: Disk, { path, entries, hidden }) => {
      const real = follow(disk, path)
      return new Map([
        ...[...disk].filter(
          ([each]) => !isBelow(each, real) || hidden.some((name) => isBelow(each, `${real}/${name}`)),
        ),
        ...entries.map(({ name, entry }) => [real + name, entry] as const),
      ])
    }, new Map())

test('every data mount is saved, or is named as left out', async () => {
  for (let seed = 1; seed <= SEEDS; seed++) {
    const layout = createLayout(seed)
    const { disk, exclude } = layout
    const { backups, excluded } = await backUp(layout)
    const named = [...excluded, ...backups.flatMap(({ omitted }) => omitted)]
    const mounts = layout.services.flatMap((each) => each.mounts)
    for (const { owner, path, target, readOnly, isLabeled } of mounts) {
      if (mounts.some((other) => other.isDumped && other.path === path)) {
        const isOwnDump = mounts.some(
          (other) => other.isDumped && other.path === path && other.owner === owner,
        )
        const isAccountedFor =
          isOwnDump || readOnly || isLabeled || excluded.includes(`${owner} at ${target}`)
        expect(isAccountedFor, `seed ${seed}: the files of ${owner} in ${path} are lost`).toBe(true)
        continue
      }
      const falseClaims = backups.filter(
        ({ path: name, hostPath, entries }) =>
          layout.hasShell &&
          isInBackup(path, { name, hostPath }) &&
          !entries.some(({ entry }) => entry.data === follow(disk, path)),
      )
      expect(falseClaims, `seed ${seed}: a manifest claims ${path}`).toEqual([])
      // Use only the backups at or above the mount, so that no other backup can hide a gap.
      const restored = restore(backups.filter((backup) => isBelow(path, backup.path)))
      // Another service's label counts only for data that it writes and that this mount only reads.
      const skippable = mounts.filter(
        (other) =>
          other.isDumped ||
          (other.isLabeled &&
            (other.owner === owner ||
              (readOnly && mounts.some((each) => each.path === other.path && !each.readOnly)))),
      )
      for (const { name, entry } of listEntries(disk, path)) {
        const [folder, { data }] = [path + name, entry]
        if (data === undefined || restored.get(follow(restored, folder))?.data === data) continue
        const isWanted =
          !isLabeled &&
          !exclude.some((each) => isBelow(folder, each)) &&
          !skippable.some((other) => {
            const real = follow(disk, other.path)
            return isBelow(data, real) && !isBelow(follow(disk, path), real)
          })
        const isNamed = named.some((each) => isBelow(folder, each))
        expect({ isWanted, isNamed }, `seed ${seed}: ${folder} in ${path} is lost`).toEqual({
          isWanted: false,
          isNamed: true,
        })
      }
    }
  }
})
