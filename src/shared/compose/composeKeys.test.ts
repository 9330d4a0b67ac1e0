import { describe, expect, it } from 'vitest'
import { keyAt, keysUnder, namesUnder } from './composeKeys.ts'

describe('the key table', () => {
  it('finds a key by a path that includes names and lists', () => {
    expect(keyAt(['services', 'web', 'ports', '[]', 'mode'])?.values).toEqual(['ingress', 'host'])
    expect(keyAt(['services', 'web', 'deploy', 'update_config', 'order'])).toMatchObject({
      values: ['start-first', 'stop-first'],
      since: '3.4',
    })
    expect(keyAt(['services', 'web', 'tty'])).toMatchObject({
      type: 'true or false',
      values: ['true', 'false'],
    })
    expect(keyAt(['services', 'web'])).toBeNull()
    expect(keyAt(['services', 'web', 'nonsense'])).toBeNull()
    expect(keyAt([])).toBeNull()
  })

  it('lists the keys allowed under a path', () => {
    expect(keysUnder([]).map((each) => each.name)).toEqual([
      'version',
      'services',
      'networks',
      'volumes',
      'secrets',
      'configs',
    ])
    expect(keysUnder(['services', 'web', 'networks', 'front']).map((each) => each.name)).toContain('aliases')
    expect(keysUnder(['services', 'web', 'image'])).toEqual([])
    expect(keysUnder(['services'])).toEqual([])
    expect(namesUnder(['services'])).toBe('A service, which runs one or more tasks from the same image.')
  })

  it('documents every key and gives a reason for each ignored key', () => {
    const walk = (path: readonly string[], depth: number): void => {
      for (const key of keysUnder(path)) {
        expect(key.doc, key.name).toMatch(/^[A-Z].*\.$/)
        if (key.ignored !== '') expect(key.ignored).toMatch(/\.$/)
        if (depth < 6)
          for (const into of [[key.name], [key.name, 'any'], [key.name, '[]']])
            walk([...path, ...into], depth + 1)
      }
    }
    walk([], 0)
  })
})
