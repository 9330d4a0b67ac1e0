import { expect, it } from 'vitest'
import { adapt, dataOf, sourceOf, stackOf } from '#testing/compose/swarmAdaptationFixture.ts'

/** Returns the adapted mounts of `web`, which uses `volumes_from` to inherit the mounts of `db`. */
const inheritedMounts = (from: string, mounts: readonly string[], own: readonly string[] = []): unknown => {
  const [db, web] = [mounts, own].map((each) => JSON.stringify(each))
  const text = `services:
  db: { image: db, volumes: ${db} }
  web: { image: web, volumes: ${web}, volumes_from: ["${from}"] }
`
  return dataOf(adapt(text)).services.web.volumes
}

it('copies mounts whose source is a variable with a default', () => {
  const mounts = ['${A:-/srv/a}:/a', '${B:-/srv/a}:/b', '/c']
  expect(inheritedMounts('db', mounts)).toEqual(mounts)
})

it('makes all copied mounts read-only with :ro', () => {
  const mounts = ['${A:-/srv/a}:/a', '/srv/b:/b:rw', '/srv/c:/c:z', '/srv/d:/d:ro']
  expect(inheritedMounts('db:ro', mounts)).toEqual([
    '${A:-/srv/a}:/a:ro',
    '/srv/b:/b:ro',
    '/srv/c:/c:z,ro',
    '/srv/d:/d:ro',
  ])
})

it('keeps the service’s own mount at the same target', () => {
  expect(inheritedMounts('db', ['/srv/a:/a/', '/srv/b:/b'], ['${A:-x}:/a'])).toEqual([
    '${A:-x}:/a',
    '/srv/b:/b',
  ])
})

it('uses the merged definitions of both services', () => {
  const base = `services:
  db: { image: db, volumes: ["/srv/a:/a", "/srv/b:/b"] }
  web: { image: web, volumes: ["/srv/own:/b"] }
`
  const override = `services:
  db: { volumes: ["/srv/other:/a", "/srv/c:/c"] }
  web: { volumes_from: [db] }
`
  const adapted = adapt(sourceOf({ 'a.yml': base, 'b.yml': override }, ['a.yml', 'b.yml']))
  const web = stackOf(adapted).services.find(({ name }) => name === 'web')
  const mounts = web?.volumes?.map(({ source, target }) => `${source ?? ''}:${target ?? ''}`)
  expect(mounts?.toSorted()).toEqual(['/srv/c:/c', '/srv/other:/a', '/srv/own:/b'])
})
