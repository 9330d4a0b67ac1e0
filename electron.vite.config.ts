// Builds three bundles: main, preload and renderer. All packages are bundled, so an installed Swarmdeck has
// no dependencies.
// The main bundle contains the CLI, the Electron shell and the browser host. It also contains the workers for
// metrics history, large stack files and encryption.
// `minify` is set explicitly, because electron-vite does not minify main and preload by default.
// The preload is CommonJS (`.cjs`), because a sandboxed preload cannot be an ES module.
import { readFileSync } from 'node:fs'
import { resolve } from 'node:path'
import react from '@vitejs/plugin-react'
import { defineConfig } from 'electron-vite'
import type { Plugin } from 'vite'
import { fingerprint } from './scripts/ensureBuilt.ts'
import { manualPlugin } from './scripts/manual/renderManual.ts'

const fromRoot = (path: string) => resolve(import.meta.dirname, path)

/** Routes are nested (`/c/prod/nodes`), so asset URLs must be absolute. */
const baseAtRoot = { name: 'base-at-root', config: () => ({ base: '/' }) }

/**
 * Restricts the `*::before` and `*::after` rules in Mantine's CSS reset to Mantine's own elements. Otherwise,
 * Chromium computes two extra styles for every element. That takes a third of a table row's render time.
 */
const scopeMantineReset = {
  name: 'pseudo-elements-of-mantine',
  enforce: 'pre' as const,
  transform: (css: string, id: string) =>
    id.endsWith('@mantine/core/styles.layer.css')
      ? css.replaceAll(/^\*(?=::(before|after))/gm, ":where([class*='mantine-'])")
      : null,
}

/**
 * Replaces dockerode's BuildKit, SSH and tar modules with stubs, because Swarmdeck does not use them. Without the
 * stubs, importing dockerode would also load gRPC and ssh2. With the stubs, ssh2 loads only when other code
 * needs it.
 */
const withoutUnusedDockerodeModules = {
  name: 'without-unused-dockerode-modules',
  load: {
    filter: {
      id: /\/node_modules\/(dockerode\/lib\/(session|buildkit)|docker-modem\/lib\/ssh|tar-fs\/index)\.js$/,
    },
    handler: () => "module.exports = () => { throw new Error('This part of dockerode is not bundled.') }",
  },
}

/** Importing `node:http` reads its `WebSocket` property, which loads all of Node's fetch. That takes 40 ms. */
const httpWithoutFetch: Plugin = {
  name: 'http-without-fetch',
  transform: {
    filter: { id: /\/src\/main\//, code: 'node:http' },
    handler: (code) => ({
      code: code.replace(
        /^import (http|\{ createServer \}) from "node:http"/m,
        "const $1 = process.getBuiltinModule('node:http')",
      ),
      map: null,
    }),
  },
}

/** Emits the window icon that the desktop app uses on Linux. */
const windowIcon: Plugin = {
  name: 'window-icon',
  generateBundle() {
    this.emitFile({
      type: 'asset',
      fileName: 'icon.png',
      source: readFileSync(fromRoot('build/icons/256x256.png')),
    })
  },
}

/** Emits the ID by which the desktop app tells whether its always-on host runs the same build. */
const buildId: Plugin = {
  name: 'build-id',
  generateBundle() {
    this.emitFile({ type: 'asset', fileName: 'build-id', source: fingerprint(fromRoot('.')).slice(0, 16) })
  },
}

/** The renderer's Vite configuration. `npm run dev` uses it too. */
export const renderer = {
  root: 'src/renderer',
  plugins: [react(), baseAtRoot, scopeMantineReset, windowIcon, manualPlugin(fromRoot('.'))],
  resolve: { alias: [{ find: /^zod$/, replacement: fromRoot('src/renderer/api/zodWithoutEval.ts') }] },
  build: {
    minify: true,
    license: { fileName: 'licenses.md' },
    outDir: fromRoot('out/renderer'),
    emptyOutDir: true,
    rollupOptions: {
      input: fromRoot('src/renderer/index.html'),
      // Bundle the startup code into one file instead of 50. The main process serves these files, and each
      // request costs it time.
      output: { codeSplitting: { groups: [{ name: 'startup', tags: ['$initial' as const] }] } },
    },
  },
}

export const threads = {
  historyWorker: fromRoot('src/main/features/metrics/history/worker.ts'),
  loadWorker: fromRoot('src/main/core/compose/loadWorker.ts'),
  ageWorker: fromRoot('src/main/features/backups/encryption/ageWorker.ts'),
}

export default defineConfig({
  main: {
    plugins: [withoutUnusedDockerodeModules, httpWithoutFetch, buildId],
    build: {
      minify: true,
      sourcemap: true,
      outDir: 'out/main',
      externalizeDeps: false,
      license: { fileName: 'licenses.md' },
      rollupOptions: {
        // ssh2's native addons are optional.
        external: [/\.node$/],
        // Importing one name from a feature's `index.ts` must not load the whole feature. Two files have side effects.
        treeshake: {
          moduleSideEffects: [
            { test: /\/src\/(main|shared)\/(?!errors\.ts|.*\/v8MemoryFlags\.ts)/, sideEffects: false },
          ],
        },
        input: {
          cli: fromRoot('src/cli/index.ts'),
          index: fromRoot('src/main/index.ts'),
          headless: fromRoot('src/main/headless.ts'),
          ...threads,
        },
        output: { format: 'es', entryFileNames: '[name].js', chunkFileNames: 'chunks/[name]-[hash].js' },
      },
    },
  },
  preload: {
    build: {
      minify: true,
      outDir: 'out/preload',
      rollupOptions: {
        input: { index: fromRoot('src/preload/index.ts') },
        output: { format: 'cjs', entryFileNames: '[name].cjs' },
      },
    },
  },
  renderer,
})
