// npm runs this after each install in a clone, and when it makes a package (npm pack, or an install from Git).
import { setUp } from './setUp.mjs'

// For a global install of a Git URL, npm links to its temporary clone, deletes the clone, and reports success.
const { _PACOTE_NO_PREPARE_: gitUrl, npm_config_global, npm_config_install_links } = process.env
if (gitUrl !== undefined && npm_config_global === 'true' && npm_config_install_links !== 'true') {
  process.stderr.write(
    'npm would install only a link to a temporary folder. Add --install-links to the command.\n',
  )
  process.exit(1)
}

// npm sets npm_package_resolved only when it makes a package. Build the app in that case, because a package
// must contain it. A clone builds the app on first start.
if (process.env.npm_package_resolved !== undefined) {
  await setUp()
  const { buildOrExit } = await import('./ensureBuilt.ts')
  await buildOrExit()
}
