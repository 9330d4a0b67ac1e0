import { expect, it } from 'vitest'
import { JsonArrayParser } from './jsonArrayParser.ts'

const all = [{ ID: 'a', of: ['],[', { x: 1 }], text: 'a "quoted\\" ü, comma' }, 2, [3, [4]], {}, 'z']

it.each([
  ['an array', JSON.stringify(all), all],
  ['an array with whitespace', ` ${JSON.stringify(all, null, 2)}\n`, all],
  ['an empty array', '[]\n', []],
])('returns all items of %s for any chunk size', (_, text, items) => {
  const bytes = Buffer.from(text)
  for (let size = 1; size <= bytes.length; size += 1) {
    const reader = new JsonArrayParser()
    const found: unknown[] = []
    for (let at = 0; at < bytes.length; at += size) found.push(...reader.add(bytes.subarray(at, at + size)))
    expect(found.concat(reader.end())).toEqual(items)
  }
})

it('returns a non-array value unchanged and rejects invalid JSON', () => {
  const parse = (text: string): unknown => {
    const reader = new JsonArrayParser()
    reader.add(Buffer.from(text))
    return reader.end()
  }
  expect(parse('null')).toBeNull()
  expect(parse('{"message":"a, b"}')).toEqual({ message: 'a, b' })
  expect(() => parse('[{"ID":"a"},{"ID"')).toThrow(SyntaxError)
})
