import { expect, it } from 'vitest'
import type { Client } from '#shared/contract/index.ts'
import type { StackSource } from '#shared/model/swarm/stack.ts'
import { source } from '#testing/stacks/stackFixtures.ts'
import { readOrigin } from './readOrigin.ts'

it('reads a project with the files, profiles and variables of its last deploy', async () => {
  const settings = { profiles: ['jobs'], readsDotEnv: false, variablesOf: 'r1' }
  const record = source('x-swarmdeck: { origin: folder, files: [prod.yaml] }')
  const stacks = {
    revisions: async () => [{ id: 'r1' }],
    revision: async () => ({ source: { ...record, ...settings, origin: { folder: '/shop', home: '/' } } }),
    readFolder: async ({ compose }: Pick<StackSource, 'compose'>) => ({ ...source('services: {}'), compose }),
    adapt: async (input: { source: StackSource }) => input,
  }
  // oxlint-disable-next-line typescript/no-unsafe-type-assertion -- Only these methods are called.
  const read = await readOrigin({ stacks } as unknown as Client, {
    connectionId: 'a',
    stack: 'shop',
    draft: null,
  })
  expect(read?.source).toMatchObject({ ...settings, compose: ['prod.yaml'] })
})
