import { describe, expect, it } from 'vitest'
import { noNames, getCompletions } from './composeLanguageSupport.ts'
import { emptyClusterNames } from './clusterCompletions.ts'
import { getChildIndent, findKeyAt, getYamlPosition } from './yamlPath.ts'

/** `|` marks the cursor. */
function positionOf(text: string) {
  const lines = text.split('\n')
  const line = lines.findIndex((each) => each.includes('|'))
  const column = lines[line]?.indexOf('|') ?? 0
  const clean = lines.map((each) => each.replace('|', ''))
  return getYamlPosition((at) => clean[at] ?? '', line, column)
}
const labels = (text: string, names = {}) =>
  getCompletions(positionOf(text), { ...noNames, ...names }).map((each) => each.label)

describe('the cursor position in a half-typed file', () => {
  it('is derived from indentation', () => {
    expect(positionOf('services:\n  web:\n    im|')).toMatchObject({
      path: ['services', 'web'],
      at: 'key',
      typed: 'im',
    })
    expect(positionOf('services:\n  web:\n    |')).toMatchObject({ path: ['services', 'web'], typed: '' })
    expect(positionOf('services:\n  web:\n    image: nginx\n  |')).toMatchObject({ path: ['services'] })
    expect(positionOf('|')).toMatchObject({ path: [], at: 'key' })
  })
  it('recognizes values and lists', () => {
    expect(positionOf('services:\n  web:\n    image: ng|')).toMatchObject({
      path: ['services', 'web'],
      at: 'value',
      key: 'image',
      typed: 'ng',
    })
    expect(positionOf('services:\n  web:\n    networks:\n      - fr|')).toMatchObject({
      path: ['services', 'web', 'networks', '[]'],
      typed: 'fr',
    })
    expect(positionOf('services:\n  web:\n    networks:\n    - fr|').path).toEqual([
      'services',
      'web',
      'networks',
      '[]',
    ])
    expect(positionOf('services:\n  web:\n    ports:\n      - target: 80\n        pub|').path).toEqual([
      'services',
      'web',
      'ports',
      '[]',
    ])
  })
  it('ignores comments, blank lines and invalid lines', () => {
    expect(positionOf('services:\n  web:\n# here\n\n    deploy:\n   {{{\n      mo|').path).toEqual([
      'services',
      'web',
      'deploy',
    ])
  })
})

describe('completions', () => {
  it('offer the keys that are valid at the cursor', () => {
    expect(labels('|')).toEqual(expect.arrayContaining(['services', 'networks', 'secrets']))
    expect(labels('services:\n  web:\n    |')).toEqual(expect.arrayContaining(['image', 'deploy', 'ports']))
    expect(labels('services:\n  web:\n    deploy:\n      update_config:\n        |')).toContain('parallelism')
    expect(labels('services:\n  web:\n    ports:\n      - target: 80\n        |')).toContain('published')
  })
  it('offer the allowed values of a key', () => {
    expect(labels('services:\n  web:\n    deploy:\n      mode: |')).toEqual(
      expect.arrayContaining(['replicated', 'global']),
    )
  })
  it('offer declared names for references, and cluster names for external objects', () => {
    const names = {
      networks: ['front'],
      secrets: ['pw'],
      live: { ...emptyClusterNames, networks: ['edge_public'] },
    }
    expect(labels('services:\n  web:\n    networks:\n      - |', names)).toContain('front')
    expect(labels('services:\n  web:\n    networks:\n      |', names)).toContain('front')
    expect(labels('services:\n  web:\n    secrets:\n      - |', names)).toContain('pw')
    expect(labels('services:\n  web:\n    secrets:\n      - source: |', names)).toContain('pw')
    expect(labels('networks:\n  front:\n    name: |', names)).toContain('edge_public')
  })
})

it('finds the key under the pointer and its parents', () => {
  const lines = ['services:', '  web:', '    deploy:', '      - mode: global']
  expect(findKeyAt((at) => lines[at] ?? '', 2, 6)).toEqual({
    path: ['services', 'web'],
    key: 'deploy',
    from: 4,
    to: 10,
  })
  expect(findKeyAt((at) => lines[at] ?? '', 3, 15)).toBeNull()
})

it('indents by two spaces after a key without a value', () => {
  expect(['services:', '  web: # the shop', '  - name:', 'command: |'].map(getChildIndent)).toEqual([
    2, 4, 6, 2,
  ])
  expect(['image: nginx', '- a', '# services:', '', 'a: {}'].map(getChildIndent)).toEqual([
    null,
    null,
    null,
    null,
    null,
  ])
})
