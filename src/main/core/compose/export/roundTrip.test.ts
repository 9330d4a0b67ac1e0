// What the corpus made, taken for live, comes out as a stack file that makes the same again.
import { describe, expect, it } from 'vitest'
import { corpusFiles, folders, golden } from '../../../../testing/compose/corpus/goldens.ts'
import { outcomeOf } from '../../../../testing/compose/corpus/corpusSource.ts'
import { settled } from '../../../../testing/compose/corpus/recording.ts'
import type { Recorded } from '../../../../testing/compose/corpus/recordingEngine.ts'
import { asKept, meaningful } from '../../../../testing/compose/asKept.ts'
import { exportStack } from './exportStack.ts'
import { liveFromRequests } from '../../../../testing/compose/liveFixture.ts'

describe.each(folders)('the corpus %s', (folder) => {
  it.each(corpusFiles(folder))('%s: the file of what is live wants what is live', (name) => {
    const { requests } = golden(folder, name)['1.51'] ?? { requests: [] }
    const { source } = exportStack(liveFromRequests(requests, 's'))
    const again = outcomeOf(source, '1.51')
    expect(again.refused).toBeNull()
    expect(kept(again.requests)).toEqual(kept(requests))
  })
})

/** By name, as a swarm keeps them; secrets' values cannot come back, so their making is left out. */
const kept = (requests: readonly Recorded[]): unknown =>
  Object.fromEntries(
    requests
      .filter(({ path }) => path !== '/secrets/create')
      .map(({ path, body }) => [
        `${path} ${nameOf(body)}`,
        path === '/services/create' ? settled(asKept(body)) : withoutDefaultDriver(meaningful(body)),
      ]),
  )

const nameOf = (body: unknown): string =>
  typeof body === 'object' && body !== null && 'Name' in body ? String(body.Name) : ''

/** An IPAM that says `default` says nothing. */
function withoutDefaultDriver(body: unknown): unknown {
  const text = JSON.stringify(body).replace('"Driver":"default",', '').replace('"IPAM":{"Config":[{}]},', '')
  return JSON.parse(text)
}
