import { describe, expect, it } from 'vitest'
import type { ActionInput } from '#shared/actions/index.ts'
import type { ActionPreview } from '#shared/state/operation.ts'
import { mergePreviews, provisionalTitle } from './actionLabels.ts'

const removal = (service: string): ActionInput => ({ kind: 'service.remove', service })
const preview = (name: string, asOf: string): ActionPreview => ({
  title: `Remove ${name}?`,
  intro: '',
  consequences: [{ tone: 'bad', text: '2 tasks stop.', detail: '' }],
  commands: [`docker service rm ${name}`],
  confirm: `Remove ${name}`,
  destructive: true,
  typedName: name,
  note: null,
  asOf,
})

describe('titles', () => {
  it('name the object, or count several', () => {
    expect(provisionalTitle([removal('web')])).toBe('Remove web')
    expect(provisionalTitle([removal('web'), removal('api')])).toBe('Remove 2 services')
  })
})

describe('mergePreviews', () => {
  const first = preview('web', '2026-01-01T10:00:05.000Z')
  const second = preview('api', '2026-01-01T10:00:00.000Z')

  it('returns a single preview unchanged', () => expect(mergePreviews([removal('web')], [first])).toBe(first))

  it('names the target of each consequence, and lists every command', () => {
    const merged = mergePreviews([removal('web'), removal('api')], [first, second])
    expect(merged?.consequences.map((each) => each.service)).toEqual(['web', 'api'])
    expect(merged?.commands).toEqual(['docker service rm web', 'docker service rm api'])
    expect(merged?.typedName).toBe('2 services')
    expect(merged?.asOf).toBe(second.asOf)
  })

  it('lists a consequence that nodes share once', () => {
    const shared = { tone: 'bad', text: 'web and api are the last ones.', detail: '' } as const
    const [one, two] = [first, second].map((each) => ({
      ...each,
      consequences: [...each.consequences, shared],
    }))
    const drain = (node: string): ActionInput => ({ kind: 'node.drain', node })
    const merged = mergePreviews([drain('web'), drain('api')], [one ?? first, two ?? second])
    expect(merged?.consequences.map((each) => each.text)).toEqual([
      'web: 2 tasks stop.',
      'web and api are the last ones.',
      'api: 2 tasks stop.',
    ])
  })

  it('returns null until all previews have loaded', () => {
    expect(mergePreviews([removal('web'), removal('api')], [first])).toBeNull()
  })
})
