// Uses the local /bin/sh. The lab tests run the same command over SSH.
// @module-tag linux
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { execFileSync } from 'node:child_process'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import type { Shell } from './host.ts'
import { openHost } from './openHost.ts'
import { localDeps } from '#testing/docker/hostFixture.ts'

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
  it('returns its exit code, stdout and stderr', async () => {
    const result = await shell.run('echo out; echo err >&2; exit 3', { signal: never })
    expect(result).toEqual({ code: 3, stdout: 'out\n', stderr: 'err\n' })
  })
  it('can contain quotes, multiple lines and here-documents, with no trailing newline', async () => {
    const script = `a='it''s'\ncat <<'END'\n$a "\\n" !x ü\nEND\nprintf '%s|' "$a" "$#" "$@"`
    expect(await shell.runOrThrow(script, { signal: never })).toBe('$a "\\n" !x ü\nits|0|')
  })
  it('runs with /usr/sbin in PATH and the C locale', async () => {
    const path = await shell.runOrThrow('echo "$PATH $LC_ALL"', { signal: never })
    expect(path).toContain(':/usr/sbin:')
    expect(path).toMatch(/ C\n$/)
  })
  it('has an empty stdin by default', async () => {
    expect(await shell.runOrThrow('cat; echo end', { signal: never })).toBe('end\n')
  })
  it('does not appear in the process list, and neither does its input', async () => {
    let seen = ''
    const go = join(folder, 'go')
    const script = `read -r line\necho ready\n: a secret of the script\nwhile [ ! -e ${go} ]; do sleep 0.02; done`
    await shell.runOrThrow(script, {
      signal: never,
      input: 'a secret of the input\n',
      onOutput: () => {
        seen = processes()
        writeFileSync(go, '')
      },
    })
    expect(seen).toContain('while [ $i -lt $1 ]') // Proves that the process list was captured while the script ran.
    expect(seen).not.toContain('a secret of')
  })
  it('fails with the last line of stderr', async () => {
    await expect(
      shell.runOrThrow('echo first >&2; echo "no such thing" >&2; exit 4', { signal: never }),
    ).rejects.toMatchObject({
      code: 'host.commandFailed',
      message: expect.stringContaining('status 4: no such thing.'),
    })
  })
  it.each([
    'E: Could not get lock /var/lib/dpkg/lock-frontend',
    'dpkg: error: dpkg frontend lock was locked by another process with pid 7',
  ])('fails with “%s” instead of the advice that follows it', async (cause) => {
    const input = `A warning\n${cause}\nNote: removing the lock file is always wrong\n`
    await expect(shell.runOrThrow('cat >&2; exit 2', { signal: never, input })).rejects.toThrow(
      `2: ${cause}.`,
    )
  })
  it('fails with host.commandFailed on a syntax error', async () => {
    await expect(shell.runOrThrow('if then', { signal: never })).rejects.toMatchObject({
      code: 'host.commandFailed',
    })
  })
  it('reports output as it arrives', async () => {
    const output: string[] = []
    await shell.run('echo a; echo b >&2', {
      signal: never,
      onOutput: (text, from) => output.push(`${from} ${text}`),
    })
    expect(output.sort()).toEqual(['stderr b\n', 'stdout a\n'])
  })
  it('runs to completion with its output truncated at 1 MiB', async () => {
    const { code, stdout } = await shell.run('head -c 3000000 /dev/zero | tr "\\0" x; exit 5', {
      signal: never,
    })
    expect(code).toBe(5)
    expect(stdout).toHaveLength(1024 * 1024)
  })
  it('can have thousands of lines', async () => {
    const lines = Array.from({ length: 3000 }, (_, at) => `x=$((x+${at}))`)
    expect(await shell.runOrThrow([...lines, 'echo $x'].join('\n'), { signal: never })).toBe('4498500\n')
  })
  it('returns a null exit code if it is killed, and 128 plus the signal number if its child is killed', async () => {
    expect(await shell.run('kill -9 $$', { signal: never })).toMatchObject({ code: null })
    expect(await shell.run('sh -c "kill -9 \\$\\$"', { signal: never })).toMatchObject({ code: 137 })
  })
  it('finishes even if it leaves a background process running', async () => {
    const result = await shell.run('sleep 60 & echo "$!"; exit 7', { signal: never })
    expect(result.code).toBe(7)
    process.kill(Number(result.stdout))
  })
})

describe('script input', () => {
  it('is passed unchanged, without an added newline', async () => {
    expect(await shell.runOrThrow('od -An -c | tr -d " \\n"', { signal: never, input: 'a\nb%s\\' })).toBe(
      'a\\nb%s\\',
    )
  })
  it('can be a byte stream', async () => {
    async function* bytes(): AsyncGenerator<Uint8Array> {
      for (let n = 0; n < 50; n += 1) yield new Uint8Array(100_000).fill(n)
    }
    expect(await shell.runOrThrow('wc -c', { signal: never, input: bytes() })).toMatch(/^\s*5000000\n/)
  })
  it('does not have to be consumed', async () => {
    async function* endless(): AsyncGenerator<Uint8Array> {
      for (;;) yield new Uint8Array(100_000)
    }
    expect(await shell.runOrThrow('head -c 10 | wc -c', { signal: never, input: endless() })).toMatch(
      /^\s*10\n/,
    )
  })
  it('stops the script if the input stream throws', async () => {
    async function* failing(): AsyncGenerator<Uint8Array> {
      yield new Uint8Array(10)
      throw new Error('the file is gone')
    }
    await expect(shell.run('cat', { signal: never, input: failing() })).rejects.toThrow('the file is gone')
  })
})

describe('streamed output', () => {
  it('arrives in full', async () => {
    let sum = 0
    for await (const chunk of shell.bytes('head -c 9000000 /dev/urandom', { signal: never }))
      sum += chunk.length
    expect(sum).toBe(9_000_000)
  })
  it('waits for a slow reader', async () => {
    const count = join(folder, 'count')
    const script = `for i in 1 2 3 4 5 6 7 8 9 10; do head -c 1000000 /dev/zero; echo $i >${count}; done`
    const chunks = shell.bytes(script, { signal: never })[Symbol.asyncIterator]()
    await chunks.next()
    await new Promise((resolve) => setTimeout(resolve, 300))
    expect(Number(readFileSync(count, { encoding: 'utf8', flag: 'a+' }))).toBeLessThan(5)
    await chunks.return?.()
  })
  it('throws at the end if the script failed', async () => {
    const read = async (): Promise<void> => {
      for await (const chunk of shell.bytes('echo half; exit 9', { signal: never }))
        expect(chunk.length).toBe(5)
    }
    await expect(read()).rejects.toMatchObject({ code: 'host.commandFailed', details: { code: 9 } })
  })
})

describe('an aborted script', () => {
  const isRunning = (mark: string): boolean => {
    return processes()
      .split('\n')
      .some((line) => line.startsWith(`sleep ${mark}`))
  }
  const until = async (condition: () => boolean): Promise<void> => {
    while (!condition()) await new Promise((resolve) => setTimeout(resolve, 20))
  }
  it('rejects with the abort reason and kills its child processes', async () => {
    const stop = new AbortController()
    const result = shell.run('sleep 4711 | cat', { signal: stop.signal })
    await until(() => isRunning('4711'))
    stop.abort(new Error('enough'))
    await expect(result).rejects.toThrow('enough')
    await until(() => !isRunning('4711'))
  })
  it('can clean up before it exits', async () => {
    const stop = new AbortController()
    const mark = join(folder, 'cleaned')
    const result = shell.run(`trap 'echo yes >${mark}; exit' TERM\necho ready\nsleep 4712 & wait`, {
      signal: stop.signal,
      onOutput: () => stop.abort(),
    })
    await expect(result).rejects.toThrow()
    await until(() => readFileSync(mark, { encoding: 'utf8', flag: 'a+' }) === 'yes\n')
  })
  it('stops when the caller stops reading its output', async () => {
    for await (const chunk of shell.bytes('echo a; sleep 4713', { signal: never })) {
      expect(chunk.length).toBe(2)
      break
    }
    await until(() => !isRunning('4713'))
  })
})
