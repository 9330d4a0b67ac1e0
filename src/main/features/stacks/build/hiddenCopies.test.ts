import { expect, test } from 'vitest'
import type { MountSpec } from '#shared/services/dockerSpec.ts'
import { warnAboutHiddenCopies } from './hiddenCopies.ts'

const assets = { Type: 'volume', Source: 'shop_assets', Target: '/app/public/' }
const specOf = (mount: MountSpec) => ({ TaskTemplate: { ContainerSpec: { Mounts: [mount] } } })
const build = {
  copies: new Map([
    ['/app/public', 'new'],
    ['/app/dist', null],
  ]),
}
const warn = (mount: MountSpec, hashes = 'old', before = mount) =>
  warnAboutHiddenCopies({ name: 'shop_web', spec: specOf(mount) }, build, { spec: specOf(before), hashes })

test('warns if the copied files changed, or may have changed', () => {
  expect(warn(assets)).toMatchObject([
    {
      message:
        'The volume shop_assets keeps its old files, so the new build’s files in /app/public are not used.',
    },
  ])
  expect(warn({ ...assets, Target: '/app/dist' })).toHaveLength(1)
  expect(warn({ ...assets, Target: '/app' }), 'above the destinations').toHaveLength(2)
  const VolumeOptions = { Labels: { 'swarmdeck.folder': 'dist' } }
  expect(warn({ ...assets, Target: '/app/dist', VolumeOptions }), 'from another stage').toHaveLength(1)
})

test.each<[string, Parameters<typeof warn>]>([
  ['unchanged files', [assets, 'other,new']],
  ['a new volume', [assets, 'old', { ...assets, Source: 'shop_other' }]],
  ['a volume below the destination', [{ ...assets, Target: '/app/public/uploads' }]],
  ['an anonymous volume', [{ ...assets, Source: '' }]],
  ['a folder on the node', [{ ...assets, Type: 'bind' }]],
  ['a copy of a folder', [{ ...assets, VolumeOptions: { Labels: { 'swarmdeck.folder': 'public' } } }]],
])('is quiet about %s', (_, input) => {
  expect(warn(...input)).toEqual([])
})
