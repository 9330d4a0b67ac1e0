import { describe, expect, it } from 'vitest'
import type { StackSource } from '../model/swarm/stack.ts'
import { renameSecretOrConfig } from './renameSecretOrConfig.ts'

const sourceOf = (text: string): StackSource => ({
  files: [{ path: 'docker-compose.yml', text, encoding: 'utf8' }],
  compose: ['docker-compose.yml'],
  env: {},
  profiles: [],
})
const motd = { kind: 'config', key: 'motd', name: 'shop_motd_v2' } as const
const renamed = (text: string): string | undefined =>
  renameSecretOrConfig(sourceOf(text), motd)?.files[0]?.text

describe('renaming a secret or config in a stack file', () => {
  it.each([
    [
      'after the other keys, with the same indentation',
      'configs:\n    # greets\n    motd:\n        file: ./motd.txt # short\nsecrets: {}\n',
      'configs:\n    # greets\n    motd:\n        file: ./motd.txt # short\n        name: shop_motd_v2\nsecrets: {}\n',
    ],
    [
      'inline in a flow mapping',
      'configs: { motd: { file: ./motd.txt }, other: { file: x } }\n',
      'configs: { motd: { file: ./motd.txt, name: shop_motd_v2 }, other: { file: x } }\n',
    ],
    [
      'in place of the existing name',
      'configs:\n  motd:\n    file: ./motd.txt\n    name: "shop_motd" # ours\n',
      'configs:\n  motd:\n    file: ./motd.txt\n    name: "shop_motd_v2" # ours\n',
    ],
    [
      'with Windows line endings',
      'configs:\r\n  motd:\r\n    file: x\r\n',
      'configs:\r\n  motd:\r\n    file: x\r\n    name: shop_motd_v2\r\n',
    ],
  ])('is written %s', (_, text, after) => {
    expect(renamed(text)).toBe(after)
  })

  it('writes the new name to the last merged file that declares the object', () => {
    const text = 'configs:\n  motd: { file: x }\n'
    const files = ['a.yml', 'b.yml', 'c.yml'].map((path) => ({ path, text, encoding: 'utf8' as const }))
    const source: StackSource = { files, compose: ['a.yml', 'b.yml'], env: {}, profiles: [] }
    const texts = renameSecretOrConfig(source, motd)?.files.map((file) => file.text.includes('shop_motd_v2'))
    expect(texts).toEqual([false, true, false])
  })

  it('writes nothing if another object would get the name through an anchor', () => {
    expect(renamed('configs:\n  motd: &motd { file: x }\n  other: *motd\n')).toBeUndefined()
  })

  it('writes nothing if the name contains a variable or the file version does not support the name key', () => {
    expect(renamed('configs:\n  motd:\n    name: motd-${VERSION}\n    file: x\n')).toBeUndefined()
    expect(renamed('version: "3.3"\nconfigs:\n  motd:\n    file: x\n')).toBeUndefined()
    expect(renamed('services: {}\n')).toBeUndefined()
  })
})
