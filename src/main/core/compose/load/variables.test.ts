// What .env means: each value as `docker compose config` 2.26 and 2.40 fill it in.
import { describe, expect, it } from 'vitest'
import { Problems } from './problems.ts'
import { SourceText } from './tree.ts'
import { readEnvFile } from './variables.ts'

const read = (text: string, given: Readonly<Record<string, string>> = {}) => {
  const problems = new Problems()
  const values = readEnvFile(new SourceText('.env', text), given, problems)
  const told = problems.all.map(({ severity, place, message }) => [severity, place?.line, message])
  return { values: Object.fromEntries(values), told }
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
    // Compose refuses it; it is kept whole.
    ['pa${ss', 'pa${ss'],
  ])('%j is %j', (written, value) => {
    const { values, told } = read(`A=${written}\nexport LAST : 1`, { GIVEN: 'given' })
    expect(values).toEqual({ A: value, LAST: '1' })
    expect(told).toEqual([])
  })

  it('takes what was set before it, and what is given sooner', () => {
    const text = 'A=1\nB=$A$C\nC=3\nALONE\n'
    expect(read(text, { C: '4' }).values).toEqual({ A: '1', B: '14', C: '3' })
  })

  it('is warned of where a variable in it has no value, without a word of it', () => {
    const { values, told } = read('A=1\nPW=abc$hush\n')
    expect(values['PW']).toBe('abc')
    expect(told).toEqual([
      ['warning', 2, 'The value of PW names a variable that has no value; nothing is filled in.'],
    ])
  })

  it('is refused at its line where its quotes do not fit, as a line is that has no name', () => {
    expect(read('# it\'s\n\nA="open\nB=1\nC D=1\nE="a"b"\n')).toMatchObject({
      values: { B: '1' },
      told: [
        ['error', 3, expect.stringContaining('quotes')],
        ['error', 5, 'This line is no KEY=value.'],
        ['error', 6, expect.stringContaining('quotes')],
      ],
    })
  })
})
