import { expect, it } from 'vitest'
import { revisionFixture } from '#testing/stacks/revisionFixture.ts'
import { stackFileHandlers } from './fileHandlers.ts'
import { stub } from '#testing/stub.ts'
import type { Clusters } from '#core/state/clusters.ts'
import { emptyClusterState } from '#core/state/clusterState.ts'
import type { StackTools } from './plan/stackTools.ts'

it('uses the last deploy’s variables without revealing their secrets', async () => {
  const clusters = stub<Clusters>({
    get: () => stub({ feed: stub({ synced: async () => emptyClusterState({ state: 'idle' }) }) }),
    connection: () => stub({ endpoint: { kind: 'local', socket: '' }, demo: false }),
  })
  const stacks = stub<StackTools>({
    git: { env: {} },
    history: stub({ sync: async () => {} }),
    revisions: stub({
      listAll: () => [],
      get: () => revisionFixture(3, { variables: ['PORT', 'NPM_TOKEN'] }),
    }),
    variables: stub({ get: () => ({}), getKnown: () => ({ PORT: '127.0.0.1:8080', NPM_TOKEN: 'hush' }) }),
    shares: { list: () => [] },
  })
  const text = `services:
  web:
    ports: ["\${PORT}:80"]
    container_name: \${NPM_TOKEN}
    build: { context: ., args: { T: "\${NPM_TOKEN}", NPM_TOKEN: } }
`
  const source = {
    files: [{ path: 'c.yml', text, encoding: 'utf8' as const }],
    compose: ['c.yml'],
    env: {},
    profiles: [],
    variablesOf: 'r3',
  }
  const adapted = await stackFileHandlers(clusters, stacks).adapt(
    { connectionId: 'c', source, stack: 'shop', choices: {} },
    { signal: new AbortController().signal, caller: { via: 'desktop', user: 'ada' } },
  )
  expect(adapted.adaptations.find(({ key }) => key === 'ports')?.way).toBe('inside')
  expect(adapted.source).toMatchObject({ env: {}, variablesOf: 'r3' })
  expect(JSON.stringify(adapted)).not.toContain('hush')
})
