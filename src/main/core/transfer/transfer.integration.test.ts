// Runs both ends in the local shell, with a fake `docker` that runs the command outside of a container.
import { execFileSync } from 'node:child_process'
import { createHash, randomBytes } from 'node:crypto'
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, assert, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { localDeps } from '#testing/docker/hostFixture.ts'
import { fakeEngine, handshake, type FakeEngine } from '#testing/engine/fakeEngine.ts'
import type { Host, Shell } from '../hosts/host.ts'
import { openHost } from '../hosts/openHost.ts'
import { findNodeCli } from './nodeCli.ts'
import { createId, readerCommand, runNodePipe } from './nodePipe.ts'
import { openTransfer, type PipeCommand, type PipeOptions } from './transfer.ts'

const { signal } = new AbortController()
const data = randomBytes(9 * 2 ** 20)
const sh = (script: string, more: Partial<PipeCommand> = {}): PipeCommand => ({
  container: 'helper',
  command: ['sh', '-c', script],
  ...more,
})

describe.each([
  ['sameNode', 'a'],
  ['relay', 'b'],
])('a pipe on the route %s', { tags: 'linux' }, (kind, targetId) => {
  let folder: string
  let fake: FakeEngine
  let local: Host
  let host: Host

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'swarmdeck-pipe-'))
    fake = await fakeEngine(handshake)
    fake.stub('/info', { body: { ID: 'engine' } })
    const docker = `[ $1 = info ] && exec echo engine; cd ${folder}; until [ $1 = helper ]; do shift; done; shift; exec "$@"`
    writeFileSync(join(folder, 'docker'), `#!/bin/sh\n${docker}\n`, { mode: 0o755 })
    writeFileSync(join(folder, 'data'), data)
    const deps = { ...localDeps(folder), env: { PATH: `${folder}:${process.env['PATH']}` } }
    local = openHost(deps)({ kind: 'local', socket: fake.socketPath }, { hops: [] })
    const shell = await local.shell(signal)
    host = {
      address: 'node',
      overSsh: true,
      shell: async () => shell,
      engine: (stop) => local.engine(stop),
      close: async () => {},
    }
  })
  afterAll(async () => {
    await local.close()
    await fake.close()
    rmSync(folder, { recursive: true })
  })

  async function pipe(read: PipeCommand, write: PipeCommand, options: Partial<PipeOptions> = {}) {
    const source = { id: 'a', hostname: 'node', address: '127.0.0.1' }
    const transfer = await openTransfer(
      { source, target: { ...source, id: targetId }, nodeHost: async () => host },
      signal,
    )
    expect(transfer.route.kind).toBe(kind)
    let output = ''
    const result = await transfer.pipe(read, write, {
      signal,
      onOutput: (text) => (output += text),
      ...options,
    })
    return { ...result, output }
  }

  it('delivers each input and the data, and counts only the data', async () => {
    const input = Buffer.from([0, 255, 39, 10])
    let progress = 0
    const result = await pipe(sh('cat - data', { input }), sh('md5sum', { input }), {
      onBytes: (bytes) => (progress += bytes),
    })
    const sum = createHash('md5').update(input).update(input).update(data).digest('hex')
    const exit = { code: 0, stderr: '' }
    expect(result).toEqual({ source: exit, target: exit, bytes: data.length + 4, output: `${sum}  -\n` })
    expect(progress).toBe(result.bytes)
  })

  it('reports the exit code and stderr of each end', async () => {
    const read = sh('printf x; printf %s "$WHY" >&2; exit 3', { env: ["WHY=it's $gone"] })
    expect(await pipe(read, sh('cat; echo full >&2; exit 4'))).toEqual({
      source: { code: 3, stderr: "it's $gone" },
      target: { code: 4, stderr: 'full\n' },
      bytes: 1,
      output: 'x',
    })
  })

  it('does not report success if the target stops reading', async () => {
    const result = await pipe(sh('cat data; true'), sh('head -c 10 >/dev/null'))
    expect(result).toMatchObject({ source: { code: null }, target: { code: 0 } })
  })

  it('does not report success if the target stops reading after the source has finished', async () => {
    const result = await pipe(sh('head -c 1000000 /dev/zero'), sh('sleep 0.1; head -c 10 >/dev/null'))
    expect(result.source.code).toBeNull()
  })

  it('fails if the source’s script is killed', async () => {
    await expect(pipe(sh('head -c 10 data; kill -s KILL 0'), sh('cat >/dev/null'))).rejects.toThrow(
      /interrupted|killed/,
    )
  })

  it('fails if the target’s script is killed', async () => {
    await expect(pipe(sh('printf x'), sh('cat >/dev/null; kill -s KILL 0'))).rejects.toThrow(/interrupted/)
  })

  it('stops when it is cancelled', async () => {
    const stop = new AbortController()
    const options = { signal: stop.signal, onBytes: () => stop.abort(new Error('Cancelled.')) }
    await expect(pipe(sh('cat /dev/urandom'), sh('cat >/dev/null'), options)).rejects.toThrow('Cancelled.')
  })

  if (kind === 'relay') return

  it('does not use a CLI that reaches another engine', async () => {
    fake.stub('/info', { body: { ID: 'other' } })
    onTestFinished(() => fake.stub('/info', { body: { ID: 'engine' } }))
    const shell = await host.shell(signal)
    const run: Shell['run'] = (script) => shell.run(script, { signal })
    expect(await findNodeCli({ ...host, shell: async () => ({ ...shell, run }) }, signal)).toBeNull()
  })

  describe('over a login', () => {
    it('runs neither command and removes its FIFO if the login has ended', async () => {
      const cli = await findNodeCli(host, signal)
      assert(cli !== null)
      const transferId = createId()
      const ssh = {
        check: `until [ -p /tmp/*${transferId}*/pipe ]; do sleep 0.1; done; sleep 0.2; false`,
        read: '',
      }
      const command = { line: `touch ${folder}/started` }
      expect(
        await runNodePipe({ transferId, source: cli, target: cli, ssh }, command, command, { signal }),
      ).toBeNull()
      await vi.waitFor(() => expect(readdirSync('/tmp').join()).not.toContain(transferId), 10_000)
      expect(readdirSync(folder)).not.toContain('started')
    })

    async function pipeOver(read: (reader: string) => string) {
      const cli = await findNodeCli(host, signal)
      assert(cli !== null)
      const transferId = createId()
      const ssh = { check: 'true', read: read(`( ${readerCommand(transferId)} )`) }
      const nodes = { transferId, source: cli, target: cli, ssh }
      let output = ''
      const onOutput = (text: string) => (output += text)
      await runNodePipe(nodes, { line: 'echo data' }, { line: 'cat' }, { signal, onOutput })
      return output
    }

    it('omits the output of the login shell’s profile', async () => {
      expect(await pipeOver((reader) => `{ echo Welcome; ${reader}; }`)).toBe('data\n')
    })

    it.each<[string, (reader: string) => string]>([
      ['breaks in the middle of the data', (reader) => `{ ${reader} | head -c -2; exit 255; }`],
      ['ends before the data', () => 'true'],
    ])('fails if the connection %s', async (_, read) => {
      await expect(pipeOver((reader) => `( ${read(reader)} )`)).rejects.toMatchObject({ code: 'link.lost' })
    })

    it('keeps the data from other users', async () => {
      const stat = `until stat -c %a /tmp/*$id/ /tmp/*$id/pipe >${folder}/modes 2>&1; do sleep 0.01; done`
      await pipeOver((reader) => `{ read id; ${stat}; echo $id | ${reader}; }`)
      expect(readFileSync(join(folder, 'modes'), 'utf8')).toBe('700\n600\n')
    })

    it('does not let the key read a path outside of its transfer', () => {
      const transferId = createId()
      const outside = `/tmp/swarmdeck-transfer-${transferId}-`
      onTestFinished(() => rmSync(outside, { recursive: true, force: true }))
      const script = `mkdir -p ${outside}/x; mkfifo ${outside}/x/pipe; exec 3<>${outside}/x/pipe
echo /x | ( ${readerCommand(transferId)} ) 3>&- | head -n 2`
      expect(execFileSync('sh', ['-c', script], { encoding: 'utf8', timeout: 10_000 })).toContain('waiting')
    })
  })
})
