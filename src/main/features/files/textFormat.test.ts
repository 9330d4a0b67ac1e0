import { expect, test } from 'vitest'
import { fromEditorText, toEditorText } from './textFormat.ts'

const encodings: Readonly<Record<string, (text: string) => Buffer>> = {
  'UTF-8': (text) => Buffer.from(text),
  'UTF-8 with a BOM': (text) => Buffer.from(`\uFEFF${text}`),
  'UTF-16 LE': (text) => Buffer.from(`\uFEFF${text}`, 'utf16le'),
  'UTF-16 BE': (text) => Buffer.from(`\uFEFF${text}`, 'utf16le').swap16(),
  'Latin-1': (text) => Buffer.from(text, 'latin1'),
}

test.each(Object.entries(encodings))('keeps %s, CRLF and a missing final newline', (_, encode) => {
  const original = encode('café\r\nold')
  expect(toEditorText(original)).toBe('café\nold')
  expect(fromEditorText('café\n\nnew', original)).toEqual(encode('café\r\n\r\nnew'))
})

test.each([
  'a\nb\r\nc\nd\re\n',
  'a\nchanged\r\nc\nd\re\n',
  'new\na\nb\r\nc\nd\re\nnew',
  'b\r\nc\nd\r',
  'a\nc\nd\re\n',
])('keeps mixed line endings: %j', (expected) => {
  const text = expected.replaceAll(/\r\n?/g, '\n')
  expect(fromEditorText(text, Buffer.from('a\nb\r\nc\nd\re\n')).toString()).toBe(expected)
})

test('refuses a new character if the encoding is unknown', () => {
  expect(() => fromEditorText('é€', Buffer.from('é', 'latin1'))).toThrow('“€” cannot be saved')
})
