import { describe, expect, it } from 'vitest'
import { substitute } from './substituteVariables.ts'

const values: Readonly<Record<string, string>> = { A: '1', E: '' }
const expand = (text: string): string => substitute(text, (name) => values[name]).text
const issueKinds = (text: string) => substitute(text, (name) => values[name]).issues.map((each) => each.kind)

describe('substitute', () => {
  it.each([
    ['$A', '1'],
    ['${A}b', '1b'],
    ['$U', ''],
    ['${U:-x}', 'x'],
    ['${E:-x}', 'x'],
    ['${E-x}', ''],
    ['${U-x}', 'x'],
    ['${A:?e}', '1'],
    ['${A?e}', '1'],
    ['${E?e}', ''],
    ['$$A $$$$', '$A $$'],
    // The expected values match the output of `docker stack config`, including its quirks.
    ['$A-foo', '1'],
    ['$U-foo bar} z', 'foo bar} z'],
    ['${U:-${A}}', '${A}'],
    ['${A:-${U}}', '1}'],
    ['${U:-a:-b}', 'a:-b'],
    ['${U?x:-y}', 'y'],
    ['${A:+c}', 'c'],
    ['${E:+c}', ''],
    ['${E+c}', 'c'],
    ['${U+c}', ''],
  ])('%s becomes %s', (text, expected) => {
    expect(expand(text)).toBe(expected)
  })

  it.each(['$1', '${}', '${A:b}', '${A', '$', '$(date)', '${1A}'])('%s is invalid', (text) => {
    expect(issueKinds(text)).toEqual(['invalid'])
  })

  it.each([
    ['[ $? -eq 2 ]\nthen', '$?'],
    ['^/(sys)($|/)', '$|/)'],
    ['${a b} c', '${a b}'],
    ['${a\nb', '${a'],
    ['5 $ or more', '$'],
  ])('quotes only the invalid reference: %j', (text, near) => {
    expect(substitute(text, () => undefined).issues).toMatchObject([{ kind: 'invalid', near }])
  })

  it('reports a missing required variable with its message', () => {
    expect(substitute('a ${E:?tell it}', (name) => values[name]).issues).toEqual([
      { kind: 'missing', at: 2, name: 'E', reason: 'tell it', empty: true },
    ])
    expect(issueKinds('${U?} ${A}')).toEqual(['missing'])
  })

  it.each([
    ['$? $A', 3],
    ['$A $?', 0],
    ['${U:?e}$U', 7],
    ['$? $$x', -1],
    ['$? ${A:+x}', -1],
  ])('finds the last valid variable in %s at offset %i', (text, at) => {
    expect(substitute(text, (name) => values[name]).lastValidAt).toBe(at)
  })

  it('reports Compose-only syntax and nested variables', () => {
    expect(issueKinds('${A+c}')).toEqual(['foreign'])
    expect(issueKinds('${U:-$A}')).toEqual(['nested'])
  })
})
