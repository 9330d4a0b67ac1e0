// Compares the search, in a real shell with a fake docker executable, with a plain search of the whole log.
// @module-tag linux
import { execFileSync } from 'node:child_process'
import { existsSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import Dockerode from 'dockerode'
import { describe, expect, it, onTestFinished } from 'vitest'
import { startDemoEngine } from '../../../demo/engine.ts'
import { seededRandom } from '../../../demo/random.ts'
import { renderTerminalLine } from '#shared/text/renderTerminalLine.ts'
import { getPath, textOf } from '#shared/util/json.ts'
import { needs } from '#testing/platform/needs.ts'
import { stub } from '#testing/stub.ts'
import { listTasks } from '../docker/api/services.ts'
import { readInfo } from '../docker/api/system.ts'
import type { Host, Shell, ShellOptions } from '../hosts/host.ts'
import { PIECE_BYTES } from './lineReader.ts'
import { searchHistory } from './searchHistory.ts'
import type { LogItem } from '#shared/model/containers/logLine.ts'

const { signal } = new AbortController()
type Entry = { readonly stream: string; readonly text: string }

/** As `docker logs --timestamps` prints them. Each piece of a long line has the line's timestamp. */
const format = (log: readonly Entry[], wanted: string): Buffer =>
  Buffer.concat(
    log.flatMap(({ stream, text }, index) => {
      const [at, bytes] = [
        `2026-01-01T00:00:00.${String(index).padStart(9, '0')}Z `,
        Buffer.from(`${text}\n`),
      ]
      const pieces = Array.from({ length: Math.ceil(bytes.length / PIECE_BYTES) }, (_, piece) =>
        bytes.subarray(piece * PIECE_BYTES, (piece + 1) * PIECE_BYTES),
      )
      return stream === wanted ? pieces.flatMap((piece) => [Buffer.from(at), piece]) : []
    }),
  )

/** Only root can use Docker on this node. */
async function startNode(log: readonly Entry[], { hasBusyBox = false, exitCode = 0, listed = 'id' } = {}) {
  const demo = await startDemoEngine({ nodes: 1, services: 1, randomEvents: false })
  const cwd = mkdtempSync(join(tmpdir(), 'search-'))
  onTestFinished(() => demo.close().then(() => rmSync(cwd, { recursive: true })))
  const engine = {
    docker: new Dockerode({ socketPath: demo.socketPath }),
    apiVersion: '1.51',
    engineVersion: '28.5',
  }
  const [task] = await listTasks(engine, signal, { filters: { 'desired-state': ['running'] } })
  for (const stream of ['stdout', 'stderr']) writeFileSync(join(cwd, stream), format(log, stream))
  const docker = `#!/bin/sh
[ "$AS_ROOT" = true ] || exit 1
case $1 in
  info) echo ${textOf(getPath(await readInfo(engine, signal), 'ID'))} ;;
  ps) echo ${listed} ;;
  logs) cat stderr >&2 & cat stdout; wait; exit ${exitCode} ;;
esac`
  writeFileSync(join(cwd, 'docker'), docker, { mode: 0o755 })
  for (const name of hasBusyBox ? ['sh', 'grep', 'tr', 'head'] : [])
    symlinkSync('/bin/busybox', join(cwd, name))
  const run = (script: string, { asRoot }: ShellOptions) =>
    execFileSync('sh', ['-c', script], {
      cwd,
      env: { PATH: `${cwd}:${process.env['PATH']}`, LC_ALL: 'C', AS_ROOT: String(asRoot) },
      maxBuffer: 1e8,
    })
  const shell: Shell = {
    run: async (script, options) => ({ code: 0, stdout: run(script, options).toString(), stderr: '' }),
    runOrThrow: async (script, options) => run(script, options).toString(),
    async *bytes(script, options) {
      yield run(script, options)
    },
  }
  const host = stub<Host>({ shell: async () => shell, engine: async () => engine })
  return async (holds: string[], matchCase = false) => {
    const target = { kind: 'task', id: textOf(getPath(task, 'ID')) } as const
    const cluster = { engine: async () => engine, host: async () => host }
    const items: LogItem[] = []
    for await (const item of searchHistory(cluster, { target, holds, matchCase, since: undefined }, signal))
      items.push(item)
    return {
      lines: items
        .flatMap((item) => (item.kind === 'lines' ? item.lines : []))
        .map(({ stream, text }) => ({ stream, text })),
      notes: items
        .flatMap((item) => (item.kind === 'note' ? item.text : []))
        .slice(0, -1)
        .join(),
    }
  }
}

const WORDS = [
  'order',
  'ORDER',
  'Ошибка',
  'ОШИБКА',
  'Zähler',
  'οδός',
  "it's",
  'a.b',
  'axb',
  '[x]{1}',
  '$(id)\\n%s',
  '😀',
  '\0',
  'or\u001B[31mder\u001B[0m',
  'ordx\ber',
  '!failed',
  '#0 stdout',
]

for (const hasBusyBox of [false, true])
  describe(
    hasBusyBox ? 'with BusyBox' : 'with GNU tools',
    needs('BusyBox', !hasBusyBox || existsSync('/bin/busybox')),
    () => {
      it.each([1, 2])(
        'finds every line, as it was written (seed %i)',
        async (seed) => {
          const random = seededRandom(seed)
          const log = Array.from({ length: 1500 }, () => ({
            stream: random.next() < 0.5 ? 'stdout' : 'stderr',
            // In a long line, a word crosses the end of a piece.
            text:
              (random.next() < 0.02
                ? '-'.repeat(random.between(1, 3) * PIECE_BYTES - random.between(1, 3))
                : '') + Array.from({ length: random.between(0, 3) }, () => random.pick(WORDS)).join(' '),
          }))
          const search = await startNode(log, { hasBusyBox })
          for (const holds of [
            ['order'],
            ['ошибка', 'Zähler'],
            ['ΟΔΌΣ', "it's"],
            ['a.b', '[x]{1}', '$(id)\\n%s', '😀'],
            [],
          ])
            for (const matchCase of [false, true]) {
              const fold = (text: string) => (matchCase ? text : text.toUpperCase())
              const lines = log.filter(
                ({ text }) =>
                  holds.length === 0 ||
                  holds.some((term) => fold(renderTerminalLine(text).text).includes(fold(term))),
              )
              expect(await search(holds, matchCase)).toEqual({ lines, notes: '' })
            }
        },
        60_000,
      )
    },
  )

it('says that matches are missing only if they are', async () => {
  const search = await startNode([
    ...Array.from({ length: 10_000 }, () => ({ stream: 'stdout', text: 'ab' })),
    { stream: 'stderr', text: 'a' },
  ])
  expect((await search(['b'])).notes).toBe('')
  expect((await search(['a'])).notes).toContain('stopped after 10,000 lines')
})

it('asks the manager for a log that Docker fails to read, unless its container is gone', async () => {
  expect((await (await startNode([], { exitCode: 1 }))(['a'])).notes).toContain('searched locally')
  expect((await (await startNode([], { exitCode: 1, listed: '' }))(['a'])).notes).toBe('')
})
