// @module-tag linux
import { expect, it } from 'vitest'
import { createSandboxHost } from '#testing/docker/sandboxHost.ts'
import { applySwarmRules, deleteTaggedRules } from './applySwarmRules.ts'
import { buildServerFix } from './firewallFixes.ts'
import { readRules } from './readRules.ts'
import { UNSAVED_RULES_WARNING } from './saveRules.ts'

const signal = new AbortController().signal
const FILE = '/etc/iptables/rules.v4'
const PEER = '10.0.0.2'
const node = { address: '10.0.0.1', manager: true, hostname: 'node1' }
const swarm = { members: [node, { address: PEER, manager: true }], dataPathPort: 4789 }
const original = `# Written by the provider
*raw
:PREROUTING ACCEPT [0:0]
COMMIT
*filter
:INPUT ACCEPT [0:0]
-A INPUT -j REJECT
-A OUTPUT -p tcp --dport 3260 -j ACCEPT
COMMIT
`

/** A node with netfilter-persistent and an inactive ufw. fail2ban has added a rule that is not in the file. */
function createNode(programs: Readonly<Record<string, string>> = {}, saved = original) {
  const host = createSandboxHost({
    ufw: 'echo Status: inactive',
    systemctl: `[ "$*" = '-q is-enabled netfilter-persistent' ]`,
    iptables: String.raw`[ "$1 $2 $3" = '-I INPUT 1' ] || refuse
      shift 3; echo "-A INPUT $*" | sed -E 's|INPUT (.*) -s (\S+)|INPUT -s \2/32 \1|' >>/run/rules`,
    'iptables-save': String.raw`printf '*filter\n:INPUT ACCEPT [0:0]\n'
      { cat /run/rules; echo '-A INPUT -s 192.0.2.9/32 -j f2b-sshd'; echo '-A INPUT -j REJECT'; } |
        if [ "$1" = -c ]; then sed 's/^/[0:0] /'; else cat; fi`,
    'iptables-restore': `[ "$*" = '-w --test' ] || refuse`,
    ...programs,
  })
  host.write({ '/run/systemd/system/': '', '/run/rules': '', [FILE]: saved })
  const read = async () => (await readRules(host, '', signal))!
  const buildFix = async () => {
    const drop = {
      rule: '',
      isConfirmed: true,
      place: { tool: 'iptables', table: 'filter', chain: 'INPUT' },
    } as const
    const route = {
      peer: PEER,
      proto: 'tcp',
      port: 2377,
      direction: 'in',
      drop,
      rules: await read(),
    } as const
    return buildServerFix(node, [{ ...route, at: { id: 'm1', name: 'node1', address: node.address } }], swarm)
  }
  const apply = () => applySwarmRules(host, node, swarm, { isSetup: true, signal })
  const getExpectedFile = () =>
    original.replace(/COMMIT\n$/, `${host.read('/run/rules')?.replaceAll(/^-A/gm, '-I')}COMMIT\n`)
  return { host, read, buildFix, apply, getExpectedFile }
}

it('saves only its own rules, once, as part of the setup’s fix', async () => {
  const { host, buildFix, apply, getExpectedFile } = createNode()
  const fix = await buildFix()
  expect(fix?.restartWarning).toBeUndefined()
  expect(host.run(['set -e', ...(fix?.commands ?? [])].join('\n')).code).toBe(0)
  expect(host.read(FILE)?.match(/swarmdeck-node/g)).toHaveLength(5)
  host.run(fix?.commands.at(-1) ?? '')
  expect(host.read(FILE)).toBe(getExpectedFile())
  expect(await apply()).toEqual({ commands: [], warnings: [] })
})

it('keeps the file and warns if the result is invalid, and saves the rules at the next attempt', async () => {
  const { host, apply, getExpectedFile } = createNode({ 'iptables-restore': 'exit 1' })
  expect((await apply())?.warnings).toEqual([`node1: ${UNSAVED_RULES_WARNING}`])
  expect(host.read(FILE)).toBe(original)

  host.setProgram('iptables-restore', '')
  expect(await apply()).toEqual({ commands: [], warnings: [] })
  expect(host.read(FILE)).toBe(getExpectedFile())
})

it('warns if the command succeeds without saving the rules', async () => {
  expect((await createNode({ mv: '' }).apply())?.warnings).toHaveLength(1)
})

it.each([
  ['its service is disabled', { systemctl: 'exit 1' }, original],
  ['it blocks nothing', {}, original.replace('-A INPUT -j REJECT', '# -A INPUT -j REJECT')],
  ['it lacks the chain', {}, original.replace(':INPUT', ':OUTPUT')],
])('warns and does not change the file if %s', async (_, programs, saved) => {
  const { host, buildFix, apply } = createNode(programs, saved)
  expect((await buildFix())?.restartWarning).toBe(UNSAVED_RULES_WARNING)
  expect((await apply())?.warnings).toHaveLength(1)
  expect(host.read(FILE)).toBe(saved)
})

it('finds the file without systemd', async () => {
  const { host, read } = createNode()
  host.remove('/run/systemd')
  expect((await read()).bootFiles.size).toBe(0)
  host.write({ '/etc/rcS.d/S01netfilter-persistent': '' })
  expect((await read()).bootFiles.get('iptables')?.path).toBe(FILE)
})

it('deletes a removed node’s saved rules, even if they are no longer active', async () => {
  const { host, read, apply } = createNode()
  await apply()
  host.write({ '/run/rules': '' })
  await deleteTaggedRules(host, await read(), (peer) => peer === PEER, signal)
  expect(host.read(FILE)).toBe(original)
})
