// Covers the differences between the Docker CLI's YAML parser and the `yaml` package.
import { describe, expect, it } from 'vitest'
import { textSource } from '#testing/compose/corpus/corpusSource.ts'
import { loadStack } from '../loadStack.ts'

const web = (lines: string): string => `version: "3.8"\nservices:\n  web:\n    image: app:1\n${lines}`
const load = (text: string) => loadStack(textSource({ 's.yml': text }, 's.yml'))
const codes = (text: string): readonly string[] =>
  load(text).problems.map((each) => `${each.severity} ${each.code}`)

describe('readYaml', () => {
  it.each([
    ['|\n      a', 'a'],
    ['|+\n      a', 'a'],
    ['>\n      a\n      b', 'a b'],
    ['|\n      a\n', 'a\n'],
    ['|\n      a\n    ', 'a\n'],
  ])('does not add a missing final newline to a block scalar: %j', (block, user) => {
    const { file } = load(web(`    user: ${block}`))
    expect(file?.services[0]?.user).toBe(user)
  })

  it('accepts a comment directly after a quote or bracket', () => {
    const { file, problems } = load(web('    user: "x"#y\n    command: ["a"#y\n      , b]#z: 1\n'))
    expect(problems).toEqual([])
    expect(file?.services[0]).toMatchObject({ user: 'x', command: ['a', 'b'] })
  })

  it('accepts an escaped single quote in double quotes, but not an escaped slash', () => {
    const { file, problems } = load(
      web(
        `    command: ["sh", "-c", "echo \\'a\\' \\\\'b"]\n    user: "\\'"\n    domainname: |\n      "\\'"\n`,
      ),
    )
    expect(problems.filter(({ severity }) => severity === 'error')).toEqual([])
    expect(file?.services[0]).toMatchObject({ command: ['sh', '-c', `echo 'a' \\'b`], user: "'" })
    expect(file?.services[0]?.domainname ?? '').toBe(`"\\'"\n`)
    expect(codes(web('    user: "a\\/b"\n'))).toEqual(['error compose.yaml'])
  })

  it('accepts a lone dash as a string in a flow collection', () => {
    const text = web(
      '    command: [-, tar, -, "-", -]\n    environment: {A: -, B: -}\n    cap_add:\n      - A\n',
    )
    const { file, problems } = load(text)
    expect(problems).toEqual([])
    expect(file?.services[0]).toMatchObject({
      command: ['-', 'tar', '-', '-', '-'],
      environment: { A: '-', B: '-' },
      cap_add: ['A'],
    })
    expect(codes(web('    command: [a, - ]\n'))).toEqual(['error compose.yaml'])
  })

  it('treats a colon without a following space as text in a flow collection', () => {
    const { file, problems } = load(
      web('    command: [a:, b, e::]\n    environment: {A:, B: b:, C: , "D":d}\n'),
    )
    expect(problems).toEqual([])
    expect(file?.services[0]).toMatchObject({
      command: ['a:', 'b', 'e::'],
      environment: { 'A:': null, B: 'b:', C: null, D: 'd' },
    })
  })

  it('points to a missing comma in a flow mapping', () => {
    const { problems } = load(web('    environment: {A: b, C\n      D: e}\n'))
    expect(problems.map((each) => [`${each.place?.line}:${each.place?.column}`, each.message])).toEqual([
      ['5:25', expect.stringMatching(/on one line/)],
    ])
  })

  it('reads custom-tagged values as strings and enforces standard tags', () => {
    const { file } = load(web('    environment: {A: !mine 012, B: ! 012, C: !!str 012, D: !!int "012"}\n'))
    expect(file?.services[0]?.environment).toEqual({ A: '012', B: '10', C: '012', D: '10' })
    expect(codes(web('    tty: !!bool often\n'))).toEqual(['error compose.tag'])
    expect(codes(web('    user: !!int 1.5\n'))).toEqual(['error compose.tag'])
  })

  it.each([
    ['quotes', '"a\n  b"'],
    ['brackets', '["a b",\n  c\n]'],
  ])('explains how to indent continuation lines in %s if the file has another error', (_, text) => {
    expect(load(web(`    command: ${text}\n    user: a: b\n`)).problems[0]?.hint).toMatch(
      /indent those lines/,
    )
  })

  it('accepts tabs around values but not as indentation', () => {
    expect(codes(web('    user: "a"\t\n    tty:\ttrue\t# c\n    command: |\n      a\n      \tb\n'))).toEqual(
      [],
    )
    expect(codes(web('\tuser: a\n'))).toEqual(['error compose.yaml'])
  })

  it('rejects control characters, but allows them in env files', () => {
    const dashEncodedTwice = '\u00E2\u0080\u0093'
    expect(codes(web(`# a ${dashEncodedTwice} b\n`))).toEqual(['error compose.notText'])
    const files = { 's.yml': web('    env_file: a.env\n'), 'a.env': 'PROMPT=\u001B[1m$\n' }
    expect(loadStack(textSource(files, 's.yml')).file?.services[0]?.environment).toEqual({
      PROMPT: '\u001B[1m$',
    })
  })

  it('accepts carriage returns as line endings', () => {
    const { file, problems } = load(web('    user: x\n').replaceAll('\n', '\r'))
    expect(problems).toEqual([])
    expect(file?.services[0]).toMatchObject({ user: 'x' })
  })

  it.each([
    ['a fence', '```yml\nservices: {}\n```\n', 1, /^The file begins with ```/],
    [
      'a no-break space',
      'services:\n  web:\n    image:\u00A0x\n    user: y\n',
      3,
      /^There is a no-break space here/,
    ],
    ['a tab', 'services:\n  web:\n\t\timage: x\n    user: y\n', 3, /^The line is indented with a tab/],
  ])('reports only the cause if pasted text contains %s', (_, text, line, sentence) => {
    const { problems } = load(text)
    expect(problems.map(({ message, place }) => [place?.line, message])).toEqual([
      [line, expect.stringMatching(sentence)],
    ])
  })

  it('rejects a %YAML directive for a version other than 1.1', () => {
    expect(codes(`%YAML 1.2\n---\n${web('')}`)).toEqual(['error compose.yaml'])
    expect(codes(`%YAML 1.1\n---\n${web('')}`)).toEqual([])
  })
})
