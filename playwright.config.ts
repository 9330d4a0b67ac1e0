// End-to-end specs: the same ones in a real Chromium against the browser host, and in Electron where its binary is.
// The scripts of `npm test` and `npm run test:all` start labs and build first. Specs tagged @demo run without a lab, too:
// `npx playwright test --project=browser --grep @demo`.
import { defineConfig } from '@playwright/test'
import { chromiumFlags, findChromium } from './e2e/chromium.ts'
import type { HostOptions } from './e2e/fixtures/swarmdeck.ts'

const chromium = findChromium()

export default defineConfig<object, HostOptions>({
  testDir: 'e2e/specs',
  outputDir: 'test-results',
  // One spec at a time on a lab: specs cut cables and drain nodes. And no second try, because a spec that fails now and then
  // is a fault to be found.
  workers: 1,
  retries: 0,
  fullyParallel: false,
  forbidOnly: process.env.CI !== undefined,
  timeout: 180_000,
  // Patience, not speed: on a busy machine the engines of a lab take their time.
  expect: { timeout: 30_000 },
  reporter: [
    ['list'],
    ...(process.env.SWARMDECK_REPORT === undefined
      ? []
      : [['json', { outputFile: process.env.SWARMDECK_REPORT }] as const]),
  ],
  use: {
    viewport: { width: 1280, height: 800 },
    actionTimeout: 40_000,
    navigationTimeout: 60_000,
    screenshot: 'only-on-failure',
    // Recording every page takes more of two cores than the specs themselves; what a failure looked like is kept all the
    // same, in words and as a picture. To see how it came there: SWARMDECK_TRACE=1.
    trace: process.env.SWARMDECK_TRACE === undefined ? 'off' : 'retain-on-failure',
    // Nothing that turns for ever is drawn for nobody.
    contextOptions: { reducedMotion: 'reduce' },
    launchOptions: { args: chromiumFlags, ...(chromium === null ? {} : { executablePath: chromium }) },
  },
  projects: [
    {
      name: 'browser',
      use: {
        browserName: 'chromium',
        hostKind: 'browser',
        // What a reader's click allows, a page without a window must be told.
        permissions: ['clipboard-read', 'clipboard-write'],
      },
    },
    // REST and the command line belong to the browser host alone.
    { name: 'electron', use: { hostKind: 'desktop' }, grepInvert: /@browser\b/ },
  ],
})
