// Unit tests are next to the code that they test. Renderer tests that need a DOM end in `.test.tsx`.
import { availableParallelism, totalmem } from 'node:os'
import react from '@vitejs/plugin-react'
import { defineConfig } from 'vitest/config'
import { platformTags } from '#testing/platform/needs.ts'

const WORKER_BYTES = 1.2e9
/** Tests spend half their time waiting for timers and child processes. */
const workers = Math.max(1, Math.min(2 * availableParallelism(), Math.floor(totalmem() / 2 / WORKER_BYTES)))

const slow = ['src/**/*.slow.test.ts']
const integration = ['src/**/*.integration.test.ts']
/** The component tests that `npm test` runs. */
const pages = ['src/renderer/**/{AddNodeDialog,OverviewPage,PlanStep,StacksPage}.test.tsx']

/** Imports take most of the time, so files share a process and its modules. Each file must clean up after itself. */
const sharedProcess = { isolate: false, environment: 'node', setupFiles: ['src/testing/testSetup.ts'] }
const withDom = {
  isolate: false,
  environment: 'jsdom',
  setupFiles: [...sharedProcess.setupFiles, 'src/testing/renderer/testSetup.ts'],
}

/**
 * Timeouts for tests on real Docker. An operation that is usually instant can take 90 seconds on the swarm
 * leader.
 */
const labTimeouts = { testTimeout: 300_000, hookTimeout: 300_000, expect: { poll: { timeout: 30_000 } } }

export default defineConfig({
  plugins: [react()],
  test: {
    tags: [
      ...platformTags,
      { name: 'core', description: 'Lab tests that `npm test -- --only core` runs.' },
      {
        name: 'data',
        description: 'Lab tests of actions that can destroy data: `npm run test:all -- --data`.',
      },
      {
        name: 'incrementalData',
        description: '`npm run test:all -- --data` also runs these with incremental backups.',
      },
    ],
    // These timeouts only catch hanging tests. They are generous, because the computer may be busy.
    testTimeout: 60_000,
    hookTimeout: 60_000,
    maxWorkers: workers,
    // `test:all` starts Vitest once for each file. Without this cache, each start would transform the whole
    // app.
    fsModuleCache: true,
    restoreMocks: true,
    unstubEnvs: true,
    unstubGlobals: true,
    projects: [
      {
        extends: true,
        test: {
          name: 'node',
          ...sharedProcess,
          include: ['src/**/*.test.ts', 'scripts/**/*.test.ts', 'e2e/{chaos,fixtures}/**/*.test.ts'],
          exclude: [...slow, ...integration],
          // These tests hardly wait, and each worker repeats the imports.
          maxWorkers: Math.ceil(workers / 2),
          sequence: { groupOrder: 1 },
        },
      },
      {
        // These tests start the whole app, take over three seconds per file, or use the lab's programs.
        extends: true,
        test: { name: 'integration', ...sharedProcess, include: integration },
      },
      {
        extends: true,
        test: { name: 'pages', ...withDom, include: pages, maxWorkers: 1, sequence: { groupOrder: 3 } },
      },
      {
        extends: true,
        test: {
          name: 'renderer',
          ...withDom,
          // These tests hardly wait, and each worker needs seconds to load and warm up React and jsdom.
          maxWorkers: Math.ceil(workers / 2),
          sequence: { groupOrder: 2 },
          include: ['src/renderer/**/*.test.tsx'],
          exclude: pages,
        },
      },
      {
        // These tests are too slow for every run. Run a module's slow tests when you change that module.
        extends: true,
        test: { name: 'slow', environment: 'node', include: slow },
      },
      {
        // Tests the production build of the browser host, and the npm package.
        extends: true,
        test: { name: 'shell', environment: 'node', include: ['e2e/shell/**/*.test.ts'] },
      },
      {
        // Needs the real test swarm. Set SWARMDECK_LAB to its folder, and SWARMDECK_LAB_NET to the first
        // three octets of its subnet.
        extends: true,
        test: {
          name: 'lab',
          ...labTimeouts,
          environment: 'node',
          include: ['e2e/lab/**/*.lab.ts'],
          setupFiles: ['src/testing/lab/resetSwarm.ts'],
          fileParallelism: false,
        },
      },
      {
        // Needs the test swarm in the virtual machine (`npm run test:all -- --vm`). Set SWARMDECK_VM to the VM's
        // folder.
        extends: true,
        test: {
          name: 'vm',
          ...labTimeouts,
          environment: 'node',
          include: ['e2e/lab/**/*.vm.ts'],
          fileParallelism: false,
        },
      },
      {
        // Needs a lab that can reach the public registries: `npm run test:all -- --templates`.
        extends: true,
        test: {
          name: 'templates',
          ...labTimeouts,
          environment: 'node',
          include: ['e2e/templates/*.test.ts'],
        },
      },
    ],
  },
})
