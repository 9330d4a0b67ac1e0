// Selectors that make all long lists slow, wherever they stand: Chromium decides what to style again by the end of a selector, not
// by the class at its start.
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'

const sheets = globSync(join(import.meta.dirname, '../src/renderer/**/*.css'))

it.each([
  [
    'styles all rows again when one scrolls in; write :not(:first-child)',
    /(\b(t[rdh]|div|span)|[*)]) [+~] ((t[rdh]|div|span)\b|\*|:is)/,
  ],
  ['gives every element two more styles', /^\s*\*?::(before|after)/m],
])('no selector %s', (_, slow) => {
  expect(sheets.length).toBeGreaterThan(0)
  expect(sheets.filter((file) => slow.test(readFileSync(file, 'utf8')))).toEqual([])
})
