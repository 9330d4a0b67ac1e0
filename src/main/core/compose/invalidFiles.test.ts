// Malformed files must fail quickly with a position and a clear message, and never crash the loader.
import { readdirSync, readFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import type { StackSource } from '#shared/model/swarm/stack.ts'
import { type LoadResult, loadStack } from './loadStack.ts'
import { expectedErrors } from '#testing/compose/corpus/bad/expected.ts'
import { corpusPath } from '#testing/compose/corpus/goldens.ts'

const sourceOf = (text: string, overrides: Partial<StackSource> = {}): StackSource => ({
  files: [{ path: 'stack.yml', text, encoding: 'utf8' }],
  compose: ['stack.yml'],
  env: {},
  profiles: [],
  ...overrides,
})

const bytes = (content: Buffer): StackSource =>
  sourceOf('', { files: [{ path: 'stack.yml', text: content.toString('base64'), encoding: 'base64' }] })

const errorsOf = ({ problems }: LoadResult) =>
  problems
    .filter((each) => each.severity === 'error')
    .map(({ place, code, message }) => [`${place?.line}:${place?.column}`, code, message])

const names = readdirSync(corpusPath('bad'))
  .filter((name) => name.endsWith('.yml'))
  .map((name) => name.slice(0, -'.yml'.length))

describe('a malformed stack file', () => {
  it('has at least 60 examples, each with expected errors', () => {
    expect(names.length).toBeGreaterThanOrEqual(60)
    expect(Object.keys(expectedErrors).toSorted()).toEqual(names.toSorted())
  })

  it.each(names)('%s reports the expected errors and positions', (name) => {
    const expected = expectedErrors[name]
    expect(expected?.length).toBeGreaterThan(0)
    const loaded = loadStack(sourceOf(readFileSync(corpusPath('bad', `${name}.yml`), 'utf8')))
    expect(errorsOf(loaded)).toEqual(expected)
    expect(loaded.check.problems).toEqual(loaded.problems)
  })

  it('gets a hint, with two known exceptions', () => {
    const withoutHint = names.filter((name) =>
      loadStack(sourceOf(readFileSync(corpusPath('bad', `${name}.yml`), 'utf8'))).problems.some(
        (each) => each.severity === 'error' && each.hint === '',
      ),
    )
    expect(withoutHint).toEqual(['replicasNegative', 'tmpfsSize'])
  })
})

const good = 'version: "3.8"\nservices:\n  web:\n    image: app:1\n'

it('reports all mistakes at once, and each only once', () => {
  const loaded = loadStack(
    sourceOf(`services:
  web:
    imgae: app:1
    ports: ['8080:80:80']
    networks: [back]
  db:
    volumes: ['data:/data']
    deploy:
      replicas: two
      resources: { limits: { memory: lots } }
      restart_policy: { condition: sometimes }
`),
  )
  expect(loaded.file).toBeNull()
  expect(loaded.problems.map(({ path }) => path).toSorted()).toEqual([
    'services.db',
    'services.db.deploy.replicas',
    'services.db.deploy.resources.limits.memory',
    'services.db.deploy.restart_policy.condition',
    'services.db.volumes[0]',
    'services.web.imgae',
    'services.web.networks[0]',
    'services.web.ports[0]',
  ])
})

it.each([
  ['low', Buffer.from(`\uFEFF${good}`, 'utf16le')],
  ['high', Buffer.from(`\uFEFF${good}`, 'utf16le').swap16()],
])('reads UTF-16 with the %s byte first, as saved by PowerShell', (_, content) => {
  const { file, problems } = loadStack(bytes(content))
  expect(problems).toEqual([])
  expect(file?.services[0]?.image).toBe('app:1')
})

describe('file encoding', () => {
  it.each([
    ['Latin-1', Buffer.from(`${good}    user: "caf\u00E9"\n`, 'latin1'), 'stack.yml is not UTF-8 text.'],
    [
      'an image',
      Buffer.from([0x89, 0x50, 0x4e, 0x47, 0x0d, 0x0a, 0x1a, 0x0a, 0, 0]),
      'stack.yml is not UTF-8 text.',
    ],
    [
      'text with a NUL byte',
      Buffer.from(`${good}\0`),
      'The file contains a NUL byte, which is not valid in text.',
    ],
  ])('rejects %s', (_, content, message) => {
    const { file, problems } = loadStack(bytes(content))
    expect(file).toBeNull()
    expect(problems.map((each) => each.message)).toEqual([message])
    expect(problems[0]?.place?.file).toBe('stack.yml')
  })

  it('rejects text with a Unicode replacement character', () => {
    const files = [{ path: 'stack.yml', text: `${good}    user: "caf\uFFFD"\n`, encoding: 'utf8' } as const]
    const { file, problems } = loadStack(sourceOf('', { files }))
    expect(file).toBeNull()
    expect(problems).toMatchObject([{ code: 'compose.notText', place: { line: 5, column: 15 } }])
  })

  it('reads base64-encoded UTF-8 with a byte order mark and CRLF', () => {
    const { file } = loadStack(bytes(Buffer.from(`\uFEFF${good.replaceAll('\n', '\r\n')}`)))
    expect(file?.services.map((service) => service.image)).toEqual(['app:1'])
  })
})

describe('a malicious file', () => {
  const laughs = Array.from(
    { length: 12 },
    (_, level) =>
      `x-${level}: &a${level} [${
        level === 0
          ? 'ha'
          : Array(10)
              .fill(`*a${level - 1}`)
              .join(', ')
      }]`,
  )
  it.each([
    ['billion laughs', `${laughs.join('\n')}\n${good}`, 'compose.tooManyAliases'],
    [
      'many aliases of a large anchor',
      `x-a: &a [${Array(3000).fill('1').join(', ')}]\nx-b: [${Array(3000).fill('*a').join(', ')}]\n${good}`,
      'compose.tooManyAliases',
    ],
    ['deeply nested brackets', `x-a: ${'['.repeat(900_000)}`, 'compose.yaml'],
    ['deeply nested braces', `x-a: ${'{a: '.repeat(200_000)}`, 'compose.yaml'],
    ['deeply nested dashes', `x-a:\n  ${'- '.repeat(400_000)}a`, 'compose.yaml'],
    ['circular anchors', 'x-a: &a\n  b: &b\n    c: *a\nservices: *b\n', 'compose.cycle'],
    [
      'five megabytes of services',
      `services:\n${'  web:\n    image: app:1\n'.repeat(220_000)}`,
      'compose.tooLarge',
    ],
    ['five megabytes of one word', 'a'.repeat(5_000_000), 'compose.tooLarge'],
  ])('is rejected: %s', (_, text, code) => {
    const { file, problems } = loadStack(sourceOf(text))
    expect(file).toBeNull()
    expect(problems[0]?.code).toBe(code)
    expect(problems[0]?.place).not.toBeNull()
    expect(problems.length).toBeLessThan(20)
  })

  it('cannot pollute prototypes with __proto__ or constructor keys', () => {
    const { file } = loadStack(
      sourceOf(
        `${good}    environment:\n      __proto__: a\n      constructor: b\n  __proto__:\n    image: app:2\n`,
      ),
    )
    expect(file?.services.map((service) => service.name)).toEqual(['web', '__proto__'])
    expect(Object.entries(file?.services[0]?.environment ?? {})).toEqual([
      ['__proto__', 'a'],
      ['constructor', 'b'],
    ])
  })
})

describe('a corrupted file', () => {
  const fullText = readFileSync(corpusPath('good', 'deploy.yml'), 'utf8')
  it('does not crash the loader when truncated', () => {
    for (let end = 0; end < fullText.length; end += 13) {
      const { problems } = loadStack(sourceOf(fullText.slice(0, end)))
      for (const { place, message } of problems) {
        expect(message).not.toBe('')
        expect(place?.line ?? 1).toBeGreaterThan(0)
      }
    }
  })

  it('does not crash the loader when a character is replaced', () => {
    for (const [index, character] of '{}[]:,-#&*!|>\'"%@`$\t\n\u0000 '.split('').entries()) {
      for (let at = index; at < fullText.length; at += 397) {
        const { problems } = loadStack(sourceOf(fullText.slice(0, at) + character + fullText.slice(at + 1)))
        expect(problems.every((each) => each.code.startsWith('compose.'))).toBe(true)
      }
    }
  })
})
