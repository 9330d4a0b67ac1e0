import { expect, test } from 'vitest'
import { specOf } from '#testing/engine/memorySwarm.ts'
import { revisionFixture } from '#testing/stacks/revisionFixture.ts'
import { createStackStores } from '#testing/stacks/stackStores.ts'
import { withContainer } from '../apps/index.ts'
import { canonicalizeSpec, digestsOf, serviceFields } from '../services/index.ts'
import { importRevisions } from '../stacks/index.ts'
import { restoreRevisions } from './restoreStacksAndRules.ts'

const [LOST, CURRENT] = ['web:1@sha256:lost', 'web:1@sha256:current']
const specWith = (Image: string) => withContainer(specOf('shop_web'), { Image })
const deployed = (image: string) => ({
  images: { shop_web: image },
  digests: { shop_web: digestsOf(serviceFields(canonicalizeSpec(specWith(image), new Map()))) },
})

test.each([
  ['adds a revision with the image that replaces a lost digest', CURRENT, 2],
  ['adds no revision if the files and images are unchanged', LOST, 1],
])('a restore into the original swarm %s', async (_, image, count) => {
  const stacks = createStackStores()
  const files = [{ path: 'a.yml', text: '', encoding: 'utf8' as const }]
  const source = { files, compose: ['a.yml'], env: {}, profiles: [] }
  const revisions = [{ ...revisionFixture(1, { source, ...deployed(LOST) }), variables: {}, marks: {} }]
  await importRevisions(stacks, 'swarm', revisions)
  await restoreRevisions(
    { name: 'shop', revisions },
    { swarmId: 'swarm', specs: [specWith(LOST)], mapping: [], images: new Map([[LOST, image]]) },
    stacks,
  )
  const history = stacks.revisions.list('swarm', 'shop')
  expect(history).toHaveLength(count)
  expect(history[0]?.document).toMatchObject(deployed(image))
})
