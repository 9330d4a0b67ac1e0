// Docker ignores indentation inside quotes and brackets, so the loader and the file editors must too.
import { describe, expect, it } from 'vitest'
import { addConstraint } from '#shared/compose/addConstraint.ts'
import { stackSource } from '#shared/model/swarm/stack.ts'
import { loadStack } from '#core/compose/loadStack.ts'
import { declareExternalSecret } from './declareExternalSecret.ts'
import { mergeYaml } from './mergeYaml.ts'
import { findReferencedFiles } from './referencedFiles.ts'

const toText = (setting: string) =>
  `services:\n  web:\n    image: nginx\n    ${setting}\nsecrets:\n  key:\n    file: key.txt\n`
const toSource = (text: string) =>
  stackSource.parse({
    compose: ['a.yml'],
    files: [
      { path: 'a.yml', text },
      { path: 'key.txt', text: 'value' },
    ],
  })

describe.each([
  [`environment:\n      A: '{\n        "a": 1\n      }'`, { environment: { A: '{ "a": 1 }' } }],
  ['environment:\n    - "A=a\nb: c\n\n# d"\n    - B=e', { environment: { A: 'a b: c\n# d', B: 'e' } }],
  ['environment: {\n  A: a\n b, # note\nB: "c"\n}', { environment: { A: 'a b', B: 'c' } }],
  ['command: ["a",\n    "b"]\n    user: |\n    "hostname": c', { command: ['a', 'b'], hostname: 'c' }],
])('%j', (setting, expected) => {
  const text = toText(setting)
  const source = toSource(text)

  it('loads, with its referenced files', () => {
    for (const newline of ['\n', '\r\n'])
      expect(loadStack(toSource(text.replaceAll('\n', newline))).file?.services).toMatchObject([expected])
    expect(findReferencedFiles(text).files).toEqual(['key.txt'])
  })

  it('keeps its value through edits', () => {
    const pinned = addConstraint(source, 'web', 'node.id==a')
    for (const edited of [pinned, declareExternalSecret(source, 'key', 'key_v2')])
      expect(edited && loadStack(edited).file?.services).toMatchObject([expected])
    const ours = pinned?.files[0]?.text ?? ''
    expect(ours).toContain(setting)
    expect(mergeYaml([text, ours, text.replace('nginx', 'caddy')], () => 'ours')).toBe(
      ours.replace('nginx', 'caddy'),
    )
  })
})

it.each(['user: "a\n    hostname: "b"', 'command: [a,\n    user: b'])(
  'reports the line of the mistake in %j',
  (setting) => {
    expect(loadStack(toSource(toText(setting))).problems[0]).toMatchObject({
      message: expect.stringContaining('is not closed'),
      place: { line: 4 },
    })
  },
)
