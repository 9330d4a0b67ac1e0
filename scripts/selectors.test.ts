// Rejects CSS selectors that slow down long lists anywhere in the app. Chromium uses the last part of a selector
// to decide which elements to restyle, so starting the selector with a class does not limit the cost.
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
