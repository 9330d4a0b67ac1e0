import { describe, expect, it } from 'vitest'
import { parse } from 'yaml'
import {
  adapt,
  sourceOf,
  stackOf,
  textOf,
  titles,
} from '../../../../testing/compose/swarmAdaptationFixture.ts'

const merged = (base: string, over: string) =>
  sourceOf({ 'compose.yml': `services: { ${base} }\n`, 'over.yml': `services: { ${over} }\n` }, [
    'compose.yml',
    'over.yml',
  ])
const db = 'db: { image: db, ports: ["5432:5432"], environment: { A: 1, B: 2 } }'

describe('!reset in a later file', () => {
  it('removes the value from all files and reports it', () => {
    const adapted = adapt(merged(db, 'db: { ports: !reset [], environment: { A: !reset null, C: 3 } }'))
    expect(titles(adapted)).toEqual(
      expect.arrayContaining([
        'db: ports is removed, overriding compose.yml',
        'db: environment.A is removed, overriding compose.yml',
      ]),
    )
    expect(stackOf(adapted).services).toMatchObject([{ environment: { B: '2', C: '3' } }])
    expect(stackOf(adapted).services[0]?.ports).toBeUndefined()
  })

  it('changes nothing if the adaptation is disabled', () => {
    const choices = { 'services.db.ports.reset': { on: false }, 'services.db.ports.5432:5432': { on: false } }
    const { source } = adapt(merged(db, 'db: { hostname: db, ports: !reset [] }'), choices)
    expect(source).toEqual(merged(db, 'db: { hostname: db, ports: !reset [] }'))
  })

  it.each(['!reset null', '!reset {}'])('can remove a whole service: %s', (nothing) => {
    const base = `${db}, admin: &admin { image: admin }, other: { <<: *admin, command: [x] }`
    const adapted = adapt(merged(base, `admin: ${nothing}`))
    expect(stackOf(adapted).services).toMatchObject([{ name: 'db' }, { name: 'other', image: 'admin' }])
    expect(titles(adapted)).toContain('admin: The service is removed because over.yml marks it with !reset')
  })

  it('is resolved in a base service before it is extended', () => {
    const adapted = adapt(
      merged(db, 'db: { hostname: db }, more: { extends: base }, base: { image: x, ports: !reset [] }'),
    )
    expect(parse(textOf(adapted, 'over.yml')).services.more).toEqual({ image: 'x' })
  })
})

describe('!override in a later file', () => {
  it('replaces the value from earlier files', () => {
    const adapted = adapt(merged(db, 'db: { ports: !override ["8443:443"] }'))
    expect(titles(adapted)).toContain('db: ports is taken only from over.yml, overriding compose.yml')
    expect(stackOf(adapted).services[0]?.ports).toMatchObject([{ published: 8443 }])
    expect(textOf(adapted, 'over.yml')).not.toContain('!override')
  })

  it('can replace a whole service or an inherited value', () => {
    const whole = stackOf(adapt(merged(db, 'db: !override { image: other }'))).services[0]
    expect([whole?.image, whole?.ports, whole?.environment]).toEqual(['other', undefined, undefined])
    const { services } = stackOf(
      adapt(merged(db, 'web: { extends: { file: compose.yml, service: db }, ports: !override ["1:1"] }')),
    )
    expect(services.find(({ name }) => name === 'web')?.ports).toMatchObject([{ published: 1 }])
  })
})
