import { describe, expect, it } from 'vitest'
import { parseReplicas } from './replicasField.ts'

describe('parseReplicas', () => {
  it.each([
    [0, 0],
    ['5', 5],
    ['1,000', 1000],
  ])('accepts %s', (typed, value) => expect(parseReplicas(typed)).toEqual({ data: value }))

  it.each([
    [-1, 'Replicas cannot be negative.'],
    [1.5, 'Enter a whole number.'],
    ['x', 'Enter a whole number.'],
    ['', 'Enter a whole number.'],
    [1e9, 'The maximum is 1,000,000 replicas.'],
  ])('rejects %s with a field error', (typed, error) =>
    expect(parseReplicas(typed)).toEqual({ errors: { replicas: error } }),
  )
})
