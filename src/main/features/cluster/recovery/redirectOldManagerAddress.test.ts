// Runs the scripts with a fake iptables that stores its rules in a file.
// @module-tag linux
import { execFileSync } from 'node:child_process'
import { chmodSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { removeRedirectScript, redirectCommand, addRedirectScript } from './redirectOldManagerAddress.ts'

const addresses = { told: '10.0.0.12:2377', now: '10.0.0.14:2377' }
let folder = ''
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'detour-'))
  const iptables = `#!/bin/sh
f=${folder}/rules; touch "$f"; [ "$1 $2 $3" = "-w -t nat" ] || exit 9; shift 3; verb=$1; shift
case $verb in
  -C) grep -qxF -e "$*" "$f" ;;
  -I) echo "$*" >> "$f" ;;
  -D) grep -qxF -e "$*" "$f" || exit 1; grep -vxF -e "$*" "$f" > "$f.new"; mv "$f.new" "$f" ;;
esac`
  writeFileSync(join(folder, 'iptables'), iptables)
  // Fake setsid too, so that no process outlives the test.
  writeFileSync(join(folder, 'setsid'), `#!/bin/sh\nprintf '%s' "$3" > ${folder}/later`)
  for (const each of ['iptables', 'setsid']) chmodSync(join(folder, each), 0o755)
})
afterEach(() => rmSync(folder, { recursive: true, force: true }))
const run = (script: string): string =>
  execFileSync('sh', ['-c', `${script}\nwait`], {
    encoding: 'utf8',
    env: { PATH: `${folder}:${process.env['PATH'] ?? ''}` },
  })
const rules = (): string => readFileSync(join(folder, 'rules'), 'utf8').trim()

describe('a redirect from an old address', () => {
  it('can be added and removed idempotently', () => {
    run(addRedirectScript(addresses))
    run(addRedirectScript(addresses))
    expect(rules()).toBe(
      'OUTPUT -p tcp -d 10.0.0.12 --dport 2377 -m comment --comment swarmdeck-old-address -j DNAT --to-destination 10.0.0.14:2377',
    )
    run(removeRedirectScript(addresses))
    run(removeRedirectScript(addresses))
    expect(rules()).toBe('')
  })

  it('removes itself after a delay', () => {
    run(addRedirectScript(addresses))
    expect(existsSync(join(folder, 'later'))).toBe(true)
    run(readFileSync(join(folder, 'later'), 'utf8').replace('sleep 900; ', ''))
    expect(rules()).toBe('')
  })

  it('formats a command for the user, including for IPv6', () => {
    expect(redirectCommand('close', { told: '[fd00::2]:2377', now: '[fd00::4]:2377' })).toBe(
      'ip6tables -t nat -D OUTPUT -p tcp -d fd00::2 --dport 2377 -m comment --comment swarmdeck-old-address -j DNAT --to-destination [fd00::4]:2377',
    )
  })
})
