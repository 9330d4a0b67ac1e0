// install.lab.ts runs the inspection on a supported server. These tests cover the servers that the lab lacks.
import { expect, it } from 'vitest'
import { ScriptLines } from '#core/hosts/scriptOutputLines.ts'
import { SERVE_OPTIONS } from '#core/platform/servicePaths.ts'
import { describeLowMemory, planInstallation } from './inspectServer.ts'

const disk = (freeKiB: number, mount = '/') => `/dev/sda1 9000000 100 ${freeKiB} 50% ${mount}`
const supported = {
  system: 'Linux',
  machine: 'aarch64',
  systemd: 'yes',
  glibc: '2.28',
  installDisk: disk(290_000),
  dataDisk: disk(290_000),
}
const serverWith = (changes: Record<string, string>) => {
  const text = Object.entries({ ...supported, ...changes }).map((line) => line.join(' '))
  return { name: 'server', lines: new ScriptLines(text.join('\n')) }
}
const plan = (changes: Record<string, string>) => planInstallation(serverWith(changes))

it.each([
  [{ machine: 'armv7l' }, 'it runs Linux on armv7l'],
  [{ machine: 'aarch64', bits: '32' }, 'its system is 32-bit'],
  [{ system: 'Darwin' }, 'it runs Darwin'],
  [{ systemd: '' }, 'does not use systemd'],
  [{ glibc: '2.9' }, 'glibc 2.28'],
  [{ glibc: '' }, 'glibc 2.28'],
  [{ missing: 'gzip' }, 'lacks gzip'],
  [{ readOnly: '/usr/local/lib' }, '/usr/local/lib is read-only'],
  [{ dataKiB: '50000' }, 'but needs 342 MB'],
  [{ dataDisk: disk(1000, '/my disk') }, 'only 1 MB free on /my disk, but needs 100 MB'],
  [{ user: 'ops', command: '/usr/bin/node /opt/cli.js serve --port 80 --data /srv' }, 'custom unit'],
  [{ dataElsewhere: 'yes' }, 'custom unit or data folder'],
])('refuses a server with %o', (changes, message) => {
  expect(() => plan(changes)).toThrow(message)
})

it('warns about low memory, but allows the install', () => {
  const low = { memory: '400000 kB', swap: '0 kB' }
  expect(describeLowMemory(serverWith(low))).toMatch(/409 MB of free memory.*500 MB/)
  expect(() => plan(low)).not.toThrow()
})

it.each<Record<string, string>>([
  {},
  { memory: '500000 kB' },
  { memory: '400000 kB', swap: '100000 kB' },
  { memory: '400000 kB', command: 'node cli.js serve' },
])('does not warn about memory with %o', (changes) => {
  expect(describeLowMemory(serverWith(changes))).toBeNull()
})

it('keeps the port and account of an existing service', () => {
  const command = `/usr/bin/node /opt/out/main/cli.js serve --port 7781 ${SERVE_OPTIONS}`
  expect(plan({ command, user: 'ops', listening: (7781).toString(16) })).toEqual({
    architecture: 'arm64',
    hasNode: false,
    port: 7781,
    user: 'ops',
  })
})

it.each([
  [{ lacksLibatomic: 'apt-get' }, 'apt-get update && apt-get install -y libatomic1'],
  [{ lacksLibatomic: 'dnf', sudo: 'ops' }, 'sudo dnf install -y libatomic'],
  [{ lacksLibatomic: 'unknown' }, null],
])('refuses a server with %o, and offers %s', (changes, command) => {
  const fixes = command === null ? [] : [{ kind: 'shell', command, node: 'server' }]
  expect(() => plan(changes)).toThrow(expect.objectContaining({ code: 'input.invalid', fixes }))
})
