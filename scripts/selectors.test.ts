// Some selectors slow down every long list, no matter which stylesheet contains them. Chromium decides which
// elements to restyle by the end of a selector, not by the class at its start.
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'

const sheets = globSync(join(import.meta.dirname, '../src/renderer/**/*.css'))

it.each([
  [
    'restyles all rows when one scrolls into view (use :not(:first-child) instead)',
    /(\b(t[rdh]|div|span)|[*)]) [+~] ((t[rdh]|div|span)\b|\*|:is)/,
  ],
  ['adds two pseudo-element styles to every element', /^\s*\*?::(before|after)/m],
])('no selector %s', (_, slow) => {
  expect(sheets.length).toBeGreaterThan(0)
  expect(sheets.filter((file) => slow.test(readFileSync(file, 'utf8')))).toEqual([])
})
