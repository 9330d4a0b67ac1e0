import { expect, it } from 'vitest'
import { parseEnvFile } from './KeyValueSections.tsx'

it.each([
  [String.raw`"C:\\new"`, String.raw`C:\new`],
  [String.raw`"a\nb"`, 'a\nb'],
  [String.raw`"a\\\nb"`, 'a\\\nb'],
  [String.raw`"a\"b"`, 'a"b'],
  [String.raw`'a\nb'`, String.raw`a\nb`],
  [String.raw`"\d+"`, String.raw`\d+`],
  ['"-----BEGIN KEY-----\r\nQUJD==\r\n-----END KEY-----"', '-----BEGIN KEY-----\nQUJD==\n-----END KEY-----'],
  ["'$2y$$10'", '$2y$$10'],
  ['${OTHER}/a # A comment', '${OTHER}/a'],
])('parses the pasted value %s', (text, value) => {
  expect(parseEnvFile(`# Settings\n\nexport A=${text}\nB=2`)).toEqual({
    variables: [
      ['A', value],
      ['B', '2'],
    ],
  })
})

it.each([
  ['A=1\nB="open\nC=3', 'Line 2 has an unmatched quote.'],
  ['PEM=-----BEGIN KEY-----\nQUJD==\n-----END KEY-----', 'Line 3 is not NAME=value.'],
])('sets nothing if a value may be incomplete: %j', (text, error) => {
  expect(parseEnvFile(text)).toEqual({ variables: [], error: expect.stringContaining(error) })
})
