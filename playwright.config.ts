// End-to-end specs. They run in Electron, except those tagged @browser, which test the browser host in Chromium.
// `npm test` and `npm run test:all` build and start labs first. Specs tagged @demo also run without a lab:
// `npx playwright test --grep @demo`.
import { defineConfig } from '@playwright/test'
import { chromiumFlags, findChromium } from './e2e/chromium.ts'
import type { HostOptions } from './e2e/fixtures/swarmdeck.ts'

const chromium = findChromium()
/** Set by the test scripts if Electron is unavailable. Chromium then runs every spec that does not need Electron. */
const hasElectron = process.env.SWARMDECK_NO_ELECTRON === undefined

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
    // Electron then shows its save dialog, as it does for users. Specs that read a download turn this on.
    acceptDownloads: false,
    screenshot: 'only-on-failure',
    // Recording every page takes more of two cores than the specs themselves; what a failure looked like is kept all the
    // same, in words and as a picture. To see how it came there: SWARMDECK_TRACE=1.
    trace: process.env.SWARMDECK_TRACE === undefined ? 'off' : 'retain-on-failure',
    // Nothing that turns for ever is drawn for nobody.
    contextOptions: { reducedMotion: 'reduce' },
    launchOptions: { args: chromiumFlags, ...(chromium === null ? {} : { executablePath: chromium }) },
  },
  projects: [
    ...(hasElectron
      ? [{ name: 'electron', use: { hostKind: 'desktop' } as const, grepInvert: /@browser\b/ }]
      : []),
    {
      name: 'browser',
      ...(hasElectron ? { grep: /@browser\b/ } : { testIgnore: 'desktop/**' }),
      use: {
        browserName: 'chromium',
        hostKind: 'browser',
        // What a reader's click allows, a page without a window must be told.
        permissions: ['clipboard-read', 'clipboard-write'],
      },
    },
  ],
})
