import { expect, test } from 'vitest'
import { stub } from '#testing/stub.ts'
import type { Volume } from '../model/data/volume.ts'
import { STACK_LABEL } from '../util/dockerLabels.ts'
import { listStackVolumes } from './stackVolumes.ts'

test.each([
  ['only the stack', ['shop'], 'own'],
  ['no service', [], 'own'],
  ['another stack', ['shop', 'reports'], 'shared'],
  ['a service outside any stack', [null], 'shared'],
])('a volume that %s mounts', (_, stacks, owner) => {
  const volume = stub<Volume>({
    name: 'shop_data',
    stack: 'shop',
    services: stacks.map((stack) => ({ stack })),
    on: [{ labels: { [STACK_LABEL]: 'shop' } }],
  })
  expect(listStackVolumes('shop', [volume], undefined)).toMatchObject([{ owner }])
})
