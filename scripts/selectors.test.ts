// Rejects CSS selectors that slow down long lists. Chromium decides which elements to restyle from the last
// part of a selector. A selector such as `.card div + div` therefore affects the whole app, not only `.card`.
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
