import { describe, expect, it } from 'vitest'
import { parse } from 'yaml'
import {
  adapt,
  withSupportFiles,
  corpus,
  dataOf,
  textOf,
  titles,
} from '#testing/compose/swarmAdaptationFixture.ts'

it('reports each change at the position of its key', () => {
  const text = 'name: shop\nservices:\n  web:\n    image: web:1\n    container_name: web\n'
  const { adaptations } = adapt(text)
  expect(adaptations.map(({ key, place }) => [key, place?.line, place?.column])).toEqual(
    expect.arrayContaining([['container_name', 5, 5]]),
  )
})

describe('a file that relies on the Docker CLI’s lenient YAML parser', () => {
  it('is adapted despite a dash in a flow list and a comment directly after a quote', () => {
    const adapted = adapt(
      `services:\n  web:\n    image: "app:1"#old\n    command: [tar, -]\n    restart: always\n`,
    )
    expect(titles(adapted)).not.toEqual([])
    const text = textOf(adapted)
    expect(parse(text)).toMatchObject({
      services: {
        web: { image: 'app:1', command: ['tar', '-'], deploy: { restart_policy: expect.anything() } },
      },
    })
  })

  it('is left unchanged if it is nested too deeply', () => {
    const text = `services: ${'['.repeat(100_000)}`
    expect(textOf(adapt(text))).toBe(text)
  })
})

describe('preserving the original text', () => {
  it('keeps the header comment, and the aliases of a service that does not change', () => {
    const rest = 'x-a: &a {k: v}\nservices:\n  web: {image: nginx, labels: *a, ports: ["80:80"]}\n'
    expect(textOf(adapt(`# Shop\nversion: "3.7"\n\n${rest}`)).split('\nx-swarmdeck')[0]).toBe(
      `# Shop\n${rest}`,
    )
  })

  it('keeps comments, order, quotes and leading zeros', () => {
    const adapted = textOf(adapt(corpus('anchors')))
    expect(adapted).toContain('x-base: &base\n  restart: unless-stopped')
    expect(adapted).toContain("command: ['a'] # the first")
    const withLeadingZeros = textOf(
      adapt(
        'services:\n  a:\n    image: x\n    restart: always\n    user: "010"\n    stop_grace_period: 1m\n    configs: [{source: c, target: /c, mode: 0440}]\nconfigs:\n  c: {external: true}\n',
      ),
    )
    expect(withLeadingZeros).toContain('user: "010"')
    expect(withLeadingZeros).toContain('mode: 0440')
  })

  it('writes empty values in flow mappings as null so that the CLI accepts them', () => {
    const text = 'services:\n  a: { image: x, restart: always, networks: { front: , back: } }\n'
    expect(textOf(adapt(text))).toContain('networks: {front: null, back: null}')
  })

  it('quotes a value with a question mark when it moves into a flow mapping', () => {
    const base = 'services:\n  base:\n    image: x\n    command: curl http://x/?a\n'
    const text = textOf(adapt(`${base.replace('base:', 'base: &base')}  web: {<<: *base, restart: always}\n`))
    expect(text).toContain('  web: {image: x, command: "curl http://x/?a",')
    expect(text).toContain('    command: curl http://x/?a\n')
  })

  it('keeps CRLF, a byte order mark and unindented lists', () => {
    const adapted = textOf(
      adapt(
        '\uFEFFservices:\r\n  a:\r\n    image: x\r\n    restart: always\r\n    dns:\r\n    - 1.1.1.1\r\n',
      ),
    )
    expect(adapted).toMatch(/^\uFEFFservices:\r\n/)
    expect(adapted).toContain('dns:\r\n    - 1.1.1.1\r\n')
    expect(
      titles(adapt('services:\r  a:\r    image: x\r    dns: 1.1.1.1\r    restart: always\r')),
    ).not.toEqual([])
  })

  it('leaves invalid YAML and alias bombs unchanged', () => {
    for (const text of ['a: [', '\t', '- a', '']) expect(textOf(adapt(text))).toBe(text)
    const bomb = `a: &a [x,x,x,x,x,x,x,x,x,x]\n${'bcdefgh'
      .split('')
      .map(
        (key, index) =>
          `${key}: &${key} [${Array.from({ length: 10 }, () => `*${'abcdefg'[index] ?? 'a'}`).join(',')}]`,
      )
      .join('\n')}\nservices:\n  w:\n    image: x\n    restart: always\n    labels: *h\n`
    const result = adapt(bomb)
    expect(result.problems).toMatchObject([{ code: 'adapt.tooMuch' }])
    expect(textOf(result)).toBe(bomb)
  })
})

describe('disabling an adaptation', () => {
  it('leaves the key unchanged but still lists the adaptation', () => {
    const adapted = adapt(corpus('namedVolumes'), { 'services.db.restart': { on: false } })
    expect(dataOf(adapted).services.db.restart).toBe('always')
    expect(adapted.adaptations.find(({ id }) => id === 'services.db.restart')).toMatchObject({
      on: false,
      switchable: true,
    })
  })

  it('has no effect if Docker would reject the file without the adaptation', () => {
    const adapted = adapt(corpus('limits'), { 'services.solver.mem_limit': { on: false } })
    expect(dataOf(adapted).services.solver).not.toHaveProperty('mem_limit')
  })
})

describe('profiles', () => {
  it('removes the services of disabled profiles', () => {
    expect(Object.keys(dataOf(adapt(corpus('profiles'))).services)).toEqual(['web', 'db', 'one-shot', 'late'])
    const source = { ...withSupportFiles(corpus('profiles')), profiles: ['tools'] }
    expect(Object.keys(dataOf(adapt(source)).services)).toEqual(['web', 'db', 'tools', 'one-shot', 'late'])
    const chosen = adapt(corpus('profiles'), { 'profiles.debug': { way: 'in' } })
    expect(Object.keys(dataOf(chosen).services)).toEqual(['web', 'db', 'debug', 'tools', 'one-shot', 'late'])
  })
})

it('moves the services of a version 1 file under the services key', () => {
  const { services } = dataOf(adapt(corpus('first')))
  expect(services.web).toMatchObject({
    logging: { driver: 'syslog', options: { 'syslog-address': 'tcp://logs:514' } },
  })
})

it('does not parse a file that the loader refuses as too large', () => {
  const text = 'services: { web: { image: web, restart: always } }\n#'.padEnd(1_000_001, 'x')
  expect(adapt(text).adaptations).toEqual([])
})
