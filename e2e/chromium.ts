// Finds the system's Chromium for the browser specs, because Playwright's download may be unavailable.
import { existsSync } from 'node:fs'

const candidatePaths = [
  // Prefer the headless shell. It uses a third less CPU, which matters on a machine with two cores.
  '/usr/bin/chromium-headless-shell',
  '/usr/bin/chromium',
  '/usr/bin/google-chrome',
  '/usr/bin/google-chrome-stable',
  '/Applications/Google Chrome.app/Contents/MacOS/Google Chrome',
  '/Applications/Chromium.app/Contents/MacOS/Chromium',
  'C:\\Program Files\\Google\\Chrome\\Application\\chrome.exe',
]

/** Returns the path of the executable, or null. CHROMIUM_PATH overrides the search. */
export function findChromium(env: NodeJS.ProcessEnv = process.env): string | null {
  if (env.CHROMIUM_PATH !== undefined) return existsSync(env.CHROMIUM_PATH) ? env.CHROMIUM_PATH : null
  return candidatePaths.find((each) => existsSync(each)) ?? null
}

/** Turns off background network traffic. Chromium's sandbox does not work for root, so root runs without it. */
export const chromiumFlags = [
  ...(process.getuid?.() === 0 ? ['--no-sandbox'] : []),
  '--disable-gpu',
  '--disable-quic',
  '--no-first-run',
  '--disable-background-networking',
  '--disable-component-update',
  '--disable-sync',
]
