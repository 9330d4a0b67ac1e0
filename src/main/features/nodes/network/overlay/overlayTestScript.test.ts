// Runs the real fetch script in a shell, with a fake `nc` command instead of a network.
// @module-tag linux
import { execFileSync } from 'node:child_process'
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { buildFetchScript, parseFetchResults } from './overlayTestScript.ts'

let folder: string
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'overlay-script-'))
})
afterEach(() => rmSync(folder, { recursive: true }))

/** @param lost number of large responses to drop */
function runFetch(lost: number): string | undefined {
  const nc = [
    '#!/bin/sh',
    'read -r line',
    `case $line in *small*) echo swarmdeck; exit ;; esac`,
    `echo . >> ${folder}/asked`,
    `[ "$(wc -l < ${folder}/asked)" -le ${lost} ] || head -c 8192 /dev/zero`,
  ]
  writeFileSync(join(folder, 'nc'), `${nc.join('\n')}\n`)
  chmodSync(join(folder, 'nc'), 0o755)
  const env = { PATH: `${folder}:/usr/bin:/bin` }
  const output = execFileSync('sh', ['-c', buildFetchScript(['10.0.1.3'], 2)], { env, encoding: 'utf8' })
  return parseFetchResults(output)[0]?.result
}

it('distinguishes a network that drops large packets from one that came up during the test', () => {
  expect(runFetch(0)).toBe('whole')
  rmSync(join(folder, 'asked'))
  expect(runFetch(2)).toBe('whole')
  rmSync(join(folder, 'asked'))
  expect(runFetch(99)).toBe('small')
})
