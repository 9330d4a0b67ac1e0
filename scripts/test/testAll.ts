// `npm run test:all`. If the first argument names a suite below, that suite gets the other arguments. Otherwise,
// testFiles.ts gets them all. Each script lists its options.
import { argv } from 'node:process'

const SUITES = new Map<string | undefined, () => Promise<unknown>>([
  ['--chaos', () => import('./testChaos.ts')],
  ['--package', () => import('./testPackage.ts')],
  ['--templates', () => import('./testTemplates.ts')],
  ['--vm', () => import('./testVm.ts')],
  ['--windows', () => import('./testWindows.ts')],
])

const suite = SUITES.get(argv[2])
if (suite !== undefined) argv.splice(2, 1)
await (suite?.() ?? import('./testFiles.ts'))
