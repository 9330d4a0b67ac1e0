import { existsSync, globSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join, sep } from 'node:path'
import { describe, expect, it } from 'vitest'
import { renderManual } from './renderManual.ts'
import { root } from '../nodeVersion.mjs'
import { searchManual, type ManualSection } from './manualSearch.ts'
import { clusterPages } from '#api/clusterPages.ts'
import { getManualUrl } from '#ui/navigation/openManual.ts'

const manual = await renderManual(root)

/** @param link a path below /manual, with an optional anchor */
function isInManual(link: string): boolean {
  const [file = '', anchor] = link.split('#')
  const target = manual.get(file)
  return target !== undefined && (anchor === undefined || target.includes(` id="${anchor}"`))
}

/** Returns the first group of each match in the files, with the file that contains it. */
const findInFiles = (globs: string[], pattern: RegExp) =>
  globSync(globs, { cwd: root }).flatMap((file) =>
    [...readFileSync(join(root, file), 'utf8').matchAll(pattern)].map(([, link = '']) => ({ file, link })),
  )

describe('links', () => {
  it('has a target for every link, heading anchor and image in the rendered pages', () => {
    const broken: string[] = []
    for (const [page, html] of manual) {
      if (typeof html !== 'string' || !page.endsWith('.html')) continue
      for (const [, link = ''] of html.matchAll(/ (?:href|src)="(?!\w+:|\/)([^"]+)"/g))
        if (!isInManual(link.startsWith('#') ? page + link : link)) broken.push(`${page}: ${link}`)
    }
    expect(broken).toEqual([])
    expect(manual.get('index.html')).toMatch(/<main>.*href="guides-setup\.html/s)
  })

  // The renderer turns a link to a file outside the manual into plain text, so the test above misses it.
  it('has a file for every link in the Markdown sources', () => {
    const links = findInFiles(['*.md', 'docs/**/*.md', 'bench/**/*.md'], /\]\((?!\w+:)([^)#\s]+)/g)
    expect(links).not.toEqual([])
    expect(links.filter(({ file, link }) => !existsSync(join(root, dirname(file), link)))).toEqual([])
  })

  it('has the topic of every page and tab of the app', () => {
    const routes = clusterPages.flatMap(({ path, manualByTab = {} }) =>
      ['', ...Object.keys(manualByTab)].map((tab) => `/c/id/${path.replace('/:tab?', '')}?tab=${tab}`),
    )
    const links = ['/', '/settings', '/setup/id', ...routes].map((route) =>
      getManualUrl(route).replace('/manual/', ''),
    )
    expect(links.filter((link) => !isInManual(link))).toEqual([])
  })

  it.each([
    ['/settings', 'reference-install.html#desktop-app'],
    ['/c/id/backups', 'guides-backups.html'],
    ['/c/id/services/web/logs', 'reference-monitoring.html#logs'],
    ['/c/id/nodes/node1?tab=metrics', 'reference-monitoring.html#metrics'],
    ['/c/id/services/logs', 'reference-services.html#change-a-service'],
    ['/c/id/services/web/constructor', 'reference-services.html#change-a-service'],
  ])('opens the topic of %s: %s', (route, link) => {
    expect(getManualUrl(route)).toBe(`/manual/${link}`)
  })

  it('has every page that the interface and error messages name', () => {
    const links = findInFiles(
      ['src/**/!(*.test).{ts,tsx}'],
      /(?:\/manual|(?<![/\w])docs)\/([\w/-]+\.(?:html|md)(?:#[\w-]+)?)/g,
    )
    expect(links).not.toEqual([])
    expect(links.filter(({ link }) => !isInManual(link.replace('/', '-').replace('.md', '.html')))).toEqual(
      [],
    )
  })
})

it('lists every page once in the navigation, in the groups of the index', () => {
  const groups = [
    ...String(manual.get('index.html')).matchAll(/<div role="group" aria-label="(.+?)">(.*?)<\/div>/g),
  ]
  expect(groups.map(([, title]) => title)).toEqual([
    'Tutorial',
    'Guides',
    'Concepts',
    'Troubleshooting',
    'Reference',
    'Contributing',
  ])
  const listed = groups.flatMap(([, , html = '']) => html.match(/[\w-]+(?=\.html")/g) ?? [])
  const pages = globSync('**/!(README).md', { cwd: join(root, 'docs') }).map((file) =>
    file.replace(sep, '-').replace('.md', ''),
  )
  expect(listed.toSorted()).toEqual([...pages, 'contributing'].toSorted())
})

describe('search', () => {
  const index: ManualSection[] = JSON.parse(String(manual.get('search.json')))

  it.each([
    ['backups', 'reference-backups.html'],
    ['Slack', 'guides-monitor.html'],
    ['rotate secret', 'reference-services.html'],
    ['lost quorum', 'recovery.html'],
  ])('ranks first for "%s": %s', (query, page) => {
    expect(searchManual(index, query)[0]?.url.split('#')[0]).toBe(page)
  })

  it('requires every word, and ignores punctuation', () => {
    expect(searchManual(index, 'backup xylophone')).toEqual([])
    expect(searchManual(index, '(.*')).toEqual([])
    expect(searchManual(index, '(drain')).toEqual(searchManual(index, 'drain'))
  })

  it('indexes text without markup', () => {
    expect(index.filter(({ text }) => /<code>|&quot;|&#39;/.test(text))).toEqual([])
  })
})

it('lists the licenses of both bundles verbatim, each package once', async ({ onTestFinished }) => {
  const folder = mkdtempSync(join(tmpdir(), 'swarmdeck-manual-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const zod = '## zod - 4.6.7 (MIT)\n\nLicense of zod\n'
  for (const [file, text] of Object.entries({
    'README.md': '# Swarmdeck',
    'docs/README.md': '# Manual',
    LICENSE: 'MIT',
    'scripts/manual/manual.css': '',
    'scripts/manual/manualSearch.ts': '',
    'out/main/licenses.md': `# Licenses\n\n## ssh2 - 1.17.0\n\n## Terms\nBrian <brian@example.com>\n\n${zod}`,
    'out/renderer/licenses.md': `# Licenses\n\n## react - 19.3.1 (MIT)\n\nLicense of React\n\n${zod}`,
  })) {
    mkdirSync(dirname(join(folder, file)), { recursive: true })
    writeFileSync(join(folder, file), text)
  }
  const html = String((await renderManual(folder)).get('licenses.html'))
  expect([...html.matchAll(/<h2>(\S+?)[ <]/g)].map(([, name]) => name)).toEqual([
    'Swarmdeck',
    'Logos',
    'react',
    'ssh2',
    'zod',
  ])
  expect(html).toContain('## Terms\nBrian &#60;brian@example.com&#62;')
})
