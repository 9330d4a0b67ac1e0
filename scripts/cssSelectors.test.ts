import { globSync, readFileSync } from 'node:fs'
import { expect, test } from 'vitest'

// Chromium tries a selector such as `.a > :nth-last-child(2)` on every element. From then on, it restyles all rows
// of a list whenever one row scrolls into view.
test('a selector that counts siblings names its element or class', () => {
  const pattern = /(?:^|[\s>])\*?(?::[\w-]+\(?)*:(?:nth-|\w+-of-type).*/gm
  const sheets = globSync('src/renderer/**/*.css')
  expect(sheets).not.toEqual([])
  expect(sheets.flatMap((path) => readFileSync(path, 'utf8').match(pattern) ?? [])).toEqual([])
})
