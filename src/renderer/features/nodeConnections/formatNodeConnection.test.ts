import { describe, expect, it } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { linkCommand, linkStatus, describeRootAccess, listRouteAttempts } from './formatNodeConnection.ts'
import { formatSystemInfo } from '../nodes/formatSystemInfo.ts'
import { machine, nodeConnectionInfo } from '#testing/renderer/nodeFixtures.ts'

const failed = (error: AppError) =>
  ({ state: 'failed', testedAt: '2026-01-01T10:00:00.000Z', error: error.toData() }) as const

describe('a node connection', () => {
  it('is not shown as failed if no connection method is available', () => {
    expect(linkStatus(failed(new AppError('nodeLink.none', 'x')))).toEqual({ status: 'idle', word: 'None' })
    expect(linkStatus(failed(new AppError('ssh.hostKeyUnknown', 'x'))).status).toBe('warn')
    expect(linkStatus(failed(new AppError('ssh.unreachable', 'x')))).toEqual({
      status: 'bad',
      word: 'Failed',
    })
  })
  it('has no root access if it cannot run commands', () => {
    expect(describeRootAccess('none', 'tls a:2376')).toBe('No: this connection type cannot run commands')
    expect(describeRootAccess('none', 'ops@a')).toMatch(/no root or sudo access/)
  })
  it('lists its attempts only if several connection methods were tried', () => {
    const attempts = [
      { way: 'direct', address: 'root@a', code: 'ssh.unreachable', message: 'a is not responding.' },
      { way: 'throughManager', address: 'root@a through root@m', code: 'timeout', message: 'Not connected.' },
    ]
    const link = (details: object) =>
      nodeConnectionInfo({ state: failed(new AppError('ssh.unreachable', 'x', { details: { ...details } })) })
    expect(listRouteAttempts(link({ tried: attempts }))).toEqual([
      { way: 'Direct', address: 'root@a', message: 'a is not responding.' },
      { way: 'Through the manager', address: 'root@a through root@m', message: 'Not connected.' },
    ])
    expect(listRouteAttempts(link({ tried: attempts.slice(0, 1) }))).toEqual([])
    expect(listRouteAttempts(link({ tried: 'nonsense' }))).toEqual([])
    expect(listRouteAttempts(nodeConnectionInfo())).toEqual([])
  })
  it.each([
    ['root@10.0.0.2', 'ssh root@10.0.0.2 docker info'],
    ['root@10.0.0.2:2222', 'ssh ssh://root@10.0.0.2:2222 docker info'],
    ['root@fd00::5', 'ssh root@fd00::5 docker info'],
    ['root@[fd00::5]:2222', "ssh 'ssh://root@[fd00::5]:2222' docker info"],
    ['ops@a through me@b:2222, ops@c', 'ssh -J me@b:2222,ops@c ops@a docker info'],
    ['tls a:2376', 'docker -H tcp://a:2376 --tlsverify info'],
    ['local /run/docker.sock', 'docker info'],
  ])('to %s has the command %s', (address, command) => {
    expect(linkCommand({ address })).toBe(command)
  })
})

describe('machineFacts', () => {
  const now = Date.parse('2026-02-01T00:00:00.000Z')
  const read = (overrides: Parameters<typeof machine>[0], at = now) =>
    Object.fromEntries(
      formatSystemInfo(machine(overrides), at).map(({ label, value, isWarning }) => [
        label,
        isWarning ? `! ${value}` : value,
      ]),
    )
  it('formats all values', () => {
    expect(read({})).toEqual({
      Certificate: expect.stringMatching(/^59 d left, until 1 Apr 2026/),
      Kernel: '6.1.0',
      'Storage driver': 'overlay2, in /var/lib/docker',
      Disk: '40 GiB free of 100 GiB',
      Uptime: '1 d 1 h',
      Clock: 'In sync',
      Containers: '3 of 5 containers running',
    })
  })
  it('warns about overdue and expired certificates', () => {
    expect(read({}, Date.parse('2026-03-25T00:00:00.000Z'))['Certificate']).toMatch(/^! 7 d left/)
    expect(read({}, Date.parse('2026-04-02T00:00:00.000Z'))['Certificate']).toMatch(
      /^! Expired on 1 Apr 2026/,
    )
    const short = { from: '2026-01-31T00:00:00.000Z', until: '2026-02-03T00:00:00.000Z' }
    expect(read({ certificate: short })['Certificate']).toMatch(/^2 d left/)
  })
  it('warns about a full disk and clock skew', () => {
    expect(read({ disk: { totalBytes: 100 * 2 ** 30, freeBytes: 5 * 2 ** 30 } })['Disk']).toBe(
      '! 5 GiB free of 100 GiB',
    )
    expect(read({ clockOffsetMs: 1200 })['Clock']).toBe('1.2 s ahead of this computer')
    expect(read({ clockOffsetMs: -90_000 })['Clock']).toBe('! 1 min 30 s behind this computer')
  })
  it('shows the directory and the disk of a separate image store', () => {
    const disk = { totalBytes: 20 * 2 ** 30, freeBytes: 2 ** 30 }
    expect(read({ storageDriver: 'overlayfs', imageStore: { dir: '/images', disk } })).toMatchObject({
      'Storage driver': 'overlayfs, in /images',
      Disk: '40 GiB free of 100 GiB',
      'Image disk': '! 1 GiB free of 20 GiB',
    })
  })
  it('shows missing values as unknown', () => {
    const nothing = machine({
      certificate: null,
      kernel: null,
      storageDriver: null,
      disk: null,
      uptimeSeconds: null,
      clockOffsetMs: null,
      containers: null,
    })
    expect(formatSystemInfo(nothing, now).map(({ value }) => value)).toEqual(
      Array.from({ length: 7 }, () => 'Unknown'),
    )
  })
})
