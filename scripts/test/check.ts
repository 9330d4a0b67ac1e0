// `npm run check`: a quick check after each change. It checks all types, the lint and formatting of the changed
// files, and the unit tests in their folders.
//   npm run check                  the uncommitted changes or, if there are none, the last commit
//   npm run check -- origin/main   everything that differs from this revision
import { findChangedCode, findNearbyTests } from './changedCode.ts'
import { root } from '../nodeVersion.mjs'
import { TestRun } from './testRun.ts'
import { check, vitest } from './testRunners.ts'

const changed = await findChanges(process.argv[2])
const files = findNearbyTests(root, changed)
process.stdout.write(`Changed source files: ${changed.length}. Test files: ${files.length}.\n`)
const run = new TestRun()
await Promise.all([
  run.part('types', () => check('typescript/bin/tsc', '--noEmit', '--checkers', '1')),
  changed.length > 0 &&
    run.part('lint', () => check('oxlint/bin/oxlint', '--deny-warnings', '--type-aware', ...changed)),
  changed.length > 0 && run.part('format', () => check('oxfmt/bin/oxfmt', '--check', ...changed)),
  files.length > 0 &&
    run.part('unit', () => vitest('unit', ['node', 'integration', 'pages', 'renderer'], { files })),
])
run.end()

async function findChanges(base: string | undefined): Promise<string[]> {
  const found = await findChangedCode(root, base ?? 'HEAD')
  if (found?.length === 0 && base === undefined) return await findChanges('HEAD~')
  if (found !== null) return found
  process.stderr.write(
    'Git does not know the revision, or too many files changed. Run npm run test:full instead.\n',
  )
  return process.exit(2)
}
