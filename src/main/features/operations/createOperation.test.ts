import { expect, test } from 'vitest'
import { operation } from '#shared/state/operation.ts'
import { createOperation } from './createOperation.ts'

const scaleTo = (replicas: number) => ({ kind: 'service.scale', service: 'web', replicas }) as const
const scaleDownFrom = (replicas: number) =>
  createOperation('connection', scaleTo(1), {
    action: scaleTo(1),
    undo: scaleTo(replicas),
    target: { kind: 'service', id: 'id', name: 'web' },
    warnings: [],
    follow: { kind: 'nothing', detail: '' },
  })

test('an undo is offered only if Swarmdeck accepts the previous value', () => {
  expect(operation.parse(scaleDownFrom(3)).undo).toEqual(scaleTo(3))
  expect(operation.parse(scaleDownFrom(1_000_001)).undo).toBeNull()
  expect(scaleDownFrom(3).log).toHaveLength(1)
  expect(scaleDownFrom(1_000_001).log.at(-1)?.text).toContain('cannot be undone')
})

test('the stored action omits the consent to data loss and any rejected values from Docker', () => {
  const requested = { kind: 'node.labels', node: 'node1', labels: { zone: 'a' } } as const
  const storedAction = (from: Record<string, string>) =>
    operation.parse(
      createOperation(
        'connection',
        { ...requested, acceptDataLoss: true },
        {
          action: { ...requested, from, acceptDataLoss: true },
          undo: null,
          target: { kind: 'node', id: 'id', name: 'node1' },
          warnings: [],
          follow: { kind: 'nothing', detail: '' },
        },
      ),
    ).action
  expect(storedAction({ note: 'x' })).toEqual({ ...requested, from: { note: 'x' } })
  expect(storedAction({ note: 'x'.repeat(5000) })).toEqual(requested)
})
