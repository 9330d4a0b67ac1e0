import { parse } from 'yaml'
import { describe, expect, it } from 'vitest'
import { withMount, withVolume } from './insertVolume.ts'

const entry = ['driver: local', 'driver_opts:', '  type: nfs']
const expected = { driver: 'local', driver_opts: { type: 'nfs' } }
const file = `# the shop
services:
  web:
    image: nginx   # pinned later
    volumes:
      - old:/old
  db:
    image: postgres

volumes:
  old: {}

networks:
  front:
`

describe('withVolume', () => {
  it('adds the declaration and leaves other lines unchanged', () => {
    const text = withVolume(file, 'data', entry)!
    expect(parse(text)).toMatchObject({ volumes: { old: {}, data: expected }, networks: { front: null } })
    for (const line of file.split('\n')) expect(text.split('\n')).toContain(line)
  })
  it('replaces a volume with the same name', () => {
    const twice = withVolume(withVolume(file, 'old', entry)!, 'old', ['external: true'])!
    expect(parse(twice)).toMatchObject({ volumes: { old: { external: true } } })
    expect(parse(twice)['volumes']).not.toHaveProperty('old.driver')
  })
  it('handles a missing or empty volumes section', () => {
    for (const text of [
      '',
      'services: {}',
      'volumes:\n',
      'volumes: {}\nservices: {}\n',
      'volumes: # none yet\n',
    ])
      expect(parse(withVolume(text, 'data', entry)!)['volumes']).toEqual({ data: expected })
  })
  it.each([
    'volumes: { a: {} } # note',
    'volumes: {\n  a: {}, # note\n}',
    'volumes:\n  { a: {}, data } # note',
    'volumes: { data: { external: true }, a: {} } # note',
  ])('edits the flow mapping in %j', (before) => {
    const text = withVolume(`${before}\nservices: {}\n`, 'data', [
      ...entry,
      '  o: addr=nas,password=${PASSWORD}',
    ])!
    const data = { driver: 'local', driver_opts: { type: 'nfs', o: 'addr=nas,password=${PASSWORD}' } }
    expect(parse(text)).toEqual({ volumes: { a: {}, data }, services: {} })
    expect(text).toContain('# note')
  })
  it.each([
    ['volumes: { a: }\n', 'volumes: { a: , data: { name: b } }\n'],
    ['volumes: {} # none\nname: a\n', 'volumes: # none\n  data:\n    name: b\nname: a\n'],
    [
      'volumes:\n  a:\n    # name: c\n# End\n',
      'volumes:\n  a:\n    # name: c\n  data:\n    name: b\n# End\n',
    ],
    ['\uFEFFa:\n    b: c\n# End\n', '\uFEFFa:\n    b: c\n# End\n\nvolumes:\n    data:\n        name: b\n'],
  ])('keeps the comments and indentation of %j', (before, after) => {
    expect(withVolume(before, 'data', ['name: b'])).toBe(after)
  })
  it('preserves Windows line endings', () => {
    expect(withVolume(file.replaceAll('\n', '\r\n'), 'data', entry)).not.toMatch(/[^\r]\n/)
  })
})

describe('withMount', () => {
  const mountsOf = (text: string | null, service: string): unknown => parse(text!).services[service].volumes
  it('appends to the service’s mounts in any list style', () => {
    expect(mountsOf(withMount(file, 'web', 'data', '/data'), 'web')).toEqual(['old:/old', 'data:/data'])
    expect(mountsOf(withMount(file, 'db', 'data', '/data'), 'db')).toEqual(['data:/data'])
    const flow = 'services:\n  web:\n    volumes: [a:/a]\n'
    expect(mountsOf(withMount(flow, 'web', 'data', '/data'), 'web')).toEqual(['a:/a', 'data:/data'])
    const left = 'services:\n  web:\n    volumes:\n    - a:/a\n    image: x\n'
    expect(mountsOf(withMount(left, 'web', 'data', '/data'), 'web')).toEqual(['a:/a', 'data:/data'])
  })
  it('escapes a dollar sign in the path', () => {
    expect(mountsOf(withMount(file, 'db', 'data', '/$HOME'), 'db')).toEqual(['data:/$$HOME'])
  })
  it('changes nothing if the service is not found', () => {
    expect(withMount(file, 'mail', 'data', '/data')).toBeNull()
  })
})
