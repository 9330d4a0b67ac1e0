// @module-tag linux
import { execFileSync, spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'

const FUNCTIONS = `cd "$DPKG_ROOT"
add() { touch lib/systemd/system/$1.service etc/init.d/$1; }
activate() {
  ln -sf /lib/systemd/system/$1.service etc/systemd/system/multi-user.target.wants
  ln -sf ../init.d/$1 etc/rc2.d/S01$1
}`

/** Runs the script on a temporary root folder, where `apt-get` runs `postinst`. */
function install(setup: string, postinst: string) {
  const root = mkdtempSync(join(tmpdir(), 'swarmdeck-packages-'))
  onTestFinished(() => rmSync(root, { recursive: true }))
  const options = {
    env: { DPKG_ROOT: root, PATH: `${root}/bin:${process.env.PATH}` },
    encoding: 'utf8',
  } as const
  const sh = (script: string) => execFileSync('sh', ['-ec', `${FUNCTIONS}\n${script}`], options).trim()
  sh(`mkdir -p bin run usr/sbin lib/systemd/system etc/init.d etc/rc2.d etc/systemd/system/multi-user.target.wants
${setup}`)
  const programs = {
    'apt-get': postinst,
    'update-rc.d': '[ $2 = disable ] && mv etc/rc2.d/S01$1 etc/rc2.d/K01$1',
  }
  for (const [name, script] of Object.entries(programs))
    writeFileSync(join(root, 'bin', name), `#!/bin/sh\n${FUNCTIONS}\n${script}`, { mode: 0o755 })
  return { ...spawnSync('sh', [join(import.meta.dirname, 'installPackages.sh'), 'nginx'], options), sh }
}

test.each([0, 100])('disables only the new units if apt-get exits with %i', (code) => {
  const { status, stdout, sh } = install(
    'add ssh; activate ssh; add cron',
    `add nginx; activate nginx; activate cron; exit ${code}`,
  )
  expect([status, stdout]).toEqual([code, 'nginx.service\n'])
  expect(sh('ls etc/systemd/system/*.wants')).toBe('cron.service\nssh.service')
  expect(sh('ls etc/rc2.d')).toBe('K01nginx\nS01cron\nS01ssh')
})

test('prevents daemons from starting only during the installation', () => {
  const { sh } = install('', 'usr/sbin/policy-rc.d; echo $? >code')
  expect(sh('cat code; ls usr/sbin')).toBe('101')
})

test('keeps the system’s own policy', () => {
  expect(install('echo own >usr/sbin/policy-rc.d', '').sh('cat usr/sbin/policy-rc.d')).toBe('own')
})
