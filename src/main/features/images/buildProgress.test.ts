import protobuf from 'protobufjs/minimal.js'
import { expect, it } from 'vitest'
import { createBuildMask } from './buildMask.ts'
import { BuildProgress } from './buildProgress.ts'

/** Encodes a protobuf message from pairs of field number and value. */
const message = (...fields: ReadonlyArray<readonly [number, string | Uint8Array]>): Uint8Array => {
  const writer = new protobuf.Writer()
  for (const [number, value] of fields) writer.uint32((number << 3) | 2).bytes(Buffer.from(value))
  return writer.finish()
}

it('prints steps like Docker, and records a failed step’s first error and last output', () => {
  const lines: string[] = []
  const progress = new BuildProgress((line) => lines.push(line), String)
  // BuildKit announces the last step first.
  progress.read(message([1, message([1, 'b'], [3, '[2/2] RUN make'])]))
  progress.read(message([1, message([1, 'a'], [3, '[1/2] FROM x'], [6, 'then'])]))
  progress.read(message([1, message([1, 'b'], [3, '[2/2] RUN make'], [5, 'now'])]))
  progress.read(message([3, message([1, 'b'], [4, 'compiling\nno su'])]))
  progress.read(message([3, message([1, 'b'], [4, 'ch file'])]))
  progress.read(message([1, message([1, 'b'], [3, '[2/2] RUN make'], [7, 'exit code: 2'])]))
  expect(lines).toEqual([
    '#1 [1/2] FROM x',
    '#1 DONE',
    '#2 [2/2] RUN make',
    '#2 compiling',
    '#2 no such file',
    '#2 ERROR: exit code: 2',
  ])
  expect(progress.failed).toEqual({
    name: '[2/2] RUN make',
    output: ['compiling', 'no such file'],
    first: 'no such file',
  })
})

it('falls back to the last line as the reason, unless the command was killed', () => {
  const firstOf = (error: string) => {
    const progress = new BuildProgress(() => {}, String)
    progress.read(message([3, message([1, 'a'], [4, 'module a\nThis version is not available.\n'])]))
    progress.read(message([1, message([1, 'a'], [3, 'RUN go mod download'], [7, error])]))
    return progress.failed?.first
  }
  expect(firstOf('exit code: 1')).toBe('This version is not available.')
  expect(firstOf('exit code: 137')).toBeNull()
})

it('masks secrets in names, output, errors and warnings, however the output is split', () => {
  const lines: string[] = []
  const args = { NPM_TOKEN: 'tö"ken/1', USE_AUTH: '1', MODE: 'production' }
  const mask = createBuildMask({
    args,
    secrets: { key: 'first-line\r\n  second-line\n' },
    hidden: ['s3cr3t'],
  })
  const progress = new BuildProgress((line) => lines.push(line), mask)
  const step = (...fields: Array<[number, string]>) =>
    [1, message([1, 'a'], [3, '[1/1] RUN login tö"ken/1 production'], ...fields)] as const
  const output = (text: string | Uint8Array) => [3, message([1, 'a'], [4, text])] as const
  progress.read(message(step([5, 'now'])))
  for (const byte of Buffer.from('got tö"ken/1\nfirst-line\nsecond-line\n?t=t%C3%B6%22ken%2F1\n'))
    progress.read(message(output(Uint8Array.of(byte))))
  progress.read(message(output('denied: \u001B[31ms3\u001B[0mc')))
  progress.read(
    message(step([7, String.raw`"tö\"ken/1": not found`]), output('r3t'), [4, message([3, 's3cr3t'])]),
  )
  expect(lines).toEqual([
    '#1 [1/1] RUN login •••••• production',
    '#1 got ••••••',
    '#1 ••••••',
    '#1 ••••••',
    '#1 ?t=••••••',
    '#1 denied: ••••••',
    '#1 ERROR: "••••••": not found',
    'Warning: ••••••',
  ])
  expect(JSON.stringify(progress.failed)).not.toMatch(/ken|line|s3/)
})
