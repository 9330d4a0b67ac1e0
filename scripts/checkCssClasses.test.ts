import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { findMissingClasses } from './checkCssClasses.ts'

it('the renderer uses only CSS module classes that exist', () => {
  expect(findMissingClasses(join(import.meta.dirname, '../src/renderer'))).toEqual([])
})

it('reports missing and computed classes', () => {
  const root = mkdtempSync(join(tmpdir(), 'swarmdeck-css-'))
  onTestFinished(() => rmSync(root, { recursive: true }))
  const files = {
    'a.module.css': `/* .comment {} */
      @media (width > 1.5em) { .row > .cell:not(.idle) :global(.other) { background: url(a.png); } }`,
    'b.module.css': ".form { composes: row gone from './a.module.css'; }\n.foot { composes: form lost; }",
    'View.tsx': `import look from './a.module.css'
      f(look.row, look.cell, look.idle, props.look.size, outlook.size)
      f(look.comment, look.other, look.png)
      f(look[name])`,
  }
  for (const [path, text] of Object.entries(files)) writeFileSync(join(root, path), text)

  expect(findMissingClasses(root).toSorted()).toEqual([
    'View.tsx:3: a.module.css has no class "comment".',
    'View.tsx:3: a.module.css has no class "other".',
    'View.tsx:3: a.module.css has no class "png".',
    'View.tsx:4: A computed class name cannot be checked.',
    'b.module.css:1: a.module.css has no class "gone".',
    'b.module.css:2: b.module.css has no class "lost".',
  ])
})
