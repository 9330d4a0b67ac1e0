import { expect, test } from 'vitest'
import { operation } from '../../../shared/model/operation.ts'
import { createOperation } from './createOperation.ts'

const scaleTo = (replicas: number) => ({ kind: 'service.scale', service: 'web', replicas }) as const
const scaleDownFrom = (replicas: number) =>
  createOperation('connection', {
    action: scaleTo(1),
    undo: scaleTo(replicas),
    target: { kind: 'service', id: 'id', name: 'web' },
    warnings: [],
    follow: { kind: 'nothing', detail: '' },
  })

test('an undo is offered only if Swarmdeck accepts the previous value', () => {
  expect(operation.parse(scaleDownFrom(3)).undo).toEqual(scaleTo(3))
  expect(operation.parse(scaleDownFrom(1_000_001)).undo).toBeNull()
})
