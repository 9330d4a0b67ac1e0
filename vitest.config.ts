// Unit tests stand beside the code they test; those of the renderer need a DOM and say so with `.test.tsx`.
import react from '@vitejs/plugin-react'
import { defineConfig } from 'vitest/config'

const slow = ['src/**/*.slow.test.ts']
/** These run the shell scripts that Swarmdeck sends to Linux nodes, or need other POSIX tools. */
const posixOnly = [
  'src/main/features/apps/previews/tendPreviews.test.ts',
  'src/main/features/cluster/{detour,newCluster,backups/adoptedBackups}.test.ts',
  'src/main/features/cluster/raftState/{job*,look,transfer}.test.ts',
  'src/main/core/hosts/{shellOver,sudoPassword}.test.ts',
  'src/main/core/logs/searchPast.test.ts',
  'src/main/features/metrics/readerProgram.test.ts',
  'src/main/features/nodes/network/overlay/overlayScript.test.ts',
  'src/main/features/operations/cutOffForcing.test.ts',
  'src/main/features/standalone/{composeScript,lentLogins,lookThere}.test.ts',
  'src/main/features/storage/{copyScript,shareTest/testScript}.test.ts',
]

/** Milliseconds, for tests on real machines: a leader may take a minute and a half for what it mostly does at once. */
const patient = { testTimeout: 300_000, hookTimeout: 300_000 }

export default defineConfig({
  plugins: [react()],
  test: {
    tags: [
      { name: 'core', description: 'Lab tests that every `npm test` runs.' },
      { name: 'data', description: 'Lab tests of actions that can destroy data: `npm run test:data`.' },
    ],
    // No test's speed is judged: this only ends one that hangs, on a machine that does three other things meanwhile.
    testTimeout: 60_000,
    hookTimeout: 60_000,
    // Half of the time tests wait for programs that they started: no processor is left free for that.
    maxWorkers: '100%',
    restoreMocks: true,
    unstubEnvs: true,
    unstubGlobals: true,
    projects: [
      {
        extends: true,
        test: {
          name: 'node',
          // Files share a process, and what they import: most of their time goes to that. None leaves anything behind.
          isolate: false,
          environment: 'node',
          include: ['src/**/*.test.ts', 'scripts/**/*.test.ts', 'e2e/{chaos,fixtures}/**/*.test.ts'],
          exclude: process.platform === 'win32' ? [...slow, ...posixOnly] : slow,
          setupFiles: ['src/testing/testSetup.ts'],
        },
      },
      {
        extends: true,
        test: {
          name: 'renderer',
          isolate: false,
          environment: 'jsdom',
          include: ['src/renderer/**/*.test.tsx'],
          setupFiles: ['src/testing/testSetup.ts', 'src/testing/renderer/testSetup.ts'],
        },
      },
      {
        // Worth keeping, and too slow for every run: a room's own when that room changes.
        extends: true,
        test: { name: 'slow', environment: 'node', include: slow },
      },
      {
        // The built browser host and the npm package.
        extends: true,
        test: { name: 'shell', environment: 'node', include: ['e2e/shell/**/*.test.ts'] },
      },
      {
        // Needs the real swarm lab: SWARMDECK_LAB names its folder, SWARMDECK_LAB_NET its first three octets.
        extends: true,
        test: {
          name: 'lab',
          ...patient,
          environment: 'node',
          include: ['src/**/*.lab.ts'],
          setupFiles: ['src/testing/lab/wholeSwarm.ts'],
          fileParallelism: false,
        },
      },
      {
        // Needs the swarm in the virtual machine (npm run test:vm): SWARMDECK_VM names its folder.
        extends: true,
        test: {
          name: 'vm',
          ...patient,
          environment: 'node',
          include: ['src/**/*.vm.ts'],
          fileParallelism: false,
        },
      },
      {
        // Needs a lab that can reach the public registries: `npm run test:templates`.
        extends: true,
        test: { name: 'templates', ...patient, environment: 'node', include: ['e2e/templates/*.test.ts'] },
      },
    ],
  },
})
