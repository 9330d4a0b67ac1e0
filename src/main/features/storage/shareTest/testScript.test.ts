// Runs the real scripts in a local shell.
// @module-tag linux
import { execFile } from 'node:child_process'
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { share } from '#shared/model/data/networkShare.ts'
import {
  mountPoint,
  describeOutcome,
  portOf,
  parsePortOutput,
  parseShareOutput,
  shareScript,
} from './testScript.ts'

const nfs = share.parse({ kind: 'nfs', server: '10.0.0.5', path: '/srv/data' })
let folder = ''
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'share-'))
})
afterEach(() => {
  rmSync(folder, { recursive: true, force: true })
})

const run = (script: string): Promise<{ code: number; output: string }> =>
  new Promise((resolve) => {
    const local = script.replaceAll(mountPoint, folder)
    const child = execFile('sh', ['-c', local], (_, stdout, stderr) =>
      resolve({ code: child.exitCode ?? 0, output: stdout + stderr }),
    )
  })

describe('the share test script', () => {
  it('writes, reads back, measures and cleans up', async () => {
    const { code, output } = await run(shareScript(nfs))
    const result = parseShareOutput(output, code)
    expect(result).toMatchObject({ outcome: 'ok', message: null })
    expect(result.writeBytesPerSecond).toBeGreaterThan(0)
    expect(result.latencyMs).toBeGreaterThanOrEqual(0)
    expect(readdirSync(folder)).toEqual([])
  })

  it('only lists a read-only share', async () => {
    writeFileSync(join(folder, 'there'), '')
    const { code, output } = await run(shareScript({ ...nfs, readOnly: true }))
    expect(parseShareOutput(output, code)).toMatchObject({ outcome: 'ok', writeBytesPerSecond: null })
    expect(readdirSync(folder)).toEqual(['there'])
  })

  it('reports a failed write with the system error', async () => {
    rmSync(folder, { recursive: true })
    const { code, output } = await run(
      `mkdir -p ${mountPoint}; ${shareScript(nfs).replace('of="$f" conv', 'of=/dev/full conv')}`,
    )
    mkdirSync(folder, { recursive: true })
    const result = parseShareOutput(output, code)
    expect(result.outcome).toBe('no-space')
    expect(result.message).toMatch(/No space left/)
  })

  it('detects a nearly full share from dd’s output', async () => {
    const full = shareScript(nfs).replace('of="$f" bs=1048576', 'of=/dev/full bs=1048576')
    const { code, output } = await run(full)
    expect(code).toBe(0)
    expect(parseShareOutput(output, code)).toMatchObject({
      outcome: 'no-space',
      message: expect.stringContaining('No space left'),
      writeBytesPerSecond: null,
    })
    const quota = "share small dd: error writing '/x': Disk quota exceeded\nshare written"
    expect(parseShareOutput(quota, null).outcome).toBe('no-space')
  })

  it('detects root_squash by a refused chown', async () => {
    const withChown = async (status: number) =>
      parseShareOutput((await run(`chown() { return ${status}; }\n${shareScript(nfs)}`)).output, 0)
    expect(await withChown(1)).toMatchObject({ outcome: 'ok', rootSquash: true })
    expect((await withChown(0)).rootSquash).toBeUndefined()
  })

  it('parses timings from both GNU and BusyBox dd', () => {
    const busybox = 'share large 16777216 bytes (16.0MB) copied, 0.500000 seconds, 32.0MB/s\nshare written'
    expect(parseShareOutput(busybox, null).writeBytesPerSecond).toBe(33_554_432)
    const small = [4, 1, 3, 2, 5].map((ms) => `share small 512 bytes copied, 0.00${ms} s, 1 kB/s`).join('\n')
    expect(parseShareOutput(small, null).latencyMs).toBe(3)
  })

  it('distinguishes timed-out, refused and open ports', async () => {
    expect(parsePortOutput('port said nc: timed out')).toMatchObject({ kind: 'closed', outcome: 'silent' })
    expect(
      parsePortOutput("port said nc: can't connect to remote host (10.0.0.5): Connection refused"),
    ).toMatchObject({ outcome: 'refused' })
    expect(parsePortOutput("port said nc: bad address 'nas'")).toMatchObject({ outcome: 'no-such-server' })
    expect(parsePortOutput('port open')).toEqual({ kind: 'open' })
    expect(parsePortOutput('port unknown no nc')).toEqual({ kind: 'unknown' })
  })

  it('checks the port that the mount will use', () => {
    expect(portOf(nfs)).toBe(2049)
    expect(portOf({ ...nfs, extra: 'port=12049' })).toBe(12_049)
    expect(portOf({ ...nfs, extra: 'proto=udp' })).toBeNull()
    expect(portOf(share.parse({ kind: 'cifs', server: 'files', share: 'team' }))).toBe(445)
  })

  it('describes each outcome in a sentence', () => {
    expect(describeOutcome('read-only', nfs, '')).toBe(
      'Mounted and readable, but not writable because the export is read-only',
    )
    expect(describeOutcome('denied', nfs, 'it is refused')).toMatch(/^It is refused.*no_root_squash$/)
    expect(describeOutcome('ok', nfs, '')).toBe('Mounted; write and read tests passed as root')
  })
})
