import { describe, expect, it } from 'vitest'
import { labelErrors, labelsOf, pairsOf } from './labelPairs.ts'

describe('label rows', () => {
  it('are sorted by key, and keys are trimmed', () => {
    expect(pairsOf({ zone: 'a', disk: 'ssd' })).toEqual([
      { key: 'disk', value: 'ssd' },
      { key: 'zone', value: 'a' },
    ])
    expect(labelsOf([{ key: ' disk ', value: 'ssd' }])).toEqual({ disk: 'ssd' })
  })
  it('reject empty keys, keys with spaces and duplicates', () => {
    const errors = labelErrors([
      { key: '', value: '' },
      { key: 'a b', value: '' },
      { key: 'disk', value: '1' },
      { key: 'disk', value: '2' },
    ])
    expect(errors).toEqual({
      0: { key: 'Enter a key.' },
      1: { key: 'A key cannot contain spaces or “=”.' },
      3: { key: 'disk is used more than once.' },
    })
  })
})
