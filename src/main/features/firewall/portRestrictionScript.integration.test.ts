// @module-tag linux
import { expect, it } from 'vitest'
import { createSandboxHost } from '#testing/docker/sandboxHost.ts'
import { readAllowList, runFirewallScript } from './allowList.ts'
import { listBlockingIptablesChains, listBlockingNftChains, type Packet } from './evaluateRules.ts'
import { allowListPath, type ScriptCommand } from './portRestrictionScript.ts'
import { swarmPorts } from './swarmRules.ts'

const signal = new AbortController().signal
const UNIT = '/etc/systemd/system/swarmdeck-firewall.service'
const [OLD, NEW, STRANGER] = ['10.0.0.1', '10.0.0.2', '10.0.0.11']

const iptables = `state=/run/\${0##*/}
case $* in
  '-w -t security -S') ;;
  '-w -t security -S SWARMDECK-INPUT') [ -e $state.rules ] ;;
  '-w -t security -C INPUT -j SWARMDECK-INPUT') [ -e $state.jump ] ;;
  '-w -t security -I INPUT -j SWARMDECK-INPUT') echo '-A INPUT -j SWARMDECK-INPUT' >>$state.jump ;;
  '-w -t security -D INPUT -j SWARMDECK-INPUT') rm $state.jump ;;
  '-w -t security -'[FX]' SWARMDECK-'*) [ ! -e $state.jump ] && rm -f $state.rules ;;
  *) refuse ;;
esac`
// Without --noflush, the real program would delete the user's rules.
const restore = `[ "$*" = '-w --noflush' ] || refuse; tool=\${0##*/}; cat >/run/\${tool%-restore}.rules`

function createNode() {
  const host = createSandboxHost({
    iptables,
    ip6tables: iptables,
    'iptables-restore': restore,
    'ip6tables-restore': restore,
    systemctl: '',
    setsid: 'echo "$3" >/run/timer.new; mv /run/timer.new /run/timer',
  })
  host.write({ '/run/systemd/system/': '', '/etc/systemd/system/': '' })
  const isBlocked = (packet: Packet): boolean => {
    const state = packet.family === 4 ? '/run/iptables' : '/run/ip6tables'
    const rules = `${host.read(`${state}.rules`) ?? '*security\n'}:INPUT ACCEPT\n${host.read(`${state}.jump`)}`
    return listBlockingIptablesChains(rules, packet).length > 0
  }
  const send = (...command: ScriptCommand) => runFirewallScript(host, command, signal)
  return {
    host,
    send,
    isBlocked,
    tryRules: (id: string, ...lines: string[]) => send('try', id, '120', '4790', ...lines),
    saved: () => readAllowList(host, signal),
    /** Returns the addresses that can reach at least one swarm port. */
    admitted: (addresses = [OLD, NEW, STRANGER]) =>
      addresses.filter((source) => toPackets(source).some((packet) => !isBlocked(packet))),
  }
}

const toPackets = (source: string): Packet[] =>
  swarmPorts(4790).map((port) => ({ ...port, source, family: source.includes(':') ? 6 : 4, device: 'eth0' }))

async function createRestrictedNode() {
  const node = createNode()
  await node.tryRules('first', OLD)
  await node.send('keep', 'first')
  return node
}

it('closes only the swarm ports, over IPv4 and IPv6, to all but the listed addresses', async () => {
  const { host, tryRules, admitted, isBlocked } = createNode()
  host.write({ '/proc/net/if_inet6': '' })
  await tryRules('run', `${OLD},fd00::1`, 'extra,10.1.0.0/24')
  const allowed = [OLD, 'fd00::1', '10.1.0.7']
  expect(admitted([...allowed, STRANGER, 'fd00::2'])).toEqual(allowed)
  expect(allowed.flatMap(toPackets).filter(isBlocked)).toEqual([])
  const packet = { family: 4, source: STRANGER, proto: 'tcp' } as const
  expect(isBlocked({ ...packet, port: 22, device: 'eth0' })).toBe(false)
  expect(isBlocked({ ...packet, port: 2377, device: 'lo' })).toBe(false)
  expect(host.read('/run/iptables.rules')).toContain('--ctdir REPLY -j ACCEPT')
})

it('uses the mangle table if the kernel has no security table', async () => {
  const { host, send, tryRules, admitted } = createNode()
  host.setProgram('iptables', iptables.replaceAll('security', 'mangle'))
  await tryRules('run', OLD)
  expect(host.read('/run/iptables.rules')).toMatch(/^\*mangle\n/)
  expect(admitted()).toEqual([OLD])
  await send('remove')
  expect(admitted()).toContain(STRANGER)
})

it('removes a first restriction that is not confirmed in time', async () => {
  const { host, send, tryRules, saved, admitted } = createNode()
  await tryRules('run', NEW)
  expect(await saved()).toBeNull()
  await expect.poll(() => host.read('/run/timer')).toMatch(/^sleep 120; /)
  host.run(host.read('/run/timer') ?? '')
  expect(admitted()).toEqual([OLD, NEW, STRANGER])
  await expect(send('keep', 'run')).rejects.toThrow()
  await send('undo', 'run')
})

it('lets only the current trial keep or undo its rules', async () => {
  const { send, tryRules, saved, admitted } = await createRestrictedNode()
  await send('undo', 'first')
  await tryRules('second', NEW)
  await send('undo', 'first')
  await expect(send('keep', 'first')).rejects.toThrow('expired or were replaced')
  await expect(send('keep', 'sec')).rejects.toThrow('expired or were replaced')
  expect([admitted(), await saved()]).toEqual([[NEW], [OLD]])

  await send('undo', 'second')
  await expect(send('keep', 'second')).rejects.toThrow('expired or were replaced')
  expect([admitted(), await saved()]).toEqual([[OLD], [OLD]])
})

it('loads the saved rules at boot, before Docker starts, and ends an open trial', async () => {
  const { host, send, tryRules, admitted } = await createRestrictedNode()
  expect(host.calls()).toContain('systemctl enable swarmdeck-firewall')
  expect(host.read(UNIT)).toContain('\nBefore=docker.service\n')
  expect(host.run(`find /etc/swarmdeck-firewall -perm /022`).stdout).toBe('')
  await tryRules('second', NEW)
  host.remove('/run/iptables.jump')
  host.run(/^ExecStart=(.*)/m.exec(host.read(UNIT) ?? '')?.[1] ?? '')
  expect(admitted()).toEqual([OLD])
  await expect(send('keep', 'second')).rejects.toThrow('expired or were replaced')
})

it.each([
  ['OpenRC', '/bin/rc-update', '/etc/local.d/swarmdeck-firewall.start'],
  ['SysV init', '/etc/init.d/docker', '/etc/default/docker'],
])('loads the rules at boot with %s, until they are removed', async (_, program, bootFile) => {
  const { host, send, tryRules, admitted } = createNode()
  host.remove('/run/systemd')
  host.setProgram(
    program,
    '[ "$*" = "add local default" ] && echo enabled >/run/local # Reads /etc/default/docker',
  )
  host.write({ '/etc/local.d/': '', '/etc/default/docker': 'DOCKER_OPTS=own\n' })
  await tryRules('run', OLD)
  await send('keep', 'run')
  expect(host.exists('/run/local')).toBe(program.includes('rc-update'))
  host.remove('/run/iptables.jump')
  host.run(`sh ${bootFile} start`)
  expect(admitted()).toEqual([OLD])
  await send('remove')
  expect(host.run('cat /etc/local.d/* /etc/default/docker').stdout.trim()).toBe('DOCKER_OPTS=own')
})

it('saves nothing if the rules would be lost at boot', async () => {
  const { host, send, tryRules, saved } = createNode()
  host.remove('/run/systemd')
  await tryRules('run', NEW)
  await expect(send('keep', 'run')).rejects.toThrow('requires systemd, OpenRC or SysV init')
  expect(await saved()).toBeNull()
})

it('holds a lock while it changes the rules', async () => {
  const { host, tryRules } = createNode()
  host.setProgram('iptables-restore', 'flock -n /run/swarmdeck-firewall.lock sh -c : || true >/run/locked')
  await tryRules('run', NEW)
  expect(host.exists('/run/locked')).toBe(true)
})

it('loads no rules that it could not undo automatically', async () => {
  const { host, tryRules, admitted } = createNode()
  host.remove('/bin/setsid')
  await expect(tryRules('run', NEW)).rejects.toThrow('setsid is not installed')
  expect(admitted()).toContain(STRANGER)
})

it('allows and revokes whole lines, and saves only rules that have loaded', async () => {
  const { host, send, tryRules, saved, admitted } = await createRestrictedNode()
  await tryRules('second', STRANGER)
  await send('allow', OLD, STRANGER)
  expect([admitted(), await saved()]).toEqual([
    [OLD, STRANGER],
    [OLD, STRANGER],
  ])
  await expect(send('keep', 'second')).rejects.toThrow('expired or were replaced')
  await send('revoke', OLD)
  expect([admitted(), await saved()]).toEqual([[STRANGER], [STRANGER]])

  host.setProgram('iptables-restore', 'exit 1')
  await expect(send('allow', NEW)).rejects.toThrow()
  expect(await saved()).toEqual([STRANGER])
})

it('removes the restriction and its saved copies, but not the user’s rules', async () => {
  const { host, send, admitted } = await createRestrictedNode()
  const own = '-A INPUT -p tcp --dport 22 -j ACCEPT\n'
  host.write({ '/etc/iptables/rules.v4': `:SWARMDECK-INPUT - [0:0]\n-A INPUT -j SWARMDECK-INPUT\n${own}` })
  await send('remove')
  expect(admitted()).toContain(STRANGER)
  expect(host.read('/etc/iptables/rules.v4')).toBe(own)
  expect([UNIT, allowListPath, '/run/iptables.rules'].filter(host.exists)).toEqual([])
})

it('also uses nftables with firewalld, whose reload deletes iptables rules', async () => {
  const { host, send, tryRules } = createNode()
  host.setProgram('firewall-cmd', 'refuse')
  await expect(tryRules('run', OLD)).rejects.toThrow('need the nft command')

  host.setProgram(
    'nft',
    `case $* in
    '-f -') cat >/run/nft ;;
    'list table inet swarmdeck') [ -e /run/nft ] ;;
    'delete table inet swarmdeck') rm /run/nft ;;
    *) refuse ;;
  esac`,
  )
  await tryRules('run', `${OLD},fd00::1`)
  const rulesOf = (chain: string) => host.read('/run/nft')?.match(new RegExp(`(?<=rule .*${chain} ).*`, 'g'))
  const ruleset = [
    'table inet swarmdeck {\nchain SWARMDECK-INPUT {\ntype filter hook input priority 200; policy accept;',
    rulesOf('swarmdeck SWARMDECK-INPUT')?.map((rule) => rule.replace('counter ', '')),
    '}\nchain SWARMDECK-NODES {',
    rulesOf('swarmdeck SWARMDECK-NODES'),
  ]
  const countBlockedPorts = (source: string) =>
    toPackets(source).filter((packet) => listBlockingNftChains(ruleset.flat().join('\n'), packet).length > 0)
      .length
  expect([OLD, 'fd00::1', STRANGER, 'fd00::2'].map(countBlockedPorts)).toEqual([0, 0, 4, 4])
  await send('remove')
  expect(host.exists('/run/nft')).toBe(false)
})
