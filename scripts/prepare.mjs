// npm runs this after each install in a clone, and when it makes a package (npm pack, or an install from Git).
import { setUp } from './setUp.mjs'

// npm sets npm_package_resolved only when it makes a package. Build the app in that case, because a package
// must contain it. A clone builds the app on first start.
if (process.env.npm_package_resolved !== undefined) {
  await setUp()
  const { buildOrExit } = await import('./ensureBuilt.ts')
  await buildOrExit()
}
