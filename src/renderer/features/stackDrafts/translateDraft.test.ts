import { expect, it } from 'vitest'
import type { Client } from '#shared/contract/index.ts'
import type { StackSource } from '#shared/model/swarm/stack.ts'
import { withFiles } from '../codeEditor/sourceEdits.ts'
import { isTranslationStale, translateDraft } from './translateDraft.ts'

const file = (path: string, text: string) => ({ path, text, encoding: 'utf8' as const })

it.each([
  ['prod.yaml', true],
  ['compose.yaml', false],
  ['nginx.conf', false],
])('an edit of %s needs a new translation: %s', async (path, isStale) => {
  const files = [file('compose.yaml', 'a: 1'), file('prod.yaml', 'b: 1'), file('nginx.conf', '')]
  const source: StackSource = { files, compose: ['compose.yaml', 'prod.yaml'], env: {}, profiles: [] }
  const merged = withFiles(source, [file('compose.yaml', 'x-swarmdeck: { origin: files }')])
  const adapt = async () => ({
    source: { ...merged, compose: ['compose.yaml'] },
    name: null,
    adaptations: [],
    problems: [],
  })
  // oxlint-disable-next-line typescript/no-unsafe-type-assertion -- The draft calls only this method.
  const draft = await translateDraft({ stacks: { adapt } } as unknown as Client, 'a', {
    name: 'shop',
    source,
  })
  expect(isTranslationStale({ ...draft, source: withFiles(draft.source, [file(path, 'c: 1')]) })).toBe(
    isStale,
  )
})
