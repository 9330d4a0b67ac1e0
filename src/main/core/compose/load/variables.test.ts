// The expected values match `docker compose config` 2.26 and 2.40.
import { describe, expect, it } from 'vitest'
import { Problems } from './problems.ts'
import { SourceText } from './yamlTree.ts'
import { readEnvFile } from './variables.ts'

const read = (text: string, given: Readonly<Record<string, string>> = {}) => {
  const problems = new Problems()
  const values = readEnvFile(new SourceText('.env', text), given, problems)
  const reported = problems.all.map(({ severity, place, message }) => [severity, place?.line, message])
  return { values: Object.fromEntries(values), reported }
}

describe('a value in .env', () => {
  it.each([
    ['abc$$def', 'abc$def'],
    ['$$$$x', '$$x'],
    ['$$$GIVEN', '$given'],
    ['a$ b$', 'a$ b$'],
    ['$1x', '$1x'],
    ['"q\\$w"', 'q$w'],
    ['"a$$b"', 'a$b'],
    ['"a\\$$GIVEN"', 'a$given'],
    ["'x$$y\\$z'", 'x$$y\\$z'],
    ["'it\\'s'", "it's"],
    ['"a\\"b\\n\\\\c\\y"', 'a"b\n\\c\\y'],
    ['a\\nb', 'a\\nb'],
    ['x#y', 'x#y'],
    ['x # y', 'x'],
    ['"x" # it\'s', 'x'],
    ['${NONE:-d${GIVEN}}', 'dgiven'],
    ['${GIVEN:+yes}${NONE:+no}', 'yes'],
    ['"l1\nl2 $GIVEN\n\nl4"', 'l1\nl2 given\n\nl4'],
    ["'l1\nB=$GIVEN'", 'l1\nB=$GIVEN'],
    ['"x\r\ny"\r', 'x\r\ny'],
    // Compose rejects an unclosed `${`. Swarmdeck keeps the value unchanged.
    ['pa${ss', 'pa${ss'],
  ])('%j is %j', (raw, value) => {
    const { values, reported } = read(`A=${raw}\nexport LAST : 1`, { GIVEN: 'given' })
    expect(values).toEqual({ A: value, LAST: '1' })
    expect(reported).toEqual([])
  })

  it('can refer to earlier lines, but explicitly set variables take precedence', () => {
    const text = 'A=1\nB=$A$C\nC=3\nALONE\n'
    expect(read(text, { C: '4' }).values).toEqual({ A: '1', B: '14', C: '3' })
  })

  it('causes a warning if it refers to an unset variable, without revealing the value', () => {
    const { values, reported } = read('A=1\nPW=abc$hush\n')
    expect(values['PW']).toBe('abc')
    expect(reported).toEqual([
      ['warning', 2, 'The value of PW refers to an unset variable, which is replaced with an empty string.'],
    ])
  })

  it('is rejected with its line number if it has bad quotes or an invalid name', () => {
    expect(read('# it\'s\n\nA="open\nB=1\nC D=1\nE="a"b"\n')).toMatchObject({
      values: { B: '1' },
      reported: [
        ['error', 3, expect.stringContaining('quote')],
        ['error', 5, 'This line is not in KEY=value format.'],
        ['error', 6, expect.stringContaining('quote')],
      ],
    })
  })
})
