import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { expect, it } from 'vitest'
import { renderManual } from './renderManual.ts'
import { root } from './nodeVersion.mjs'

it('has a target for every link, heading anchor and image in the docs', () => {
  const manual = renderManual(root)
  const broken: string[] = []
  for (const [page, html] of manual) {
    if (typeof html !== 'string') continue
    for (const [, link = ''] of html.matchAll(/ (?:href|src)="(?!\w+:|\/)([^"]+)"/g)) {
      const [file = '', anchor] = link.split('#')
      const target = manual.get(file || page)
      if (target === undefined || (anchor !== undefined && !target.includes(` id="${anchor}"`)))
        broken.push(`${page}: ${link}`)
    }
  }
  expect(broken).toEqual([])
  expect(manual.get('index.html')).toMatch(/<main>.*href="clusters\.html/s)
})

it('lists the licenses of both bundles verbatim, each package once', ({ onTestFinished }) => {
  const folder = mkdtempSync(join(tmpdir(), 'swarmdeck-manual-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const zod = '## zod - 4.6.7 (MIT)\n\nLicense of zod\n'
  for (const [file, text] of Object.entries({
    'README.md': '# Swarmdeck',
    LICENSE: 'MIT',
    'scripts/manual.css': '',
    'docs/api.md': '# API',
    'out/main/licenses.md': `# Licenses\n\n## ssh2 - 1.17.0\n\n## Terms\nBrian <brian@example.com>\n\n${zod}`,
    'out/renderer/licenses.md': `# Licenses\n\n## react - 19.3.1 (MIT)\n\nLicense of React\n\n${zod}`,
  })) {
    mkdirSync(dirname(join(folder, file)), { recursive: true })
    writeFileSync(join(folder, file), text)
  }
  const html = String(renderManual(folder).get('licenses.html'))
  expect([...html.matchAll(/<h2>(\S+?)[ <]/g)].map(([, name]) => name)).toEqual([
    'Swarmdeck',
    'react',
    'ssh2',
    'zod',
  ])
  expect(html).toContain('## Terms\nBrian &#60;brian@example.com&#62;')
})
