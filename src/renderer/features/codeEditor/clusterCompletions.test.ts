import { describe, expect, it } from 'vitest'
import { noNames, getCompletions } from './composeLanguageSupport.ts'
import { getExternalDeclaration, emptyClusterNames, type ClusterNames } from './clusterCompletions.ts'

const node = (hostname: string, labels: Record<string, string>) => ({
  hostname,
  labels,
  os: 'linux',
  architecture: 'x86_64',
})
const live: ClusterNames = {
  ...emptyClusterNames,
  networks: ['edge'],
  secrets: ['db_password', 'shop_key'],
  volumes: ['media'],
  images: ['registry.lab:5000/web:1.0'],
  nodes: [node('node1', { disk: 'ssd' }), node('node2', { disk: 'ssd' })],
  shares: [
    {
      name: 'uploads',
      share: {
        kind: 'nfs',
        server: '10.0.0.5',
        path: '/srv',
        version: '4',
        readOnly: false,
        retry: 'hard',
        extra: '',
      },
    },
  ],
}
const at = (path: string, key: string | null = null) =>
  getCompletions(
    { path: path.split(' '), at: key === null ? 'key' : 'value', key, typed: '', from: 0 },
    { ...noNames, secrets: ['shop_key'], live },
  ).map(({ label, detail }) => `${label}${detail === undefined ? '' : ` (${detail})`}`)

describe('cluster completions', () => {
  it('offer constraints with the number of matching nodes', () => {
    const offered = at('services web deploy placement constraints []')
    expect(offered).toContain('node.labels.disk == ssd (2 nodes)')
    expect(offered).toContain('node.hostname == node2 (1 node)')
    expect(at('services web deploy placement preferences []', 'spread')).toContain(
      'node.labels.disk (node label)',
    )
  })

  it('offer images, external names and share profiles', () => {
    expect(at('services web', 'image')).toContain('registry.lab:5000/web:1.0 (runs in the cluster)')
    expect(at('volumes data', 'name')).toContain('media (in the cluster)')
    expect(at('volumes data')).toContain('driver_opts of uploads (nfs share on 10.0.0.5)')
  })

  it('do not offer objects that the files already declare', () => {
    const offered = at('services web secrets []')
    expect(offered).toContain('db_password (in the cluster, declared as external)')
    expect(offered.filter((each) => each.startsWith('shop_key'))).toEqual(['shop_key (secret)'])
  })
})

describe('an external declaration', () => {
  const put = (text: string): string | null => {
    const found = getExternalDeclaration(text, 'secrets', 'pw')
    return found === null ? null : text.slice(0, found.from) + found.insert + text.slice(found.from)
  }
  it.each([
    [
      'at the start of its section',
      'a: 1\nsecrets:\n  x: {}\n',
      'a: 1\nsecrets:\n  pw:\n    external: true\n  x: {}\n',
    ],
    [
      'with the indentation and the line endings of the file',
      'secrets:\r\n    # ours\r\n    x: {}\r\n',
      'secrets:\r\n    # ours\r\n    pw:\r\n        external: true\r\n    x: {}\r\n',
    ],
    ['in a new section', 'a: 1', 'a: 1\nsecrets:\n  pw:\n    external: true\n'],
    [
      'in a section that is empty',
      'secrets: # none yet\na: 1\n',
      'secrets: # none yet\n  pw:\n    external: true\na: 1\n',
    ],
    [
      'within braces',
      'secrets: { x: { external: true } }\n',
      'secrets: { pw: { external: true }, x: { external: true } }\n',
    ],
    ['within empty braces', 'secrets: {}\n', 'secrets: { pw: { external: true } }\n'],
    [
      'while another line is half written',
      'a: [\nsecrets:\n  x: {}\n',
      'a: [\nsecrets:\n  pw:\n    external: true\n  x: {}\n',
    ],
  ])('is written %s', (_, text, after) => {
    expect(put(text)).toBe(after)
  })
  it('is skipped if the section is not a mapping', () => {
    expect(put('secrets: [x]\n')).toBeNull()
  })
})
