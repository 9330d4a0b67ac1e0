import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { assert, expect, onTestFinished, test } from 'vitest'
import {
  buildInstallScript,
  inspectScript,
  parseInspection,
  refreshScript,
  selectPackages,
} from './packageScripts.ts'

test('reads upgrades, new packages and security updates from apt', () => {
  const output = `manager apt
boot here
Inst base-files [12.4+deb12u11] (12.4+deb12u12 Debian:12.12/oldstable [amd64])
Inst libssl3 [3.0.16-1] (3.0.17-1 Debian:12.12/oldstable, Debian-Security:12/oldstable-security [amd64]) []
Inst linux-image-6.1.0-40-amd64 (6.1.153-1 Debian:12.12/oldstable [amd64])
Inst docker-ce [5:28.4.0-1] (5:28.5.2-1 Docker CE:bookworm [amd64])
Conf libssl3 (3.0.17-1 Debian:12.12/oldstable [amd64])`
  expect(parseInspection(output, '28.4.0', 'here')).toMatchObject({
    packages: [false, true, false, false].map((security) => ({ security })),
    dockerMajor: null,
    newRelease: false,
    runsSwarmdeck: true,
  })
})

test('detects package sources that point to a new distribution release', () => {
  const output = 'manager apt\nInst base-files [12.4] (13.8 Debian:13.1/stable [amd64])'
  expect(parseInspection(output, '28.4.0', null)?.newRelease).toBe(true)
})

test('holds back a new major version of Docker with its related packages', () => {
  const output =
    'manager dnf\nreboot\nrpm containerd.io 2.1.5-1\n\nrpm docker-ce 3:29.0.0-1\nrpm curl 8.1-1\nsecurity curl'
  const pending = parseInspection(output, '28.4.0', null)
  assert(pending !== null)
  expect(pending).toMatchObject({ dockerMajor: 29, rebootRequired: true })
  const { install, held } = selectPackages(pending)
  expect(install).toEqual([{ name: 'curl', version: '8.1-1', security: true }])
  expect(buildInstallScript('dnf', held)).toContain(' -y --exclude=containerd.io --exclude=docker-ce upgrade')
  expect(selectPackages(pending, true).held).toEqual([])
})

test.each([
  { id: 'amzn', chosenRelease: null, usesLatest: true },
  { id: 'amzn', chosenRelease: '2023.5.20240624', usesLatest: false },
  { id: 'rocky', chosenRelease: null, usesLatest: false },
])(
  'every dnf command selects the same release: %o',
  { tags: 'linux' },
  ({ id, chosenRelease, usesLatest }) => {
    const folder = mkdtempSync(join(tmpdir(), 'swarmdeck-dnf-'))
    onTestFinished(() => rmSync(folder, { recursive: true }))
    mkdirSync(join(folder, 'etc/dnf/vars'), { recursive: true })
    writeFileSync(join(folder, 'etc/os-release'), `ID="${id}"\n`)
    if (chosenRelease !== null) writeFileSync(join(folder, 'etc/dnf/vars/releasever'), chosenRelease)
    writeFileSync(join(folder, 'dnf'), '#!/bin/sh\necho dnf "$@"', { mode: 0o755 })
    const script = [refreshScript, inspectScript, buildInstallScript('dnf', [])].join('\n')

    const output = execFileSync('sh', ['-c', script.replaceAll(/ \/(etc|run)\//g, ' $1/')], {
      cwd: folder,
      env: { PATH: `${folder}:${process.env['PATH']}` },
      encoding: 'utf8',
      stdio: 'pipe',
    })

    expect(output.match(/^dnf .*/gm)?.map((line) => line.includes('--releasever=latest'))).toEqual(
      Array(4).fill(usesLatest),
    )
  },
)
