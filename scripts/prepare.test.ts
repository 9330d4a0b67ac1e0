import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { expect, it } from 'vitest'

const fromGit = { _PACOTE_NO_PREPARE_: 'git+file:///swarmdeck' }

it.each([
  ['refuses a global install from Git', { ...fromGit, npm_config_global: 'true' }, 1],
  [
    'allows it with --install-links',
    { ...fromGit, npm_config_global: 'true', npm_config_install_links: 'true' },
    0,
  ],
  ['allows a local install from Git', fromGit, 0],
  ['allows a global install of a clone', { npm_config_global: 'true' }, 0],
])('%s', (_, env, code) => {
  const script = join(import.meta.dirname, 'prepare.mjs')
  const { status, stderr } = spawnSync(process.execPath, [script], { env, encoding: 'utf8' })
  expect([status, stderr.includes('Add --install-links')]).toEqual([code, code === 1])
})
