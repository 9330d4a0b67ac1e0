// End-to-end specs. By default, a spec runs in Electron against the demo engine, in `npm run test:all`. Tags change that:
//   @lab      runs against real Docker
//   @core     also runs in `npm test -- --only core`
//   @browser  runs in Chromium, on the browser host
// After a build, `npx playwright test --grep-invert @lab` runs the specs that need no lab.
import { defineConfig } from '@playwright/test'
import { chromiumFlags, findChromium } from './e2e/chromium.ts'
import type { HostOptions } from './e2e/fixtures/swarmdeck.ts'

const chromium = findChromium()
/**
 * The test scripts set SWARMDECK_NO_ELECTRON if Electron is unavailable. The specs that do not need Electron
 * then run in Chromium.
 */
const hasElectron = process.env.SWARMDECK_NO_ELECTRON === undefined

export default defineConfig<object, HostOptions>({
  testDir: 'e2e/specs',
  outputDir: 'test-results',
  // Use one worker, because specs that share a lab would interfere with each other. Do not retry, because
  // retries would hide flaky specs.
  workers: 1,
  retries: 0,
  fullyParallel: false,
  forbidOnly: process.env.CI !== undefined,
  timeout: 180_000,
  // Docker is slow on a busy machine.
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
    // With `acceptDownloads` off, Electron shows its save dialog, as it does for users. Specs that read a
    // downloaded file turn the option on.
    acceptDownloads: false,
    screenshot: 'only-on-failure',
    // Tracing is off by default, because it uses more CPU than the specs themselves. Turn it on with
    // SWARMDECK_TRACE=1.
    trace: process.env.SWARMDECK_TRACE === undefined ? 'off' : 'retain-on-failure',
    // Endless animations use a lot of CPU.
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
        // Grant clipboard access up front, because headless Chromium cannot show a permission prompt.
        permissions: ['clipboard-read', 'clipboard-write'],
      },
    },
  ],
})
