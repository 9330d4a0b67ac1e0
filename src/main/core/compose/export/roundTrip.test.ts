// Treats the recorded corpus requests as deployed objects and checks that their export deploys identically.
import { describe, expect, it } from 'vitest'
import { corpusFiles, folders, golden } from '../../../../testing/compose/corpus/goldens.ts'
import { outcomeOf } from '../../../../testing/compose/corpus/corpusSource.ts'
import { settled } from '../../../../testing/compose/corpus/recording.ts'
import type { Recorded } from '../../../../testing/compose/corpus/recordingEngine.ts'
import { asKept, meaningful } from '../../../../testing/compose/asKept.ts'
import { exportStack } from './exportStack.ts'
import { liveFromRequests } from '../../../../testing/compose/liveFixture.ts'

describe.each(folders)('the corpus %s', (folder) => {
  it.each(corpusFiles(folder))('%s: the exported file produces the same requests', (name) => {
    const { requests } = golden(folder, name)['1.51'] ?? { requests: [] }
    const { source } = exportStack(liveFromRequests(requests, 's'))
    const again = outcomeOf(source, '1.51')
    expect(again.refused).toBeNull()
    expect(kept(again.requests)).toEqual(kept(requests))
  })
})

/** Keys the stored specs by name. Skips secret creation, because secret values cannot be exported. */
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

/** The `default` IPAM driver is equivalent to no driver. */
function withoutDefaultDriver(body: unknown): unknown {
  const text = JSON.stringify(body).replace('"Driver":"default",', '').replace('"IPAM":{"Config":[{}]},', '')
  return JSON.parse(text)
}
