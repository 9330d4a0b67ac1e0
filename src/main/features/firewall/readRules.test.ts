// @module-tag linux
import { expect, it } from 'vitest'
import { createSandboxHost } from '#testing/docker/sandboxHost.ts'
import { readRules } from './readRules.ts'

const ip = `[ "$*" = '-o addr show to 10.0.0.1' ] || refuse; echo '3: eth1    inet 10.0.0.1/24 scope global eth1'`
const read = (programs: Readonly<Record<string, string>>) =>
  readRules(createSandboxHost({ ip, ...programs }), '10.0.0.1', new AbortController().signal)

it.each([
  ['active', { tool: 'ufw' }],
  ['inactive', null],
])('reads the rules of an %s ufw', async (status, frontend) => {
  const ufw = `case $* in
    status) echo 'Status: ${status}' ;;
    'show added') echo 'ufw allow from 10.0.0.2' ;;
    *) refuse ;;
  esac`
  const rules = await read({ ufw })
  expect(rules).toMatchObject({ hasUfw: true, frontend })
  expect(rules?.sections.get('ufwRules')).toBe('ufw allow from 10.0.0.2')
})

const firewalld = (state: string, printZone: string) => ({
  'firewall-cmd': `case $* in
    --state) echo '${state}' ;;
    --get-zone-of-interface=eth1) ${printZone} ;;
    --get-default-zone) echo public ;;
    --version) echo 1.3.3 ;;
    --list-all-zones) echo 'internal (active)' ;;
    *) refuse ;;
  esac`,
})

it.each([
  ['the zone of the node’s interface', 'echo internal', 'internal'],
  ['the default zone if the interface has none', 'echo no zone >&2; exit 2', 'public'],
])('reads the rules of firewalld, and uses %s', async (_, printZone, zone) => {
  const rules = await read(firewalld('running', printZone))
  expect(rules?.frontend).toEqual({ tool: 'firewalld', zone, hasPriorities: true })
  expect(rules?.sections.get('firewalldZones')).toBe('internal (active)')
})

it('ignores firewalld if it is not running', async () => {
  expect(await read(firewalld('not running', 'echo internal'))).toMatchObject({ frontend: null })
})
