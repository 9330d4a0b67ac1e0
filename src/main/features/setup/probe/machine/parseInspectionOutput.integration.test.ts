// The Debian samples are recorded output. The others were written to match the real formats.
import { execFileSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { machineFacts } from '#shared/model/setup/setup.ts'
import { machineScript } from './inspectMachine.ts'
import { parseInspectionOutput } from './parseInspectionOutput.ts'
import type { MachineReading } from './inspectionResult.ts'
import { isLinux } from '#testing/platform/needs.ts'

const read = (name: string): MachineReading =>
  parseInspectionOutput(
    readFileSync(join(import.meta.dirname, '../../../../../testing/data/machines', `${name}.txt`), 'utf8'),
  )

describe('parseMachine', () => {
  it('returns valid facts for truncated output', () => {
    const whole = readFileSync(
      join(import.meta.dirname, '../../../../../testing/data/machines/debian12Manager.txt'),
      'utf8',
    )
    for (let length = 0; length < whole.length; length += 97) {
      expect(() => machineFacts.parse(parseInspectionOutput(whole.slice(0, length)).facts)).not.toThrow()
    }
    expect(parseInspectionOutput('').system).toBe('')
  })

  it('reads only the swarm ID, node ID and role from the certificate', () => {
    const { facts } = read('debian12Manager')
    expect(facts.swarm).toEqual({
      state: 'unknown',
      clusterId: 'yk86uy2rbzbn24ii5jo02bdqy',
      nodeId: 'yt3q9lw4pby9q6ff7yr5vz465',
      manager: true,
    })
    expect(facts.docker).toMatchObject({
      installed: true,
      running: true,
      permitted: true,
      version: '20.10.24',
    })
    expect(facts.root).toBe('root')
    expect(facts.modules).toEqual({ overlay: 'yes', vxlan: 'yes', ipvs: 'no', nfs: 'no' })
  })

  it('detects that Docker is not installed', () => {
    const { facts } = read('debian12Bare')
    expect(facts.docker).toMatchObject({ installed: false, running: false, version: null, liveRestore: null })
    expect(facts.swarm.state).toBe('inactive')
    expect(facts.addresses.map(({ address }) => address)).toEqual(['10.82.0.14'])
  })

  it('distinguishes docker group membership from root access', () => {
    const { facts, sudoError } = read('debian12WithoutRoot')
    expect(facts).toMatchObject({ login: 'ops', root: 'none', firewall: 'unknown' })
    expect(facts.docker.permitted).toBe(true)
    expect(sudoError).toBe('sudo is not installed')
  })

  it('lists the default route address first and omits container, VM and temporary addresses', () => {
    const { facts } = read('ubuntu2404')
    expect(facts.addresses).toEqual([
      { address: '203.0.113.14', interface: 'ens3', mtu: 1500, defaultRoute: true },
      { address: '10.40.0.14', interface: 'enp7s0', mtu: 1450, defaultRoute: false },
      { address: '10.9.0.4', interface: 'wg0', mtu: 1420, defaultRoute: false },
      { address: '2001:db8:4:1:5054:ff:fe12:3456', interface: 'ens3', mtu: 1500, defaultRoute: true },
    ])
    expect(facts).toMatchObject({ root: 'sudo', firewall: 'ufw' })
    expect(facts.disk).toEqual({ totalBytes: 100_597_760 * 1024, freeBytes: 86_016_000 * 1024 })
  })

  it('prefers the default route with the lower metric, parses VLAN names and lists aliases last', () => {
    expect(read('rocky9').facts.addresses).toEqual([
      { address: '10.120.0.31', interface: 'bond0.120', mtu: 9000, defaultRoute: true },
      { address: '10.20.0.31', interface: 'eno1', mtu: 1500, defaultRoute: false },
      { address: '10.120.0.99', interface: 'bond0.120', mtu: 9000, defaultRoute: true },
    ])
  })

  it('does not mistake Podman for Docker', () => {
    const { facts, podman } = read('rocky9')
    expect(podman).toBe(true)
    expect(facts.docker).toMatchObject({ installed: false, version: null })
    expect(facts.tools).toContain('platform-python')
  })

  it('parses BusyBox output on Alpine', () => {
    const { facts, liveRestoreInFile } = read('alpine320')
    expect(facts.addresses.map(({ address }) => address)).toEqual([
      '192.168.64.7',
      'fd5c:1:2:3:50:1aff:fe2b:3c4d',
    ])
    expect(liveRestoreInFile).toBe(true)
    expect(facts.docker.liveRestore).toBe(true)
  })

  it('detects custom nftables rules and reports unknown kernel modules', () => {
    const { facts, liveRestoreInFile } = read('leap156')
    expect(facts.firewall).toBe('nft')
    expect(facts.modules).toMatchObject({ vxlan: 'unknown', ipvs: 'unknown' })
    expect(facts.docker).toMatchObject({ installed: true, running: false, version: '24.0.7' })
    expect(liveRestoreInFile).toBe(true)
  })
})

const shells: ReadonlyArray<{ name: string; path: string; args: readonly string[] }> = [
  { name: 'dash', path: '/bin/dash', args: [] },
  { name: 'bash', path: '/bin/bash', args: [] },
  { name: 'busybox’s ash', path: '/bin/busybox', args: ['sh'] },
]

describe('the inspection script', { tags: 'linux' }, () => {
  it.each(shells.filter(({ path }) => !isLinux || existsSync(path)))('runs in $name', ({ path, args }) => {
    const output = execFileSync(path, [...args, '-c', machineScript], { encoding: 'utf8' })
    const { facts, system } = parseInspectionOutput(output)
    expect(system).toBe('Linux')
    expect(output.trim().endsWith('end .')).toBe(true)
    expect(facts.tools).toContain('tar')
    const resolvConf = existsSync('/etc/resolv.conf') ? readFileSync('/etc/resolv.conf', 'utf8') : ''
    for (const line of resolvConf.match(/^nameserver.*/gm) ?? []) expect(output).toContain(`dns ${line}\n`)
    expect(facts.memoryBytes).toBeGreaterThan(0)
    expect(facts.disk?.totalBytes).toBeGreaterThan(0)
  })
})
