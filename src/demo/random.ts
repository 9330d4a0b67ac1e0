// Seeded random numbers, IDs and digests, which make the demo swarm reproducible.
import { createHash } from 'node:crypto'

export interface Random {
  /** 0 ≤ x < 1. */
  next(): number
  /** An integer in the inclusive range. */
  between(low: number, high: number): number
  pick<T>(from: readonly T[]): T | undefined
  /** 25 base-36 characters, like a swarmkit object ID. */
  id(): string
  /** Lower-case hexadecimal digits. */
  hex(length: number): string
}

/** Uses the Mulberry32 algorithm, which is small, fast and random enough for a simulation. */
export function seededRandom(seed: number): Random {
  let state = seed >>> 0
  const next = (): number => {
    state = (state + 0x6d2b79f5) >>> 0
    let mixed = state
    mixed = Math.imul(mixed ^ (mixed >>> 15), mixed | 1)
    mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61)
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 4294967296
  }
  const text = (alphabet: string, length: number): string => {
    let result = ''
    for (let index = 0; index < length; index++)
      result += alphabet.charAt(Math.floor(next() * alphabet.length))
    return result
  }
  return {
    next,
    between: (low, high) => low + Math.floor(next() * (high - low + 1)),
    pick: (from) => from[Math.floor(next() * from.length)],
    id: () => text('0123456789abcdefghijklmnopqrstuvwxyz', 25),
    hex: (length) => text('0123456789abcdef', length),
  }
}

/** Returns a fake image digest that is always the same for the same text. */
export function digestOf(text: string): string {
  return `sha256:${createHash('sha256').update(text).digest('hex')}`
}

/** A stable hash for generated values that must be the same on every read, such as log lines. */
export function hash32(text: string, salt: number): number {
  let value = 2166136261 ^ salt
  for (let index = 0; index < text.length; index++)
    value = Math.imul(value ^ text.charCodeAt(index), 16777619)
  value ^= value >>> 15
  value = Math.imul(value, 2246822507)
  return (value ^ (value >>> 13)) >>> 0
}
