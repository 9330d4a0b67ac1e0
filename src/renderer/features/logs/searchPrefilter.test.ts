import { expect, it } from 'vitest'
import { getRequiredLiterals } from './searchPrefilter.ts'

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
  expect(getRequiredLiterals({ text, isRegex: true, matchCase: true })).toEqual(texts)
})

it('omits non-ASCII characters from a case-insensitive search', () => {
  expect(getRequiredLiterals({ text: 'Zähler läuft', isRegex: false, matchCase: false })).toEqual(['hler l'])
  expect(getRequiredLiterals({ text: 'Zähler', isRegex: false, matchCase: true })).toEqual(['Zähler'])
  expect(getRequiredLiterals({ text: 'é', isRegex: false, matchCase: false })).toEqual([])
})
