import { expect, it, onTestFinished } from 'vitest'
import { checkProposal } from '#testing/actions/preflightFixture.ts'
import { fakeEngine } from '#testing/engine/fakeEngine.ts'
import { sampleNode, sampleState } from '#testing/state/samples.ts'

const volume = { Type: 'volume', Source: 'shop_www', Target: '/www' }
const folder = { ...volume, VolumeOptions: { Labels: { 'swarmdeck.folder': 'www' } } }
const share = {
  ...volume,
  VolumeOptions: { ...folder.VolumeOptions, DriverConfig: { Options: { type: 'nfs' } } },
}

async function scale(mount: object, { Constraints = [] as string[], Labels = {}, from = 1 }) {
  const specOf = (Replicas: number) => ({
    Mode: { Replicated: { Replicas } },
    TaskTemplate: { ContainerSpec: { Image: 'web', Mounts: [mount], Labels }, Placement: { Constraints } },
  })
  const service = { id: 's1', name: 'web', before: specOf(from), after: specOf(3), restarts: false }
  const fake = await fakeEngine(() => ({ body: [] }))
  onTestFinished(() => fake.close())
  const state = sampleState({
    nodes: [sampleNode({ id: 'n1', hostname: 'n1' }), sampleNode({ id: 'n2', hostname: 'n2' })],
  })
  const { problems } = await checkProposal({ services: [service] }, { state, engine: fake.engine })
  return problems.flatMap(({ code, harm }) => (harm ? code : []))
}

it('refuses more replicas of an unpinned service that writes to a folder', async () => {
  expect(await scale(folder, {})).toEqual(['plan.folderSplit'])
  const Labels = { 'swarmdeck.files.www': '0123abcd /www' }
  expect(await scale(volume, { Labels }), 'after a restore').toEqual(['plan.folderSplit'])
})

it.each<[string, Parameters<typeof scale>]>([
  ['a pinned service', [folder, { Constraints: ['node.id==n1'] }]],
  ['a share', [share, {}]],
  ['a named volume', [volume, {}]],
  ['a read-only copy', [{ ...folder, ReadOnly: true }, {}]],
  ['a folder that is already split', [folder, { from: 2 }]],
])('scales %s', async (_, input) => {
  expect(await scale(...input)).toEqual([])
})
