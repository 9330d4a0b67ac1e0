// Decides which parts `npm test` and `test:full` run, and describes the parts that they leave out.

/** These parts must not install anything outside the clone. */
const quick = ['types', 'lint', 'format', 'unit'] as const
const slow = {
  fullLint: 'the lint rules that need types, and the search for unused code',
  integration: 'the integration tests, and most component tests',
  shell: 'the built browser host and command line',
  workflow: 'the main workflow in Electron on a real swarm',
}
const full = [...quick, 'fullLint', 'integration', 'shell', 'workflow'] as const
const partNames = [...full, 'lab', 'e2e'] as const
export type PartName = (typeof partNames)[number]

const partsByName = new Map<string, readonly PartName[]>([
  ['quick', quick],
  ['full', full],
  ['core', ['workflow', 'lab', 'e2e']],
  ...partNames.map((name) => [name, [name]] as const),
])

/** Both options are comma-separated lists of parts, `quick`, `full` and `core`. */
export function selectParts({ only = 'quick', skip = '' }: { only?: string; skip?: string }): Set<PartName> {
  const skipped = parseParts(skip)
  return new Set(parseParts(only).filter((name) => !skipped.includes(name)))
}

const parseParts = (list: string): PartName[] =>
  (list === '' ? [] : list.split(',')).flatMap((name) => {
    const parts = partsByName.get(name)
    if (parts !== undefined) return parts
    const valid = [...partsByName.keys()].join(', ')
    throw new Error(
      `Unknown part: ${name}. Valid parts: ${valid}. To list other tests: npm run test:all -- --list`,
    )
  })

/** Some integration tests use the lab's programs if they are installed. */
export const needsSystemPackages = (parts: ReadonlySet<PartName>): boolean =>
  (['integration', 'workflow', 'lab', 'e2e'] as const).some((name) => parts.has(name))

export const OMITTED_PARTS = [
  'not run (npm run test:full runs them, and as root installs system packages):',
  ...Object.values(slow).map((description) => `  ${description}`),
].join('\n')
