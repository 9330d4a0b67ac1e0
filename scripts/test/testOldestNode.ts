// `npm run test:all -- --oldest-node`: runs the built command, and the store and compression tests, on the oldest
// accepted Node.js. It needs Linux.
//   npm run test:all -- --oldest-node 24.0.0     another version
import { ensureNode } from '../../src/cli/ensureNodeVersion.ts'
import { MIN_NODE_VERSION } from '../../src/cli/supportedNode.ts'
import { runInstead } from '../../src/main/core/platform/endWithParent.mjs'
import { buildOrExit } from '../ensureBuilt.ts'
import { root } from '../nodeVersion.mjs'

const FILTERS = [
  'e2e/shell/deploy',
  'core/store/',
  'core/transfer/compression',
  'activityStore',
  'alertStore',
  'historyStore',
  'replicaChangeStore',
  'revisions/revision',
]

const version = process.argv[2] ?? `${MIN_NODE_VERSION}.0`
const node = await ensureNode(`These tests need Node.js ${version}`, process.env, version)
if (node === null) process.exit(1)
await buildOrExit()
process.exitCode = await runInstead(
  node,
  [
    'node_modules/vitest/vitest.mjs',
    'run',
    '--project=node',
    '--project=integration',
    '--project=shell',
    ...FILTERS,
  ],
  // Unit tests start worker threads from TypeScript files.
  { cwd: root, env: { ...process.env, NODE_OPTIONS: '--experimental-strip-types --no-warnings' } },
)
