import { expect, it } from 'vitest'
import { heldTexts } from './heldTexts.ts'

it.each([
  ['pays?.*(timeout|timed out|refused)', ['timeout', 'timed out', 'refused']],
  ['payments?.*(timeout|refused)', ['payment']],
  ['GET /api/\\d+', ['GET /api/']],
  ['\\berror\\b', ['error']],
  ['(ab)+c?', ['ab']],
  ['foo|bar.*', ['foo', 'bar']],
  ['foo|\\d+', []],
  ['(?:x|)y*', []],
  ['.*', []],
])('a line that matches /%s/ contains one of %j', (text, texts) => {
  expect(heldTexts({ text, isRegex: true, matchCase: true })).toEqual(texts)
})

it('omits non-ASCII characters from a case-insensitive search', () => {
  expect(heldTexts({ text: 'Zähler läuft', isRegex: false, matchCase: false })).toEqual(['hler l'])
  expect(heldTexts({ text: 'Zähler', isRegex: false, matchCase: true })).toEqual(['Zähler'])
  expect(heldTexts({ text: 'é', isRegex: false, matchCase: false })).toEqual([])
})
