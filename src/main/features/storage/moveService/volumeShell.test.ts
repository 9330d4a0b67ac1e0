import { expect, onTestFinished, test } from 'vitest'
import { errorResponse, fakeEngine, type FakeResponse } from '#testing/engine/fakeEngine.ts'
import { parseFileList } from './fileList.ts'
import { openVolumeShell, pipeScripts, runScript, type VolumeShell } from './volumeShell.ts'

test.each<[string, FakeResponse, string]>([
  [
    'an image without a shell',
    errorResponse(500, 'exec: "sleep": executable file not found'),
    'image.unresolved',
  ],
  ['a lost connection', { disconnect: true }, 'link.lost'],
])('tells %s from other failures to start a helper', async (_, start, code) => {
  const fake = await fakeEngine(({ path }) => (path.endsWith('/start') ? start : { body: { Id: 'id' } }))
  onTestFinished(() => fake.close())
  const options = {
    name: 'helper',
    volume: 'data',
    hostname: 'node1',
    mounts: [],
    workingDir: '/',
    images: ['app'],
    purpose: 'move' as const,
    logins: async () => null,
  }
  const opening = openVolumeShell({ engine: async () => fake.engine }, options, new AbortController().signal)
  await expect(opening).rejects.toMatchObject({ code })
})

const { signal } = new AbortController()
const exit = (code: number | null, stderr = '') => ({ code, stderr })
const shellWith = (result = exit(0)): VolumeShell => ({
  label: 'data on node1',
  container: 'helper',
  async *exec() {
    yield Buffer.from('')
    return result
  },
})
const succeeds = (work: Promise<unknown>): Promise<boolean> =>
  work.then(
    () => true,
    () => false,
  )

test.each([
  ['hash', false, exit(0, 'warning'), true],
  ['hash', false, exit(1), false],
  ['list', false, exit(0, 'find: ./a: I/O error'), false],
  ['list', true, exit(1, 'find: ./a: No such file or directory'), true],
  ['list', true, exit(null), false],
  ['hash', true, exit(0, 'tar: No space left on device'), false],
])('the script %s (live: %s) with the result %j succeeds: %s', async (name, isLive, result, expected) => {
  expect(await succeeds(runScript(shellWith(result), { name, text: '', isLive }, signal))).toBe(expected)
})

test.each([
  [0, 0, false, true],
  [1, 0, false, false],
  [null, 0, false, false],
  [0, 1, false, false],
  [0, 1, true, false],
  [1, 0, true, true],
])('a pipe with the exit codes %s and %s (live: %s) succeeds: %s', async (read, write, isLive, expected) => {
  const transfer = { pipe: async () => ({ source: exit(read), target: exit(write), bytes: 0 }) }
  const pipe = { transfer, source: shellWith(), target: shellWith() }
  expect(await succeeds(pipeScripts(pipe, { read: '', write: '', isLive }, { signal }))).toBe(expected)
})

test('a listing without output is not an empty volume', () => {
  expect(() => parseFileList('')).toThrow('could not be listed')
})

test('refuses a listing of more than 1,000,000 files', () => {
  expect(() => parseFileList('//\n'.repeat(1_000_001))).toThrow('too large to move')
})

test('refuses more than 400 MiB of output', async () => {
  // All chunks share one string, so that the test does not need that much memory.
  const text = 'x'.repeat(2 ** 20)
  const chunk = Object.assign(Buffer.alloc(0), { toString: () => text })
  async function* exec() {
    yield* Array.from({ length: 401 }, () => chunk)
    return exit(0)
  }
  expect(await succeeds(runScript({ ...shellWith(), exec }, { name: 'list', text: '' }, signal))).toBe(false)
})
