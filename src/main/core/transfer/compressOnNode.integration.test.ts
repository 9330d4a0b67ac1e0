// Runs the node's scripts in the local shell, with a fake `docker` command and a fake Docker API.
import { randomBytes } from 'node:crypto'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { zstdCompressSync, zstdDecompressSync } from 'node:zlib'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import type { Engine } from '../docker/engine.ts'
import type { Host, Shell } from '../hosts/host.ts'
import { localDeps } from '#testing/docker/hostFixture.ts'
import { openHost } from '../hosts/openHost.ts'
import { fakeEngine, handshake, type FakeEngine } from '#testing/engine/fakeEngine.ts'
import { compressedExec, type NodeCompressor } from './compressOnNode.ts'
import { readArchive } from '../../features/backups/volumeFiles.ts'

const { signal } = new AbortController()
const archive = Buffer.concat([randomBytes(3 * 2 ** 20), Buffer.alloc(1024)])

describe('compression on the node', { tags: 'linux' }, () => {
  let folder: string
  let host: Host
  let shell: Shell
  let engine: Engine
  let fake: FakeEngine
  const program = (name: string, script: string): void =>
    writeFileSync(join(folder, name), `#!/bin/sh\ncd "${folder}" || exit 99\n${script}\n`, { mode: 0o755 })
  /** Installs a fake `zstd` that prints `output`, because the real program may not be installed. */
  const fakeZstd = (output: Buffer, status = 0): void => {
    writeFileSync(join(folder, 'packed'), output)
    program('zstd', `cat >/dev/null; cat packed; exit ${status}`)
  }
  async function read(format: NodeCompressor['format']) {
    let bytes = 0
    const options = {
      volume: 'data',
      compressor: { shell, asRoot: false, format },
      onBytes: (more: number) => (bytes += more),
    }
    const stored = await buffer(readArchive(engine, 'holder', options, signal))
    const apiRequests = fake.requests.filter(({ path }) => path.endsWith('/archive')).length
    return { isWhole: zstdDecompressSync(stored).equals(archive), bytes, apiRequests }
  }

  beforeEach(async () => {
    folder = mkdtempSync(join(tmpdir(), 'swarmdeck-compress-'))
    fake = await fakeEngine(handshake)
    fake.stub('/containers/holder/archive', { body: archive })
    const deps = { ...localDeps(folder), env: { PATH: `${folder}:${process.env['PATH']}` } }
    host = openHost(deps)({ kind: 'local', socket: fake.socketPath }, { hops: [] })
    shell = await host.shell(signal)
    engine = await host.engine(signal)
    writeFileSync(join(folder, 'archive'), archive)
    program('docker', 'cat archive')
    fakeZstd(zstdCompressSync(archive))
  })
  afterEach(async () => {
    await host.close()
    await fake.close()
    rmSync(folder, { recursive: true, force: true })
  })

  it.each(['zstd', 'gzip'] as const)('stores zstd and counts the plain size with %s', async (format) => {
    expect(await read(format)).toEqual({ isWhole: true, bytes: archive.length, apiRequests: 0 })
  })

  it('uses the API if the CLI cannot reach the engine', async () => {
    program('docker', 'echo permission denied >&2; exit 1')
    fakeZstd(zstdCompressSync(Buffer.alloc(0)))
    expect(await read('zstd')).toEqual({ isWhole: true, bytes: archive.length, apiRequests: 1 })
  })

  it('fails if the CLI writes its output and then exits with an error', async () => {
    program('docker', 'cat archive; exit 1')
    await expect(read('zstd')).rejects.toMatchObject({ code: 'host.commandFailed' })
  })

  it('fails if the compressor writes its output and then exits with an error', async () => {
    fakeZstd(zstdCompressSync(archive), 1)
    await expect(read('zstd')).rejects.toMatchObject({ code: 'host.commandFailed' })
  })

  it('fails if the archive is truncated, although both programs succeed', async () => {
    program('docker', 'head -c 2097152 archive')
    await expect(read('gzip')).rejects.toMatchObject({ code: 'engine.conflict' })
  })

  it.each([
    ['corrupt', (packed: Buffer) => Buffer.concat([Buffer.from('noise'), packed])],
    ['truncated', (packed: Buffer) => packed.subarray(0, 2 ** 21)],
  ])('fails if the compressed stream is %s', async (_, damage) => {
    fakeZstd(damage(zstdCompressSync(archive)))
    const options = {
      volume: 'data',
      compressor: { shell, asRoot: false, format: 'zstd' },
      onBytes: () => {},
    } as const
    await expect(buffer(readArchive(engine, 'holder', options, signal))).rejects.toThrow()
  })

  it("returns a dump's output, status and errors, and keeps its variables out of the arguments", async () => {
    program('docker', 'echo "$@" >arguments; printf %s "$TOKEN"; echo denied >&2; exit 3')
    const exec = compressedExec({ shell, asRoot: false, format: 'gzip' })
    const running = exec(engine, 'db', ['sh', '-c', 'dump'], { signal, env: ["TOKEN=it's secret"] })
    expect(await running.next()).toEqual({ done: false, value: Buffer.from("it's secret") })
    expect(await running.next()).toEqual({ done: true, value: { code: 3, stderr: 'denied\n' } })
    expect(readFileSync(join(folder, 'arguments'), 'utf8')).toBe('exec -i --env TOKEN db sh -c dump\n')
  })
})
