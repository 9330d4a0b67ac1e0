// @module-tag linux
import { execFileSync } from 'node:child_process'
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  utimesSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { serviceCommand } from './dockerServiceCommands.ts'
import { guardScript, dockerRestartScript, cleanupScript } from './dockerRestartScript.ts'
import { changes } from '../../features/cluster/raftState/stateChangeScripts.ts'
import { inspectRaftNode, parseInspection, assertFreeSpace, requireDockerService } from './inspectNode.ts'
import { processFunctions, inspectScript } from './inspectScript.ts'
import { createFlakyShell } from '#testing/cluster/shellFixture.ts'

const { signal } = new AbortController()
const shells = ['sh', 'bash --posix', 'busybox sh'].filter((shell) =>
  ['/bin', '/usr/bin'].some((dir) => existsSync(join(dir, shell.split(' ')[0] ?? ''))),
)
const certificate = join(import.meta.dirname, '../../../testing/data/raft', 'locked-node.crt')
const saved =
  '{"LocalAddr":"","ListenAddr":"0.0.0.0:2377","AdvertiseAddr":"10.0.0.11:2377","DataPathAddr":""}'

describe.each(shells)('inspecting a node with %s', { timeout: 30_000 }, (shell) => {
  let root = ''
  const inspect = async () => inspectRaftNode(await createFlakyShell(shell).shell(signal), root, signal)
  beforeEach(() => {
    root = join(mkdtempSync(join(tmpdir(), 'swarmdeck-look-')), 'a docker root')
    mkdirSync(root)
  })
  afterEach(() => rmSync(join(root, '..'), { recursive: true, force: true }))

  it('reports the state size, addresses and key encryption of a manager', async () => {
    for (const folder of ['raft', 'certificates']) mkdirSync(join(root, 'swarm', folder), { recursive: true })
    writeFileSync(join(root, 'swarm', 'raft', 'wal'), Buffer.alloc(300_000, 1))
    copyFileSync(certificate, join(root, 'swarm', 'certificates', 'swarm-node.crt'))
    writeFileSync(
      join(root, 'swarm', 'certificates', 'swarm-node.key'),
      '-----BEGIN ENCRYPTED PRIVATE KEY-----',
    )
    writeFileSync(join(root, 'swarm', 'docker-state.json'), `${saved}\n`)
    const machine = await inspect()
    expect(machine).toMatchObject({
      rootDir: root,
      member: true,
      locked: true,
      expired: Date.now() > Date.parse('2027-02-18T17:26:00Z'),
      missingTools: [],
      saved: { listen: '0.0.0.0:2377', advertise: '10.0.0.11:2377', dataPath: '' },
    })
    expect(machine.stateBytes).toBeGreaterThan(300_000)
    expect(machine.freeBytes).toBeGreaterThan(0)
  })

  it('does not mistake an empty swarm folder for swarm state', async () => {
    mkdirSync(join(root, 'swarm'))
    expect(await inspect()).toMatchObject({ member: false, locked: false, stateBytes: null, saved: null })
  })

  it('deletes only stale working directories', async () => {
    const old = new Date(Date.now() - 5 * 3600_000)
    for (const name of ['swarmdeck-aaaaaa', 'swarmdeck-bbbbbb', 'swarmdeck-cccccc', 'volumes']) {
      mkdirSync(join(root, name))
      writeFileSync(join(root, name, 'swarm'), 'keys')
    }
    const name = execFileSync('sh', ['-c', `${processFunctions}\nprocess_identity ${process.pid}`])
    writeFileSync(join(root, 'swarmdeck-bbbbbb', 'busy'), name)
    for (const name of ['swarmdeck-aaaaaa', 'swarmdeck-bbbbbb', 'volumes'])
      utimesSync(join(root, name), old, old)
    await inspect()
    const remaining = ['swarmdeck-aaaaaa', 'swarmdeck-bbbbbb', 'swarmdeck-cccccc', 'volumes'].filter((name) =>
      existsSync(join(root, name)),
    )
    expect(remaining).toEqual(['swarmdeck-bbbbbb', 'swarmdeck-cccccc', 'volumes'])
  })

  it.each([
    ['the inspection', inspectScript('/var/lib/docker')],
    ['the guard', guardScript],
    ['the keeper', cleanupScript],
    ...(['nothing', 'copy', 'unready'] as const).map((name) => [
      name,
      dockerRestartScript({ rootDir: "/a'b", service: { kind: 'sysv' }, ...changes[name] }),
    ]),
    [
      'ready',
      dockerRestartScript({
        rootDir: '/d',
        service: { kind: 'openrc' },
        ...changes.ready({ locked: true, outside: true }),
      }),
    ],
    [
      'replace',
      dockerRestartScript({ rootDir: '/d', service: { kind: 'openrc' }, ...changes.replace('swarm.before') }),
    ],
    [
      'putBack',
      dockerRestartScript({ rootDir: '/d', service: { kind: 'initd' }, ...changes.putBack('swarm.before') }),
    ],
  ])('has valid syntax in the script for %s', (_, script) => {
    const [program = 'sh', ...flags] = shell.split(' ')
    execFileSync(program, [...flags, '-n'], { input: script })
  })
})

describe('inspection results', () => {
  const parse = (output: string) => parseInspection('/var/lib/docker', output)

  it('checks certificate expiry against the clock of the node', () => {
    const pem = readFileSync(certificate, 'utf8').replaceAll('\n', '|')
    const at = (date: string): boolean =>
      parse(`member yes\ncertificate ${pem}\nclock ${Date.parse(date) / 1000}\n`).expired
    expect([at('2027-02-18T17:25:00Z'), at('2027-02-18T17:27:00Z')]).toEqual([false, true])
    expect(parse('member yes\ncertificate x|\nclock 1\n').expired).toBe(false)
  })

  it('lists socket units before the service in systemctl commands', () => {
    const machine = parse('service systemd\nunit snap.docker.dockerd.service\nunit docker.socket\n')
    const service = requireDockerService(machine, 'node1')
    expect(serviceCommand(service, 'stop')).toBe('systemctl stop docker.socket snap.docker.dockerd.service')
    expect(serviceCommand(requireDockerService(parse('service openrc'), 'node1'), 'start')).toBe(
      'rc-service docker start',
    )
    expect(serviceCommand(requireDockerService(parse('service sysv'), 'node1'), 'stop')).toBe(
      'service docker stop',
    )
  })

  it('rejects a node with an unknown init system or missing tools', () => {
    expect(() => requireDockerService(parse(''), 'node1')).toThrow(
      'cannot determine how to stop and start Docker on node1',
    )
    expect(() => requireDockerService(parse('service sysv\nmissing tar\nmissing gzip'), 'node1')).toThrow(
      'tar, gzip',
    )
  })

  it('rejects a node without enough disk space', () => {
    expect(() => assertFreeSpace(parse('free 1024'), 2_000_000, 'node1')).toThrow(
      '1 MiB free, but 2 MiB is needed',
    )
    expect(() => assertFreeSpace(parse('free 2048'), 2_000_000, 'node1')).not.toThrow()
    expect(() => assertFreeSpace(parse(''), 2_000_000, 'node1')).not.toThrow()
  })

  it('lists the default route address first and removes duplicates', () => {
    expect(parse('address 10.0.0.11\naddress 192.168.1.2\naddress 10.0.0.11').addresses).toEqual([
      '10.0.0.11',
      '192.168.1.2',
    ])
  })
})
