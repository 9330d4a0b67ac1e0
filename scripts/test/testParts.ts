// Finds the test files for `npm run test:all`, and determines what each file needs to run. The files are grouped
// into named parts, such as `storage`, that can be run separately.
import { readFileSync, readdirSync } from 'node:fs'
import { join, relative, sep } from 'node:path'
import { root } from '../nodeVersion.mjs'

export const testFiles = (): string[] => [
  ...filesIn('e2e/lab', /\.lab\.ts$/),
  ...filesIn('src', /\.slow\.test\.ts$/),
  ...filesIn('e2e/specs', /\.spec\.ts$/),
]

export const isSpec = (file: string): boolean => file.endsWith('.spec.ts')

export const readSource = (file: string): string => readFileSync(join(root, file), 'utf8')

/** A test belongs to the part that is named after its folder. */
export const partOf = (file: string): string =>
  file.replace(/^(e2e\/(lab|specs)|src(\/main(\/features|\/server)?|\/testing)?)\//, '').replace(/[/.].*/, '')

/**
 * A selector that contains a dot or a slash matches file paths. Any other selector is a part name. Without
 * selectors, every file is selected.
 */
export const isSelected = (file: string, selectors: readonly string[]): boolean =>
  selectors.length === 0 ||
  selectors.some((selector) => (/[./]/.test(selector) ? file.includes(selector) : partOf(file) === selector))

/**
 * Searches the source text for the tag. Loading every test file to read its tags would take longer than
 * running the tagged tests.
 */
export const filesTagged = (tag: string): string[] =>
  testFiles().filter((file) => hasTag(readSource(file), tag))

/** Finds Vitest's `tags: 'tag'` and `tags: [...]`, and Playwright's `@tag`. */
export const hasTag = (source: string, tag: string): boolean =>
  new RegExp(String.raw`\btags:\s*(\[[^\]]*)?['"]${tag}['"]|@${tag}['" ]`).test(source)

/** These files reach code that only incremental backups use, so they run with both kinds of storage. */
export const INCREMENTAL_FILES = [
  'e2e/lab/backups/backups.lab.ts',
  'e2e/lab/backups/dumps.lab.ts',
  'e2e/lab/backups/hostFolders.lab.ts',
  'e2e/lab/backups/lostWorker.lab.ts',
  'e2e/lab/backups/restore.lab.ts',
  'e2e/lab/backups/sqlite.lab.ts',
  'e2e/lab/backups/standaloneDatabase.lab.ts',
  'e2e/lab/backups/statuses.lab.ts',
  'e2e/lab/clusterRebuild/rebuildHostFolders.lab.ts',
]

export interface Requirements {
  /** `provided`: the test runner starts a three-node swarm for the file. `own`: the file starts its own servers. */
  readonly lab: 'provided' | 'own' | 'none'
  /** The base systems to build before the file runs, so that the build does not use up a test's time. */
  readonly bases: readonly string[]
}

export function requirementsOf(file: string, source: string): Requirements {
  const bases = Object.entries({
    bare: /(system|node\d): 'bare'/,
    server: /(system|node\d): 'server'/,
    'server-rust': /(system|node\d): 'server-rust'/,
    trixie: /(system|node\d): 'trixie'/,
    databases: /\('databases'\)/,
    'databases-newer': /\('databases', 'newer'\)/,
    'app-images': /\('base', 'app-images'\)/,
  }).flatMap(([base, pattern]) => (pattern.test(source) ? [base] : []))
  return { lab: labOf(file, source), bases }
}

function labOf(file: string, source: string): Requirements['lab'] {
  if (file.endsWith('.slow.test.ts')) return 'none'
  if (!isSpec(file)) return source.includes('canStartLab') && !source.includes('hasLab') ? 'own' : 'provided'
  if (!hasTag(source, 'lab')) return 'none'
  return /fixtures\/(machines|livedIn)\.ts/.test(source) ? 'own' : 'provided'
}

const filesIn = (folder: string, name: RegExp): string[] =>
  readdirSync(join(root, folder), { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && name.test(entry.name))
    .map((entry) => relative(root, join(entry.parentPath, entry.name)).split(sep).join('/'))
    .sort()
