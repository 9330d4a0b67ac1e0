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

it('keeps letters outside ASCII in a case-insensitive search', () => {
  expect(getRequiredLiterals({ text: 'ошибка', isRegex: false, matchCase: false })).toEqual(['ошибка'])
})
