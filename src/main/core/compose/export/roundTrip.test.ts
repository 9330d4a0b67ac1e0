// Round-trip test: the API requests recorded for each sample file are treated as a deployed stack and
// exported. Deploying the exported file must produce the same requests again.
import { describe, expect, it } from 'vitest'
import { corpusFiles, folders, golden } from '#testing/compose/corpus/goldens.ts'
import { outcomeOf } from '#testing/compose/corpus/corpusSource.ts'
import { sortUnstableLists } from '#testing/compose/corpus/recordCliRequests.ts'
import type { RecordedRequest } from '#testing/compose/corpus/recordingEngine.ts'
import { normalizeSpec, omitEmptyValues } from '#testing/compose/normalizeSpec.ts'
import { exportStack } from './exportStack.ts'
import { liveFromRequests } from '#testing/compose/deployedObjectsFixture.ts'

describe.each(folders)('the corpus %s', (folder) => {
  it.each(corpusFiles(folder))('%s: the exported file produces the same requests', (name) => {
    const { requests } = golden(folder, name)['1.51'] ?? { requests: [] }
    const { source } = exportStack(liveFromRequests(requests, 's'))
    const again = outcomeOf(source, '1.51')
    expect(again.refused).toBeNull()
    expect(normalize(again.requests)).toEqual(normalize(requests))
  })
})

/** Maps each object's name to its spec. Secrets are skipped, because their values cannot be exported. */
const normalize = (requests: readonly RecordedRequest[]): unknown =>
  Object.fromEntries(
    requests
      .filter(({ path }) => path !== '/secrets/create')
      .map(({ path, body }) => [
        `${path} ${nameOf(body)}`,
        path === '/services/create'
          ? sortUnstableLists(normalizeSpec(body))
          : withoutDefaultDriver(omitEmptyValues(body)),
      ]),
  )

const nameOf = (body: unknown): string =>
  typeof body === 'object' && body !== null && 'Name' in body ? String(body.Name) : ''

/** The `default` IPAM driver is equivalent to no driver. */
function withoutDefaultDriver(body: unknown): unknown {
  const text = JSON.stringify(body).replace('"Driver":"default",', '').replace('"IPAM":{"Config":[{}]},', '')
  return JSON.parse(text)
}
