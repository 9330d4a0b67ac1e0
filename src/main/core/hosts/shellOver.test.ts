// What a script on this machine's own /bin/sh may expect; the same command runs over SSH (hosts.lab.ts).
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { execFileSync } from 'node:child_process'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import type { Shell } from './host.ts'
import { openHost } from './openHost.ts'
import { localDeps } from '../../../testing/docker/hostFixture.ts'

let folder = ''
let shell: Shell
const processes = (): string => execFileSync('ps', ['-eww', '-o', 'args'], { encoding: 'utf8' })
const never = new AbortController().signal

beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'swarmdeck-shell-'))
  const host = openHost(localDeps(folder))({ kind: 'local', socket: join(folder, 'no.sock') }, { hops: [] })
  shell = await host.shell(never)
})
afterEach(() => rmSync(folder, { recursive: true, force: true }))

describe('a script', () => {
  it('answers with its status and both its outputs', async () => {
    const said = await shell.run('echo out; echo err >&2; exit 3', { signal: never })
    expect(said).toEqual({ code: 3, stdout: 'out\n', stderr: 'err\n' })
  })
  it('may hold any text: quotes, several lines, here-documents, no line end', async () => {
    const script = `a='it''s'\ncat <<'END'\n$a "\\n" !x ü\nEND\nprintf '%s|' "$a" "$#" "$@"`
    expect(await shell.must(script, { signal: never })).toBe('$a "\\n" !x ü\nits|0|')
  })
  it('finds the programs of /usr/sbin, and speaks no language but C', async () => {
    const path = await shell.must('echo "$PATH $LC_ALL"', { signal: never })
    expect(path).toContain(':/usr/sbin:')
    expect(path).toMatch(/ C\n$/)
  })
  it('has an empty stdin where nothing is fed', async () => {
    expect(await shell.must('cat; echo end', { signal: never })).toBe('end\n')
  })
  it('is not shown in any process list, nor is what is fed', async () => {
    let seen = ''
    const go = join(folder, 'go')
    const script = `read -r line\necho ready\n: a secret of the script\nwhile [ ! -e ${go} ]; do sleep 0.02; done`
    await shell.must(script, {
      signal: never,
      input: 'a secret of the input\n',
      onOutput: () => {
        seen = processes()
        writeFileSync(go, '')
      },
    })
    expect(seen).toContain('while [ $i -lt $1 ]') // the command itself is there
    expect(seen).not.toContain('a secret of')
  })
  it('fails with the end of what it printed', async () => {
    await expect(
      shell.must('echo first >&2; echo "no such thing" >&2; exit 4', { signal: never }),
    ).rejects.toMatchObject({
      code: 'host.commandFailed',
      message: expect.stringContaining('status 4: no such thing.'),
    })
  })
  it('that is no sh fails in words too', async () => {
    await expect(shell.must('if then', { signal: never })).rejects.toMatchObject({
      code: 'host.commandFailed',
    })
  })
  it('tells its output as it comes', async () => {
    const heard: string[] = []
    await shell.run('echo a; echo b >&2', {
      signal: never,
      onOutput: (text, from) => heard.push(`${from} ${text}`),
    })
    expect(heard.sort()).toEqual(['stderr b\n', 'stdout a\n'])
  })
  it('is cut at 1 MiB and still read to its end', async () => {
    const { code, stdout } = await shell.run('head -c 3000000 /dev/zero | tr "\\0" x; exit 5', {
      signal: never,
    })
    expect(code).toBe(5)
    expect(stdout).toHaveLength(1024 * 1024)
  })
  it('of many lines is run whole', async () => {
    const lines = Array.from({ length: 3000 }, (_, at) => `x=$((x+${at}))`)
    expect(await shell.must([...lines, 'echo $x'].join('\n'), { signal: never })).toBe('4498500\n')
  })
  it('that ends by a signal of its own has the status that shells give it', async () => {
    expect(await shell.run('kill -9 $$', { signal: never })).toMatchObject({ code: null })
    expect(await shell.run('sh -c "kill -9 \\$\\$"', { signal: never })).toMatchObject({ code: 137 })
  })
  it('that leaves something running is over all the same', async () => {
    const said = await shell.run('sleep 60 & echo "$!"; exit 7', { signal: never })
    expect(said.code).toBe(7)
    process.kill(Number(said.stdout))
  })
})

describe('what is fed', () => {
  it('is the whole text, without a line end of its own', async () => {
    expect(await shell.must('od -An -c | tr -d " \\n"', { signal: never, input: 'a\nb%s\\' })).toBe(
      'a\\nb%s\\',
    )
  })
  it('may be bytes as they come', async () => {
    async function* bytes(): AsyncGenerator<Uint8Array> {
      for (let n = 0; n < 50; n += 1) yield new Uint8Array(100_000).fill(n)
    }
    expect(await shell.must('wc -c', { signal: never, input: bytes() })).toMatch(/^\s*5000000\n/)
  })
  it('need not be read', async () => {
    async function* endless(): AsyncGenerator<Uint8Array> {
      for (;;) yield new Uint8Array(100_000)
    }
    expect(await shell.must('head -c 10 | wc -c', { signal: never, input: endless() })).toMatch(/^\s*10\n/)
  })
  it('ends the script where it fails', async () => {
    async function* failing(): AsyncGenerator<Uint8Array> {
      yield new Uint8Array(10)
      throw new Error('the file is gone')
    }
    await expect(shell.run('cat', { signal: never, input: failing() })).rejects.toThrow('the file is gone')
  })
})

describe('a stream of bytes', () => {
  it('is whole', async () => {
    let sum = 0
    for await (const piece of shell.bytes('head -c 9000000 /dev/urandom', { signal: never }))
      sum += piece.length
    expect(sum).toBe(9_000_000)
  })
  it('waits for a slow reader', async () => {
    const count = join(folder, 'count')
    const script = `for i in 1 2 3 4 5 6 7 8 9 10; do head -c 1000000 /dev/zero; echo $i >${count}; done`
    const pieces = shell.bytes(script, { signal: never })[Symbol.asyncIterator]()
    await pieces.next()
    await new Promise((resolve) => setTimeout(resolve, 300))
    expect(Number(readFileSync(count, { encoding: 'utf8', flag: 'a+' }))).toBeLessThan(5)
    await pieces.return?.()
  })
  it('fails at its end where the script did', async () => {
    const read = async (): Promise<void> => {
      for await (const piece of shell.bytes('echo half; exit 9', { signal: never }))
        expect(piece.length).toBe(5)
    }
    await expect(read()).rejects.toMatchObject({ code: 'host.commandFailed', details: { code: 9 } })
  })
})

describe('one that is given up', () => {
  const running = (mark: string): boolean => {
    return processes()
      .split('\n')
      .some((line) => line.startsWith(`sleep ${mark}`))
  }
  const until = async (holds: () => boolean): Promise<void> => {
    while (!holds()) await new Promise((resolve) => setTimeout(resolve, 20))
  }
  it('throws the reason and ends there, with all it started', async () => {
    const stop = new AbortController()
    const said = shell.run('sleep 4711 | cat', { signal: stop.signal })
    await until(() => running('4711'))
    stop.abort(new Error('enough'))
    await expect(said).rejects.toThrow('enough')
    await until(() => !running('4711'))
  })
  it('may clean up first', async () => {
    const stop = new AbortController()
    const mark = join(folder, 'cleaned')
    const said = shell.run(`trap 'echo yes >${mark}; exit' TERM\necho ready\nsleep 4712 & wait`, {
      signal: stop.signal,
      onOutput: () => stop.abort(),
    })
    await expect(said).rejects.toThrow()
    await until(() => readFileSync(mark, { encoding: 'utf8', flag: 'a+' }) === 'yes\n')
  })
  it('ends when its bytes are no longer wanted', async () => {
    for await (const piece of shell.bytes('echo a; sleep 4713', { signal: never })) {
      expect(piece.length).toBe(2)
      break
    }
    await until(() => !running('4713'))
  })
})
