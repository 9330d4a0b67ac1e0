// Reports CSS module classes that are used but not defined. TypeScript accepts any class name, and a missing
// class silently becomes `undefined`. `npm run lint` runs this file, and `npm test` runs its test.
import { globSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'

const IMPORT = /^import (\w+) from '(.+\.module\.css)'$/gm
const COMPOSES = /composes: ([\w\s-]+?)(?: from '(.+)')?;/g

/** Returns one message for each problem in the files under `root`. */
export function findMissingClasses(root: string): string[] {
  const read = (path: string): string => readFileSync(join(root, path), 'utf8')
  const sheets = new Map(
    globSync('**/*.module.css', { cwd: root }).map((path) => [path, listClasses(read(path))]),
  )
  return globSync('**/*.{ts,tsx,module.css}', { cwd: root }).flatMap((path) => {
    const text = read(path)
    return (sheets.has(path) ? findComposed(text) : findImported(text)).flatMap(({ sheet, name, offset }) => {
      const target = sheet === undefined ? path : resolveSheet(path, sheet)
      if (name !== undefined && sheets.get(target)?.has(name) === true) return []
      const problem =
        name === undefined ? 'A computed class name cannot be checked.' : `${target} has no class "${name}".`
      return `${path}:${text.slice(0, offset).split('\n').length}: ${problem}`
    })
  })
}

/** The renderer's aliases, such as `#ui`, are named after its folders. */
const resolveSheet = (from: string, sheet: string): string =>
  sheet.startsWith('#') ? join(sheet.slice(1)) : join(dirname(from), sheet)

interface ClassUse {
  /** Undefined if the class is in the same file. */
  readonly sheet: string | undefined
  /** Undefined if the name is computed. */
  readonly name: string | undefined
  readonly offset: number
}

const findImported = (code: string): ClassUse[] =>
  [...code.matchAll(IMPORT)].flatMap(([, variable, sheet]) =>
    [...code.matchAll(new RegExp(`(?<![\\w./'-])${variable}(?:\\.(\\w+)|\\[)`, 'g'))].map((use) => ({
      sheet,
      name: use[1],
      offset: use.index,
    })),
  )

const findComposed = (css: string): ClassUse[] =>
  [...css.matchAll(COMPOSES)].flatMap(({ 1: names = '', 2: sheet, index: offset }) =>
    names.split(/\s+/).map((name) => ({ sheet, name, offset })),
  )

function listClasses(css: string): Set<string> {
  const selectors =
    css.replace(/\/\*.*?\*\/|'.*?'|:global\(.*?\)/gs, '').match(/(?<=^|[{};])[^{};]*\{/g) ?? []
  return new Set(selectors.join().match(/(?<=\.)[a-z_][\w-]*/gi))
}

if (import.meta.main) {
  const problems = findMissingClasses(join(import.meta.dirname, '../src/renderer'))
  for (const problem of problems) console.error(`src/renderer/${problem}`)
  if (problems.length > 0) process.exitCode = 1
}
