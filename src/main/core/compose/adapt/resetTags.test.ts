// Files whose later ones take something back, as Compose understands it.
import { describe, expect, it } from 'vitest'
import { parse } from 'yaml'
import { adapt, sourceOf, stackOf, textOf, titles } from '../../../../testing/compose/adaptedFixture.ts'

const merged = (base: string, over: string) =>
  sourceOf({ 'compose.yml': `services: { ${base} }\n`, 'over.yml': `services: { ${over} }\n` }, [
    'compose.yml',
    'over.yml',
  ])
const db = 'db: { image: db, ports: ["5432:5432"], environment: { A: 1, B: 2 } }'

describe('what a later file resets', () => {
  it('is gone from all files, and told', () => {
    const adapted = adapt(merged(db, 'db: { ports: !reset [], environment: { A: !reset null, C: 3 } }'))
    expect(titles(adapted)).toEqual(
      expect.arrayContaining([
        'db: ports goes, without what is in compose.yml',
        'db: environment.A goes, without what is in compose.yml',
      ]),
    )
    expect(stackOf(adapted).services).toMatchObject([{ environment: { B: '2', C: '3' } }])
    expect(stackOf(adapted).services[0]?.ports).toBeUndefined()
  })

  it('stays as it is where the change is off', () => {
    const choices = { 'services.db.ports.reset': { on: false } }
    const { source } = adapt(merged(db, 'db: { hostname: db, ports: !reset [] }'), choices)
    expect(source).toEqual(merged(db, 'db: { hostname: db, ports: !reset [] }'))
  })

  it.each(['!reset null', '!reset {}'])('may be a whole service: %s', (nothing) => {
    const base = `${db}, admin: &admin { image: admin }, other: { <<: *admin, command: [x] }`
    const adapted = adapt(merged(base, `admin: ${nothing}`))
    expect(stackOf(adapted).services).toMatchObject([{ name: 'db' }, { name: 'other', image: 'admin' }])
    expect(titles(adapted)).toContain('admin: It goes, as over.yml resets it')
  })

  it('may come from a service that another one extends', () => {
    const adapted = adapt(
      merged(db, 'db: { hostname: db }, more: { extends: base }, base: { image: x, ports: !reset [] }'),
    )
    expect(parse(textOf(adapted, 'over.yml')).services.more).toEqual({ image: 'x' })
  })
})

describe('what a later file overrides', () => {
  it('is only what that file says', () => {
    const adapted = adapt(merged(db, 'db: { ports: !override ["8443:443"] }'))
    expect(titles(adapted)).toContain('db: ports is only what over.yml says, without what is in compose.yml')
    expect(stackOf(adapted).services[0]?.ports).toMatchObject([{ published: 8443 }])
    expect(textOf(adapted, 'over.yml')).not.toContain('!override')
  })

  it('may be a whole service, or what it would take over from another one', () => {
    const whole = stackOf(adapt(merged(db, 'db: !override { image: other }'))).services[0]
    expect([whole?.image, whole?.ports, whole?.environment]).toEqual(['other', undefined, undefined])
    const { services } = stackOf(
      adapt(merged(db, 'web: { extends: { file: compose.yml, service: db }, ports: !override ["1:1"] }')),
    )
    expect(services.find(({ name }) => name === 'web')?.ports).toMatchObject([{ published: 1 }])
  })
})
