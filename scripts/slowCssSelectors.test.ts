// Rejects CSS selectors that slow down long lists. Chromium looks only at the last part of a selector to
// decide which elements to restyle. With `.card div + div`, it therefore restyles sibling divs throughout the
// app, not only inside `.card`.
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'

const sheets = globSync(join(import.meta.dirname, '../src/renderer/**/*.css'))

it.each([
  [
    'restyles all rows when one scrolls into view (use :not(:first-child) instead)',
    /(\b(t[rdh]|div|span)|[*)]) [+~] ((t[rdh]|div|span)\b|\*|:is)/,
  ],
  [
    'counts the siblings of every element, which also restyles all rows (name a tag or class)',
    /(^|[\s>])\*?(:[\w-]+\(?)*:(nth-|\w+-of-type)/,
  ],
  ['adds two pseudo-element styles to every element', /^\s*\*?::(before|after)/m],
])('no selector %s', (_, slow) => {
  expect(sheets.length).toBeGreaterThan(0)
  expect(sheets.filter((file) => slow.test(readFileSync(file, 'utf8')))).toEqual([])
})
