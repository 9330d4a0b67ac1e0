import { expect, it } from 'vitest'
import type { Operation } from '../../../shared/state/operation.ts'
import { sampleOperation } from '../../../testing/shared/samples.ts'
import { OperationList } from './operationList.ts'

it('removing a stack makes only the failed operations on it and its services obsolete', () => {
  const list = new OperationList()
  const add = (id: string, more: Partial<Operation>): void =>
    void list.add(sampleOperation({ id, connectionId: 'c', state: 'failed', ...more }), () => {})
  const on = (kind: Operation['target']['kind'], name: string) => ({ target: { kind, id: null, name } })
  add('deploy', on('stack', 'shop'))
  add('service', on('service', 'shop_web'))
  add('other stack', on('stack', 'shop2'))
  add('other service', on('service', 'shop2_web'))
  add('other swarm', { ...on('stack', 'shop'), connectionId: 'd' })
  add('again', { ...on('stack', 'shop'), state: 'running' })
  const removal = sampleOperation({
    id: 'removal',
    connectionId: 'c',
    state: 'converged',
    action: { kind: 'stack.remove', stack: 'shop', volumes: [] },
    ...on('stack', 'shop'),
  })
  expect(list.findObsolete(removal)).toEqual(['deploy', 'service'])
  expect(list.findObsolete({ ...removal, state: 'failed' })).toEqual([])
})
