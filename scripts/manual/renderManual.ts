// Renders README.md, the pages in the manual's index and the license texts as static pages under /manual, so that the manual works offline.
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, extname, join, posix } from 'node:path'
import { Marked } from 'marked'
import { gfmHeadingId } from 'marked-gfm-heading-id'
import { transformWithOxc, type Plugin } from 'vite'
import { logoSlugs } from '#ui/logo/logos.ts'
import { formatLogoCredits } from '../logoCredits.ts'
import type { ManualSection } from './manualSearch.ts'

/** File contents by their path below /manual. */
export type Manual = ReadonlyMap<string, string | Buffer>

interface Page {
  readonly file: string
  readonly title: string
  readonly html: string
}

interface PageGroup {
  readonly title: string
  readonly links: ReadonlyArray<{ readonly title: string; readonly source: string }>
}

/**
 * The license lists that Vite generates for each bundle. The manual is rendered after all bundles are built,
 * so both files exist by then.
 */
const BUNDLE_LICENSES = ['out/main/licenses.md', 'out/renderer/licenses.md']
const INDEX = 'docs/README.md'
const CONTENT_TYPES: Readonly<Record<string, string>> = {
  '.html': 'text/html; charset=utf-8',
  '.css': 'text/css; charset=utf-8',
  '.js': 'text/javascript; charset=utf-8',
  '.json': 'application/json; charset=utf-8',
  '.png': 'image/png',
  '.svg': 'image/svg+xml',
}

/** Writes the manual into the renderer's output folder. The dev server renders it on each request instead. */
export const manualPlugin = (root: string): Plugin => ({
  name: 'manual',
  async writeBundle({ dir = '' }) {
    for (const [file, content] of await renderManual(root)) {
      const path = join(dir, 'manual', file)
      mkdirSync(dirname(path), { recursive: true })
      writeFileSync(path, content)
    }
  },
  configureServer({ middlewares }) {
    middlewares.use('/manual', ({ url = '' }, response, next) => {
      void renderManual(root).then((manual) => {
        const content = manual.get(url.slice(1))
        return response
          .writeHead(content === undefined ? 404 : 200, {
            'content-type': CONTENT_TYPES[extname(url)] ?? 'application/octet-stream',
          })
          .end(content)
      }, next)
    })
  },
})

export async function renderManual(root: string): Promise<Manual> {
  const groups = readIndex(readFileSync(join(root, INDEX), 'utf8'))
  const sources = ['README.md', INDEX, ...groups.flatMap(({ links }) => links.map(({ source }) => source))]
  const files = new Map<string, string | Buffer>()
  const addImage = (source: string): string => {
    const file = source.replace(/^docs\//, '')
    files.set(file, readFileSync(join(root, source)))
    return file
  }
  const topics = sources.map((source) => renderPage(root, source, sources, addImage))
  for (const page of [...topics, renderLicenses(root)]) files.set(page.file, renderDocument(page, groups))
  const script = join(root, 'scripts/manual/manualSearch.ts')
  return files
    .set(
      'search.js',
      (await transformWithOxc(readFileSync(script, 'utf8'), script, { tsconfig: false })).code,
    )
    .set(
      'search.json',
      JSON.stringify(topics.filter(({ file }) => file !== pageFile(INDEX)).flatMap(toSections)),
    )
    .set('manual.css', readFileSync(join(root, 'scripts/manual/manual.css')))
}

/** The index has one heading for each group, and one table row for each page. */
function readIndex(index: string): PageGroup[] {
  return index
    .split(/^## /m)
    .slice(1)
    .map((group) => ({
      title: group.slice(0, group.indexOf('\n')).trim(),
      links: [...group.matchAll(/^\| \[(.+?)\]\((.+?)\)/gm)].map(([, title = '', href = '']) => ({
        title,
        source: posix.join(posix.dirname(INDEX), href),
      })),
    }))
}

function toSections({ file, title, html }: Page): ManualSection[] {
  const [intro = '', ...parts] = html
    .replace(/<h1.*?<\/h1>/, '')
    .split(/<h[2-4] id="([^"]*)">(.*?)<\/h[2-4]>/)
  const sections = [{ url: file, page: title, heading: '', text: toText(intro) }]
  for (let index = 0; index < parts.length; index += 3) {
    const [id = '', heading = '', body = ''] = parts.slice(index, index + 3)
    sections.push({ url: `${file}#${id}`, page: title, heading: toText(heading), text: toText(body) })
  }
  return sections
}

/** The entities that Marked writes. */
const ENTITIES: Readonly<Record<string, string>> = { amp: '&', lt: '<', gt: '>', quot: '"', '#39': "'" }

const toText = (html: string): string =>
  html
    .replaceAll(/<[^>]*>/g, '')
    .replaceAll(/&(#?\w+);/g, (entity, name: string) => ENTITIES[name] ?? entity)
    .replaceAll(/\s+/g, ' ')
    .trim()

/** All pages are in one folder: docs/guides/nfs.md becomes guides-nfs.html. */
function pageFile(source: string): string {
  if (source === 'README.md') return 'index.html'
  if (source === INDEX) return 'contents.html'
  return source
    .replace(/^docs\//, '')
    .replace('/', '-')
    .replace(/\.md$/, '.html')
    .toLowerCase()
}

const isRelative = (href: string): boolean => !URL.canParse(href) && !href.startsWith('#')

/** @param addImage takes an image's path in the repository and returns its path in the manual */
function renderPage(
  root: string,
  source: string,
  sources: readonly string[],
  addImage: (source: string) => string,
): Page {
  const resolve = (href: string): string => posix.join(posix.dirname(source), href)
  const marked = new Marked(gfmHeadingId(), {
    walkTokens(token) {
      if (token.type === 'image' && typeof token.href === 'string' && isRelative(token.href))
        token.href = addImage(resolve(token.href))
    },
    renderer: {
      link({ href, tokens }) {
        const text = this.parser.parseInline(tokens)
        if (!isRelative(href)) return `<a href="${escapeHtml(href)}">${text}</a>`
        const [path = '', anchor] = href.split('#')
        // Links to files outside the manual become plain text, because those files are not shipped.
        if (!sources.includes(resolve(path))) return text
        const target = pageFile(resolve(path)) + (anchor === undefined ? '' : `#${anchor}`)
        return `<a href="${escapeHtml(target)}">${text}</a>`
      },
    },
  })
  const markdown = readFileSync(join(root, source), 'utf8')
  return {
    file: pageFile(source),
    title: source === 'README.md' ? 'Introduction' : (/^# (.+)$/m.exec(markdown)?.[1] ?? source),
    html: marked.parse(markdown, { async: false }),
  }
}

/** License texts are shown verbatim, not as Markdown. A package that is in both bundles is listed once. */
function renderLicenses(root: string): Page {
  const texts = new Map<string, string>()
  for (const file of BUNDLE_LICENSES.map((each) => join(root, each)).filter((each) => existsSync(each))) {
    const [, ...sections] = readFileSync(file, 'utf8').split(/^## (\S+ - \d.*)$/m)
    for (let index = 0; index < sections.length; index += 2)
      texts.set(sections[index] ?? '', sections[index + 1] ?? '')
  }
  const section = (name: string, text = ''): string =>
    `<h2>${escapeHtml(name)}</h2>${text.trim() === '' ? '' : `<pre class="license">${escapeHtml(text.trim())}</pre>`}`
  const html = [
    '<h1>Licenses</h1>',
    '<p>This page shows the Swarmdeck license, followed by the licenses of the bundled logos and packages.</p>',
    section('Swarmdeck', readFileSync(join(root, 'LICENSE'), 'utf8')),
    section('Logos', formatLogoCredits(logoSlugs)),
    ...[...texts.keys()].sort().map((name) => section(name, texts.get(name))),
  ]
  return { file: 'licenses.html', title: 'Licenses', html: html.join('\n') }
}

/** The current page's link is followed by links to its sections. */
function renderNavigation(page: Page, groups: readonly PageGroup[]): string {
  const sections = [...page.html.matchAll(/<h2 id="([^"]*)">(.*?)<\/h2>/g)].map(
    ([, id, heading = '']) => `<a class="section" href="#${id}">${escapeHtml(toText(heading))}</a>`,
  )
  const link = (file: string, title: string): string =>
    file === page.file
      ? `<a href="${file}" aria-current="page">${escapeHtml(title)}</a>${sections.join('')}`
      : `<a href="${file}">${escapeHtml(title)}</a>`
  const renderGroup = ({ title, links }: PageGroup): string =>
    `<div role="group" aria-label="${escapeHtml(title)}"><b>${escapeHtml(title)}</b>${links.map((each) => link(pageFile(each.source), each.title)).join('')}</div>`
  return (
    link('index.html', 'Introduction') + groups.map(renderGroup).join('') + link('licenses.html', 'Licenses')
  )
}

function renderDocument(page: Page, groups: readonly PageGroup[]): string {
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>${escapeHtml(page.title)} · Swarmdeck manual</title>
<link rel="icon" href="/icon.png">
<link rel="stylesheet" href="manual.css">
<script type="module" src="search.js"></script>
</head>
<body>
<nav aria-label="Manual"><header><strong>Swarmdeck manual</strong><input type="search" aria-label="Search the manual" placeholder="Search"></header>${renderNavigation(page, groups)}</nav>
<main>
<section id="search-results" aria-label="Search results" hidden></section>
<article>
${page.html}
</article>
</main>
</body>
</html>
`
}

const escapeHtml = (text: string): string => text.replaceAll(/[&<>"]/g, (char) => `&#${char.charCodeAt(0)};`)
