// Enforces the import rules. To fix a violation, move the shared code to a lower layer or folder. In the main process, you
// can also export it from the feature's `index.ts`, or pass it to the feature's factory in `app.ts`. Tests may import anything.
import { readdirSync, readFileSync } from 'node:fs'
import { join, posix, sep } from 'node:path'
import { expect, test } from 'vitest'
import manifest from '../package.json' with { type: 'json' }
import { root } from './nodeVersion.mjs'

/** File contents by path, relative to `src`. */
type Sources = Readonly<Record<string, string>>

/** The files directly in `stacks` are above all of its folders. */
const STACK_LAYERS =
  `model revisions sharedHistory files build startOrder folders storageNode domains templates
  plan deploy removal fileSync autoDeploy duplicate`
    .split(/\s+/)
    .map((folder) => `main/features/stacks/${folder}/`)
/** Each list is ordered from the lowest layer to the highest. A file belongs to the first layer that matches its path. */
const LAYERS = [
  ['shared/', 'main/core/', 'main/features/', 'main/server/', 'main/'],
  ['shared/', 'renderer/theme/', 'renderer/api/', 'renderer/ui/', 'renderer/features/', 'renderer/'],
]
/** Matches static, type, side-effect and dynamic imports, and re-exports. */
const LOCAL_IMPORT = /\b(?:from|import|import\s*\()\s*['"`]((?:\.|#\w+\/)[^'"`]+)/g
/** Such as `['#core/', 'main/core/']`. */
const ALIASES = Object.entries(manifest.imports).map(
  ([alias, folder]) => [alias.slice(0, -1), folder.slice('./src/'.length, -1)] as const,
)
/** Outside `main/core`, use the typed calls in `main/core/docker/api` instead of these files. */
const RAW_DOCKER_REQUEST = /^main\/core\/docker\/(?:engineRequest|readRequests|api\/request)\.ts$/

const isProductCode = (file: string) =>
  /(?<!\.test)\.(?:tsx?|m[jt]s)$/.test(file) && !file.startsWith('testing/')
const getModule = (file: string) =>
  /^(main\/(?:features|core)\/[^/]+|renderer\/features\/[^/]+|shared\/[^/]+)\//.exec(file)?.[1]

function resolveImport(from: string, path: string): string {
  const match = ALIASES.find(([alias]) => path.startsWith(alias))
  return match === undefined ? posix.join(posix.dirname(from), path) : path.replace(...match)
}

const needsAlias = (from: string, to: string) =>
  ALIASES.some(([, folder]) => to.startsWith(folder) && !from.startsWith(folder))

/** True if `to` is in a higher layer than `from`, or belongs to the other process. */
function isUpward(from: string, to: string): boolean {
  const getLayer = (layers: readonly string[], file: string) =>
    layers.findIndex((prefix) => file.startsWith(prefix))
  const isLayered = (file: string) => getLayer(LAYERS.flat(), file) >= 0
  const isAllowed = (layers: readonly string[]) =>
    getLayer(layers, to) >= 0 && getLayer(layers, to) <= getLayer(layers, from)
  const stackLayers = [...STACK_LAYERS, 'main/features/stacks/']
  if (getLayer(stackLayers, from) >= 0 && getLayer(stackLayers, to) >= 0) return !isAllowed(stackLayers)
  return isLayered(from) && isLayered(to) && !LAYERS.some(isAllowed)
}

function findViolations(sources: Sources): string[] {
  const violations: string[] = []
  const graph = new Map<string, Set<string>>()
  for (const [from, text] of Object.entries(sources)) {
    if (!isProductCode(from)) continue
    for (const [, path = ''] of text.matchAll(LOCAL_IMPORT)) {
      const to = resolveImport(from, path)
      const report = (rule: string) => violations.push(`${rule}: ${from} > ${to}`)
      if (path.startsWith('.') && needsAlias(from, to)) report('needs an alias')
      if (to.startsWith('testing/')) report('imports test support')
      if (isUpward(from, to)) report('upward import')
      if (RAW_DOCKER_REQUEST.test(to) && !from.startsWith('main/core/')) report('raw Docker request')
      const [source, target] = [getModule(from), getModule(to)]
      if (target === undefined || target === source) continue
      if (target.startsWith('main/features/') && to !== `${target}/index.ts`) report('bypasses index.ts')
      if (source !== undefined) graph.set(source, (graph.get(source) ?? new Set<string>()).add(target))
    }
  }
  return [...violations, ...findCycles(graph).map((cycle) => `cycle: ${cycle.join(' > ')}`)]
}

function findCycles(graph: ReadonlyMap<string, ReadonlySet<string>>): string[][] {
  const visited = new Set<string>()
  const visit = (node: string, path: readonly string[]): string[][] => {
    if (path.includes(node)) return [[...path.slice(path.indexOf(node)), node]]
    if (visited.has(node)) return []
    visited.add(node)
    return [...(graph.get(node) ?? [])].flatMap((next) => visit(next, [...path, node]))
  }
  return [...graph.keys()].flatMap((node) => visit(node, []))
}

test('the source follows the import rules', () => {
  const src = join(root, 'src')
  const files = readdirSync(src, { recursive: true, encoding: 'utf8' })
    .map((file) => file.replaceAll(sep, '/'))
    .filter(isProductCode)
  expect(files).toContain('main/app.ts')
  const sources = Object.fromEntries(files.map((file) => [file, readFileSync(join(src, file), 'utf8')]))
  expect(findViolations(sources)).toEqual([])
})

test('the backend starts without loading ssh2', () => {
  const loaded = new Set(['main/app.ts'])
  // The loop also visits the added files.
  for (const file of loaded) {
    const text = readFileSync(join(root, 'src', file), 'utf8')
    for (const [, path = ''] of text.matchAll(/^(?:import|export) (?!type )[^'=]*from '([^']+)'/gm)) {
      expect(path, file).not.toBe('ssh2')
      if (/^[.#]/.test(path)) loaded.add(resolveImport(file, path))
    }
  }
  expect(loaded).toContain('main/core/core.ts')
  expect(loaded).toContain('shared/errors.ts')
})

test.each([
  "import { a } from '../app.ts'",
  "import type {\n  A,\n} from '../app.ts'",
  "export * from '../app.ts'",
  "import '../app.ts'",
  "await import(\n  '../app.ts'\n)",
  "type A = import('../app.ts').A",
])('recognizes %j', (text) => {
  expect(findViolations({ 'main/core/a.ts': text })).toEqual(['upward import: main/core/a.ts > main/app.ts'])
})

test.each([
  ['upward import', 'main/core/ssh/a.ts', 'main/features/b/index.ts'],
  ['upward import', 'main/features/a/a.ts', 'main/server/b.ts'],
  ['upward import', 'main/features/stacks/plan/a.ts', 'main/features/stacks/deploy/b.ts'],
  ['upward import', 'main/features/stacks/deploy/a.ts', 'main/features/stacks/b.ts'],
  ['upward import', 'main/features/stacks/model/a.ts', 'main/features/stacks/unlisted/b.ts'],
  ['upward import', 'main/server/a.ts', 'main/desktop/b.ts'],
  ['upward import', 'renderer/ui/a.ts', 'renderer/features/b/b.ts'],
  ['upward import', 'renderer/api/a.ts', 'renderer/ui/b.ts'],
  ['upward import', 'renderer/features/a/a.ts', 'renderer/routes.tsx'],
  ['upward import', 'renderer/features/a/a.ts', 'main/core/b.ts'],
  ['upward import', 'shared/model/a.ts', 'renderer/ui/b.ts'],
  ['bypasses index.ts', 'main/features/a/a.ts', 'main/features/b/b.ts'],
  ['bypasses index.ts', 'main/server/a.ts', 'main/features/b/nested/index.ts'],
  ['raw Docker request', 'main/features/a/a.ts', 'main/core/docker/engineRequest.ts'],
  ['raw Docker request', 'main/server/a.ts', 'main/core/docker/readRequests.ts'],
  ['imports test support', 'main/core/a.ts', 'testing/b.ts'],
  ['imports test support', 'renderer/A.tsx', 'testing/b.ts'],
])('reports "%s" from %s to %s, except in tests', (rule, from, to) => {
  const [alias, folder] = ALIASES.find(([, each]) => to.startsWith(each)) ?? []
  const text = `import '${alias ? to.replace(folder!, alias) : posix.relative(posix.dirname(from), to)}'`
  expect(findViolations({ [from]: text })).toEqual([`${rule}: ${from} > ${to}`])
  expect(findViolations({ [from.replace('.ts', '.test.ts')]: text })).toEqual([])
})

test('requires an alias only from outside its folder', () => {
  const sources = { 'main/a.ts': "import './core/b.ts'", 'main/core/a.ts': "import './b.ts'" }
  expect(findViolations(sources)).toEqual(['needs an alias: main/a.ts > main/core/b.ts'])
})

test.each(['main/features', 'main/core', 'renderer/features', 'shared'])(
  'reports a cycle between folders in %s',
  (layer) => {
    const acyclic = {
      [`${layer}/a/a.ts`]: "import '../b/index.ts'\nimport '../c/index.ts'",
      [`${layer}/b/b.ts`]: "await import('../c/index.ts')",
    }
    expect(findViolations(acyclic)).toEqual([])
    const cyclic = { ...acyclic, [`${layer}/c/c.ts`]: "import type { A } from '../a/index.ts'" }
    expect(findViolations(cyclic)).toEqual([`cycle: ${layer}/a > ${layer}/b > ${layer}/c > ${layer}/a`])
  },
)
