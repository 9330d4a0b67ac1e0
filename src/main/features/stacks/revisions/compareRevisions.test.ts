import { describe, expect, it } from 'vitest'
import { renderForDiff } from '#core/compose/export/renderForDiff.ts'
import { liveService, type LiveStack } from '#core/compose/export/deployedObjectSchemas.ts'
import { loadStackRequests, compareRequests } from './compareRevisions.ts'
import { canonicalizeSpec } from '#core/compose/canonicalizeSpec.ts'
import { findStackDrift } from '../fileSync/stackDrift.ts'
import { digestsOf } from '../../services/fieldDiff.ts'
import { revisionFixture } from '#testing/stacks/revisionFixture.ts'
import { serviceFields } from '../../services/serviceFields.ts'
import { findLiveRevisions } from './runningRevisions.ts'

const source = (text: string, files: Record<string, string> = {}, env: Record<string, string> = {}) => ({
  files: Object.entries({ 'stack.yml': text, ...files }).map(([path, content]) => ({
    path,
    text: content,
    encoding: 'utf8' as const,
  })),
  compose: ['stack.yml'],
  env,
  profiles: [],
})
const loadRequests = (...args: Parameters<typeof source>) => {
  const requests = loadStackRequests(source(...args), 'shop')
  if (requests === null) throw new Error('the file does not load')
  return requests
}

describe('comparing two revisions', () => {
  const first = `version: '3.8'
services:
  web:
    image: web:1.0
    environment: { PASSWORD: first, MODE: calm }
    configs: [motd]
  old: { image: old:1 }
configs: { motd: { file: ./motd.txt } }
`
  const second = `# The same, otherwise written
version: "3.8"
services:
  web:
    configs: [ { source: motd } ]
    image: "web:\${TAG}"
    environment:
      - MODE=calm
      - PASSWORD=second
    volumes: ["data:/data"]
  fresh: { image: fresh:1 }
volumes: { data: {} }
configs: { motd: { file: ./motd.txt } }
`
  const items = compareRequests(
    loadRequests(first, { 'motd.txt': 'hi' }),
    loadRequests(second, { 'motd.txt': 'hello' }, { TAG: '2.0' }),
  )
  const findItem = (name: string, kind = 'service') =>
    items.find((item) => item.name === `shop_${name}` && item.kind === kind)

  it('compares fields with each revision’s variables, and ignores formatting', () => {
    const web = findItem('web')
    expect(web?.verb).toBe('update')
    expect(web?.fields.map(({ name, now, after }) => [name, now, after])).toEqual([
      ['image', 'web:1.0', 'web:2.0'],
      ['environment.PASSWORD', '••••••', 'another value'],
      ['volumes./data', null, 'volume shop_data'],
    ])
    expect(JSON.stringify(items)).not.toContain('second')
  })

  it('lists added, removed and unchanged objects', () => {
    expect([findItem('old')?.verb, findItem('fresh')?.verb]).toEqual(['remove', 'create'])
    expect(findItem('data', 'volume')?.verb).toBe('create')
    expect(findItem('default', 'network')?.verb).toBe('leave')
  })

  it('reports that a config changed without showing its content', () => {
    expect(findItem('motd', 'config')?.fields).toMatchObject([{ name: 'content', now: '2 B', after: '5 B' }])
    expect(JSON.stringify(items)).not.toContain('hello')
  })
})

describe('comparing the running stack with its files', () => {
  const text = "version: '3.8'\nservices: { web: { image: 'web:1.0', deploy: { replicas: 2 } } }\n"
  const [service] = loadRequests(text).services
  const spec = service?.spec ?? {}
  const scaled = { ...spec, Name: 'shop_web', Mode: { Replicated: { Replicas: 5 } } }

  it('reports the live value and the deployed value', () => {
    const revision = revisionFixture(1, {
      digests: { shop_web: digestsOf(serviceFields(canonicalizeSpec(spec, new Map()))) },
    })
    const live = {
      services: [
        {
          id: 's',
          version: 1,
          name: 'shop_web',
          stack: 'shop',
          labels: {},
          spec: scaled,
          status: { runs: null, running: 2, desired: 2, paused: false },
        },
      ],
      networks: [],
      secrets: [],
      configs: [],
    }
    const effective = findLiveRevisions([revision], live, 'shop')
    expect(findStackDrift(effective, () => source(text), live, 'shop', [])).toEqual([
      { service: 'shop_web', fields: [{ name: 'replicas', now: '5', after: '2', drift: true }] },
    ])
    expect(findStackDrift(effective, () => null, live, 'shop', [])[0]?.fields[0]).toMatchObject({
      now: '5',
      after: null,
    })
  })

  it('formats both sides the same way, so only real differences show', () => {
    const live: LiveStack = {
      stack: 'shop',
      services: [liveService.parse({ ID: 's', Spec: scaled })],
      networks: [],
      secrets: [],
      configs: [],
      pools: { ranges: [], size: 24 },
    }
    const both = renderForDiff(live, loadRequests(text))
    const differ = both.files.split('\n').filter((line) => !both.live.split('\n').includes(line))
    expect(both.live).toContain('replicas: 5')
    expect(differ.map((line) => line.trim())).toContain('replicas: 2')
  })
})
