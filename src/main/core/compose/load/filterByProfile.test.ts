import { describe, expect, it } from 'vitest'
import { loadStack } from '../loadStack.ts'

/** Returns the image of each loaded service, and any errors. */
function read(profiles: readonly string[], ...texts: readonly string[]) {
  const { file, problems } = loadStack({
    files: texts.map((text, index) => ({ path: `${index}.yml`, text, encoding: 'utf8' })),
    compose: texts.map((_, index) => `${index}.yml`),
    env: { STAGE: 'debug' },
    profiles: [...profiles],
    choosesProfiles: true,
  })
  return {
    services: Object.fromEntries(file?.services.map(({ name, image }) => [name, image]) ?? []),
    errors: problems.flatMap(({ severity, message, hint }) => (severity === 'error' ? [message, hint] : [])),
  }
}
const block = `services:
  web:
    image: web:1
    command: |
      serve
  mail:
    image: mail:1
    profiles: [debug, local] # never for real

  # Only to look at the database
  admin:
    profiles:
      - local
    image: admin:1
  db:
    image: db:1
`

describe('filtering services by profile', () => {
  it.each([
    [[], ['db', 'web']],
    [['debug'], ['db', 'mail', 'web']],
    [['local'], ['admin', 'db', 'mail', 'web']],
    [['*'], ['admin', 'db', 'mail', 'web']],
    [['other'], ['db', 'web']],
  ])('selects the same services as docker compose for %j: %j', (profiles, names) => {
    const { services, errors } = read(profiles, block)
    expect(errors).toEqual([])
    expect(Object.keys(services).toSorted()).toEqual(names)
  })

  it('treats an empty or null list as no profile', () => {
    const text = 'services:\n  a:\n    profiles:\n    image: a:1\n  b:\n    image: b:1\n    profiles: []\n'
    expect(read([], text)).toEqual({ services: { a: 'a:1', b: 'b:1' }, errors: [] })
  })

  it('reads profiles from anchors, variables and other merged files', () => {
    const anchor =
      'x-tool: &tool\n  profiles: [debug]\nservices:\n  a: {<<: *tool, image: a:1}\n  b: {image: b:1}\n'
    expect(read([], anchor)).toEqual({ services: { b: 'b:1' }, errors: [] })
    expect(read(['debug'], anchor)).toEqual({
      services: { a: 'a:1', b: 'b:1' },
      errors: [],
    })
    const variable = 'services:\n  a: {image: a:1, profiles: ["${STAGE}"]}\n  b: {image: b:1}\n'
    expect(read(['debug'], variable).services).toEqual({ a: 'a:1', b: 'b:1' })
    const merged = read([], block, 'services:\n  admin: {image: admin:2}\n')
    expect(merged).toEqual({ services: { web: 'web:1', db: 'db:1' }, errors: [] })
  })

  it('keeps values that are aliased from an excluded service', () => {
    const text = `services:
  base: &base
    image: app:1
    profiles: [never]
    environment: &env { MODE: calm }
  web:
    <<: *base
    profiles: []
  job: { image: job:1, environment: *env }
`
    expect(read([], text)).toEqual({ services: { web: 'app:1', job: 'job:1' }, errors: [] })
  })

  it('rejects a selection that would empty the stack', () => {
    const text = 'services:\n  a: {image: a:1, profiles: [one]}\n  b: {image: b:1, profiles: [two]}\n'
    expect(read(['On'], text).errors).toEqual([
      'No service matches the selected profiles.',
      'Select a profile from the file: one, two.',
    ])
  })
})
