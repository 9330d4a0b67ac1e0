// Where the CLI reads YAML otherwise than the parser that is used here.
import { describe, expect, it } from 'vitest'
import { textSource } from '../../../../testing/compose/corpus/corpusSource.ts'
import { loadStack } from '../loadStack.ts'

const web = (lines: string): string => `version: "3.8"\nservices:\n  web:\n    image: app:1\n${lines}`
const load = (text: string) => loadStack(textSource({ 's.yml': text }, 's.yml'))
const codes = (text: string): readonly string[] =>
  load(text).problems.map((each) => `${each.severity} ${each.code}`)

describe('YAML', () => {
  it.each([
    ['|\n      a', 'a'],
    ['|+\n      a', 'a'],
    ['>\n      a\n      b', 'a b'],
    ['|\n      a\n', 'a\n'],
    ['|\n      a\n    ', 'a\n'],
  ])('gives a block at the end of a file no line end that is not there: %j', (block, user) => {
    const { file } = load(web(`    user: ${block}`))
    expect(file?.services[0]?.user).toBe(user)
  })

  it('may have a comment right after a quote or bracket', () => {
    const { file, problems } = load(web('    user: "x"#y\n    command: ["a"#y\n      , b]#z: 1\n'))
    expect(problems).toEqual([])
    expect(file?.services[0]).toMatchObject({ user: 'x', command: ['a', 'b'] })
  })

  it('has the escape of a single quote in double quotes, and none of a slash', () => {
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

  it('may have a dash for a text in brackets', () => {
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

  it('has a colon for a part of the text in brackets, where no blank follows it', () => {
    const { file, problems } = load(
      web('    command: [a:, b, e::]\n    environment: {A:, B: b:, C: , "D":d}\n'),
    )
    expect(problems).toEqual([])
    expect(file?.services[0]).toMatchObject({
      command: ['a:', 'b', 'e::'],
      environment: { 'A:': null, B: 'b:', C: null, D: 'd' },
    })
  })

  it('shows where a comma is missing in brackets', () => {
    const { problems } = load(web('    environment: {A: b, C\n      D: e}\n'))
    expect(problems.map((each) => [`${each.place?.line}:${each.place?.column}`, each.message])).toEqual([
      ['5:25', expect.stringMatching(/on one line/)],
    ])
  })

  it('reads what bears a tag of its own as text, and holds the others to theirs', () => {
    const { file } = load(web('    environment: {A: !mine 012, B: ! 012, C: !!str 012, D: !!int "012"}\n'))
    expect(file?.services[0]?.environment).toEqual({ A: '012', B: '10', C: '012', D: '10' })
    expect(codes(web('    tty: !!bool often\n'))).toEqual(['error compose.tag'])
    expect(codes(web('    user: !!int 1.5\n'))).toEqual(['error compose.tag'])
  })

  it.each([
    ['quotes', '"a\n  b"'],
    ['brackets', '["a b",\n  c\n]'],
  ])('says how to indent what goes on left of its key in %s', (_, text) => {
    expect(load(web(`    command: ${text}\n`)).problems[0]?.hint).toMatch(/indent the lines up to its end/)
  })

  it('may have tabs between its values, and not before its keys', () => {
    expect(codes(web('    user: "a"\t\n    tty:\ttrue\t# c\n    command: |\n      a\n      \tb\n'))).toEqual(
      [],
    )
    expect(codes(web('\tuser: a\n'))).toEqual(['error compose.yaml'])
  })

  it('may have no control characters, which a file of variables may have', () => {
    const dashEncodedTwice = '\u00E2\u0080\u0093'
    expect(codes(web(`# a ${dashEncodedTwice} b\n`))).toEqual(['error compose.notText'])
    const files = { 's.yml': web('    env_file: a.env\n'), 'a.env': 'PROMPT=\u001B[1m$\n' }
    expect(loadStack(textSource(files, 's.yml')).file?.services[0]?.environment).toEqual({
      PROMPT: '\u001B[1m$',
    })
  })

  it('may have the line ends of old Macs', () => {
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
  ])('that was copied with %s says so, and nothing else', (_, text, line, sentence) => {
    const { problems } = load(text)
    expect(problems.map(({ message, place }) => [place?.line, message])).toEqual([
      [line, expect.stringMatching(sentence)],
    ])
  })

  it('of another version than 1.1 is refused where the file says so', () => {
    expect(codes(`%YAML 1.2\n---\n${web('')}`)).toEqual(['error compose.yaml'])
    expect(codes(`%YAML 1.1\n---\n${web('')}`)).toEqual([])
  })
})
