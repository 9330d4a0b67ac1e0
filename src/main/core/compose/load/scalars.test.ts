import { describe, expect, it } from 'vitest'
import { plainLeaf } from './scalars.ts'
import { SourceText } from './yamlTree.ts'

const span = { source: new SourceText('f', ''), from: 0, to: 0 }

describe('a plain scalar', () => {
  it.each([
    ['yes', 'text', 'yes'],
    ['on', 'text', 'on'],
    ['y', 'text', 'y'],
    ['tRue', 'text', 'tRue'],
    ['1:30', 'text', '1:30'],
    ['TRUE', 'flag', 'true'],
    ['False', 'flag', 'false'],
    ['~', 'nothing', ''],
    ['Null', 'nothing', ''],
    ['', 'nothing', ''],
    ['0440', 'whole', '288'],
    ['0o440', 'whole', '288'],
    ['1_000', 'whole', '1000'],
    ['0x1F', 'whole', '31'],
    ['0b11', 'whole', '3'],
    ['-0', 'whole', '0'],
    ['+5', 'whole', '5'],
    ['9223372036854775807', 'whole', '9223372036854775807'],
    ['99999999999999999999', 'float', '1e+20'],
    ['089', 'float', '89'],
    ['1.', 'float', '1'],
    ['.5', 'float', '0.5'],
    ['1.10', 'float', '1.1'],
    ['12e03', 'float', '12000'],
    ['1e3', 'float', '1000'],
    ['1000000.0', 'float', '1e+06'],
    ['123456789.5', 'float', '1.234567895e+08'],
    ['0.000001', 'float', '1e-06'],
    ['685_230.15', 'float', '685230.15'],
    ['2001-01-01', 'time', '2001-01-01 00:00:00 +0000 UTC'],
    ['2001-13-01', 'text', '2001-13-01'],
    ['1.2.3', 'text', '1.2.3'],
    ['-', 'text', '-'],
  ])('%s is %s, shown as %s', (text, type, shown) => {
    expect(plainLeaf(text, null, span)).toMatchObject({ type, shown })
  })
})
