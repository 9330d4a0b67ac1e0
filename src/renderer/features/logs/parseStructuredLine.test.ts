import { expect, it } from 'vitest'
import { detectColumns, fieldsOf, pickDefaultColumns } from './parseStructuredLine.ts'
import { LogBuffer } from './logBuffer.ts'

function linesOf(texts: readonly string[]) {
  const buffer = new LogBuffer()
  buffer.append(
    texts.map((text, seq) => ({
      seq,
      at: `2026-01-01T00:00:00.${String(seq).padStart(9, '0')}Z`,
      stream: 'stdout' as const,
      taskId: 't',
      serviceId: 's',
      nodeId: 'n',
      text,
      cut: false,
    })),
  )
  return buffer.lines
}

it.each([
  [
    '{"level":"warn","msg":"slow","user":{"id":7,"tags":["a"]},"ok":null}',
    'slow',
    { 'user.id': '7', 'user.tags': '["a"]', ok: 'null' },
  ],
  ['time=12 level=info msg="say \\"hi\\"" path=/a=b empty=', 'say "hi"', { path: '/a=b', empty: '' }],
  ['{"status":200}', null, { status: '200' }],
])('reads the fields of %s', (text, message, fields) => {
  const [line] = linesOf([text])
  const read = line === undefined ? null : fieldsOf(line)
  expect(read?.message).toBe(message)
  expect(Object.fromEntries(read?.fields ?? [])).toEqual(fields)
})

it('extracts the cause of an error unless the message includes it', () => {
  const causes = linesOf([
    '{"level":"error","msg":"request failed","err":{"message":"timeout"}}',
    '{"level":"error","msg":"failed: timeout","error":"timeout"}',
    '{"level":"info","msg":"done","reason":"asked"}',
  ]).map((line) => fieldsOf(line)?.cause)
  expect(causes).toEqual(['timeout', null, null])
})

it.each(['GET /?a=b 200', 'a=b', '{"msg":"cut', '[1,2]', 'level=info and then words', ''])(
  'leaves %j as text',
  (text) => {
    expect(linesOf([text]).map(fieldsOf)).toEqual([null])
  },
)

it('sorts columns by frequency and defaults to those whose values vary', () => {
  const lines = linesOf([
    'plain',
    ...[200, 201, 502, 404].map((status, index) =>
      JSON.stringify({
        msg: 'done',
        release: '1.0',
        status,
        ms: index * 1500,
        ...(index === 0 ? { job: 1 } : {}),
      }),
    ),
  ])
  const { all, isStructured } = detectColumns(lines)
  expect(isStructured).toBe(true)
  expect(all.map(({ name, note }) => [name, note])).toEqual([
    ['ms', '0 to 4,500'],
    ['release', '1.0'],
    ['status', '200 to 502'],
    ['job', '1'],
  ])
  expect(pickDefaultColumns(all)).toEqual(['ms', 'status'])
})
