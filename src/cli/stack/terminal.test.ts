import { expect, test } from 'vitest'
import { createPrinter, createStatusLine } from './terminal.ts'

test('the status line fits the terminal, has no foreign escape codes, and gives way to other output', () => {
  const written: string[] = []
  const stream = { isTTY: true, columns: 8, write: (text: string) => written.push(text) }
  const showStatus = createStatusLine(stream, {})
  showStatus?.('a\u001B[31m\nlong line')
  createPrinter(stream, { NO_COLOR: '1' }, showStatus)({ text: 'done', color: 'green' })
  const status = (text: string) => `\r\u001B[K\u001B[?7l${text}\u001B[?7h`
  expect(written).toEqual([status('a long '), status(''), 'done\n'])
  expect(createStatusLine(stream, { TERM: 'dumb' })).toBeUndefined()
  expect(createStatusLine({ ...stream, isTTY: false }, {})).toBeUndefined()
})
