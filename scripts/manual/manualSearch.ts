// The search field of the manual. This file runs in the browser as /manual/search.js, so it imports nothing.

/** The text below one heading. */
export interface ManualSection {
  readonly url: string
  readonly page: string
  /** Empty for the text before a page's first subheading. */
  readonly heading: string
  readonly text: string
}

const MAX_RESULTS = 30
const EXCERPT_BEFORE_CHARS = 60
const EXCERPT_CHARS = 220

/** Returns a pattern for each word of the query. It matches at the start of a word, and ignores a plural s. */
const toPatterns = (query: string): string[] =>
  (query.match(/[\p{L}\p{N}]+/gu) ?? []).map(
    (word) => `(?<![\\p{L}\\p{N}])${word.length > 3 ? word.replace(/(?<!s)s$/i, '') : word}`,
  )

/** Returns the sections that contain every word. A word counts most in a heading. Ties keep their order. */
export function searchManual(sections: readonly ManualSection[], query: string): ManualSection[] {
  const patterns = toPatterns(query).map((pattern) => new RegExp(pattern, 'giu'))
  const scoreOf = ({ page, heading, text }: ManualSection): number => {
    const scores = patterns.map((pattern) => {
      const count = (within: string, max: number) => Math.min(max, within.match(pattern)?.length ?? 0)
      return 10 * count(heading || page, 1) + 4 * count(page, 1) + count(text, 5)
    })
    return scores.includes(0) ? 0 : scores.reduce((sum, each) => sum + each, 0)
  }
  return sections
    .map((section) => ({ section, score: scoreOf(section) }))
    .filter(({ score }) => score > 0)
    .sort((a, b) => b.score - a.score)
    .slice(0, MAX_RESULTS)
    .map(({ section }) => section)
}

function element<Tag extends keyof HTMLElementTagNameMap>(tag: Tag, ...children: (Node | string)[]) {
  const created = document.createElement(tag)
  created.append(...children)
  return created
}

function renderResult({ url, page, heading, text }: ManualSection, query: string): HTMLElement {
  const anyWord = new RegExp(`(${toPatterns(query).join('|')})`, 'iu')
  const start = text.lastIndexOf(' ', text.search(anyWord) - EXCERPT_BEFORE_CHARS) + 1
  const end = start + EXCERPT_CHARS
  const excerpt = `${start > 0 ? '…' : ''}${text.slice(start, end)}${end < text.length ? '…' : ''}`
  const link = element('a', heading === '' ? page : `${page} ▸ ${heading}`)
  link.href = url
  const parts = excerpt.split(anyWord).map((part, index) => (index % 2 === 1 ? element('mark', part) : part))
  return element('li', link, element('p', ...parts))
}

function setUpSearch(field: HTMLInputElement, results: HTMLElement, article: HTMLElement): void {
  let index: Promise<ManualSection[]> | undefined
  const update = async (): Promise<void> => {
    const isSearching = field.value.trim() !== ''
    results.hidden = !isSearching
    article.hidden = isSearching
    if (!isSearching) return
    index ??= fetch('search.json').then((response): Promise<ManualSection[]> => response.json())
    const sections = await index.catch(() => null)
    if (sections === null) index = undefined
    const query = field.value
    const found = searchManual(sections ?? [], query)
    const title = found.length === 0 ? 'No results' : 'Search results'
    results.replaceChildren(
      element('h1', sections === null ? 'The search index could not be loaded' : title),
      element('ol', ...found.map((section) => renderResult(section, query))),
    )
    scrollTo(0, 0)
  }
  field.addEventListener('input', () => void update())
  field.addEventListener('keydown', ({ key }) => {
    if (key === 'Enter' && !results.hidden) results.querySelector('a')?.click()
  })
  // Opening a heading of this page, from a result, the navigation or F1, does not load the page again.
  addEventListener('popstate', () => {
    if (!article.hidden) return
    field.value = ''
    void update()
    document.querySelector(`[id="${CSS.escape(location.hash.slice(1))}"]`)?.scrollIntoView()
  })
  document.addEventListener('keydown', (event) => {
    if (event.key !== '/' || event.target === field) return
    event.preventDefault()
    field.select()
  })
  void update()
}

// Unit tests import this file in Node.js.
if (typeof document !== 'undefined') {
  const field = document.querySelector('input')
  const results = document.querySelector<HTMLElement>('#search-results')
  const article = document.querySelector('article')
  if (field !== null && results !== null && article !== null) setUpSearch(field, results, article)
  const current = document.querySelector<HTMLElement>('nav [aria-current]')
  document.querySelector('nav')?.scrollTo(0, (current?.offsetTop ?? 0) - innerHeight / 2)
}
