import { describe, expect, it } from 'vitest'
import { action } from '#shared/actions/index.ts'
import type { Operation } from '#shared/state/operation.ts'
import { sampleOperation } from '#testing/shared/samples.ts'
import { OperationList } from './operationList.ts'

it('removing a stack makes only the failed operations on it and its services obsolete', () => {
  const list = new OperationList()
  const add = (id: string, more: Partial<Operation>): void =>
    void list.add(sampleOperation({ id, connectionId: 'c', state: 'failed', ...more }), () => {})
  const on = (kind: Operation['target']['kind'], name: string, stack?: string) => ({
    target: { kind, id: null, name, stack },
  })
  add('deploy', on('stack', 'shop'))
  add('service', on('service', 'shop_web', 'shop'))
  add('other stack', on('stack', 'shop2'))
  add('other service', on('service', 'shop_v2_web', 'shop_v2'))
  add('plain service', on('service', 'shop_x'))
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

describe('a later operation', () => {
  const web = { kind: 'service', id: 's1', name: 'shop_web', stack: 'shop' } as const
  const rollback = { kind: 'service.rollback', service: 'shop_web' } as const
  const restart = { kind: 'service.restart', service: 'shop_web' } as const
  const stack = (name: string) => ({
    target: { kind: 'stack', id: null, name } as const,
    action: action.parse({ kind: 'stack.deployNewest', stack: name }),
  })
  const rotation = (from: string, to: string) => {
    const rotate = action.parse({ kind: 'secret.rotate', secret: from, data: { from: 'hidden' } })
    return { target: { kind: 'secret', id: to, name: to } as const, action: rotate, undo: rotate }
  }
  const exec = action.parse({ kind: 'service.exec', service: 'shop_web', command: 'true' })

  function run(earlier: Partial<Operation>, later: Partial<Operation>, state: Operation['state']) {
    const list = new OperationList()
    const paused = { target: web, action: restart, state: 'paused', undo: rollback } as const
    list.add(sampleOperation({ id: 'earlier', ...paused, ...earlier }), () => {})
    list.add(sampleOperation({ id: 'later', target: web, action: rollback, ...later }), () => {})
    list.update('later', { state, progress: null, detail: '', log: [] })
    const { supersededBy, undo } = list.get('earlier')
    return { isSuperseded: supersededBy === 'later', canUndo: undo !== null }
  }

  it.each<[string, Partial<Operation>, Partial<Operation>, Operation['state'], boolean, boolean]>([
    ['a rollback of the service', {}, {}, 'running', true, false],
    ['a deploy of its stack', {}, stack('shop'), 'running', true, false],
    [
      'a deploy of a stack with a similar name',
      { target: { ...web, name: 'shop_v2_web', stack: 'shop_v2' } },
      stack('shop'),
      'running',
      false,
      true,
    ],
    ['a deploy of another stack', stack('shop'), stack('blog'), 'converged', false, true],
    ['another service with the same name', {}, { target: { ...web, id: 's2' } }, 'converged', false, true],
    ['another cluster', {}, { connectionId: 'other' }, 'converged', false, true],
    ['an action that keeps the spec', {}, { action: exec }, 'converged', false, true],
    [
      'a change of a new service',
      { undo: { kind: 'service.remove', service: 'web' } },
      {},
      'running',
      true,
      false,
    ],
    ['a successful retry', { action: exec }, { action: exec }, 'converged', true, true],
    ['a failed retry', { action: exec }, { action: exec }, 'failed', false, true],
    ['a rollout after another failure', { action: exec, undo: null }, {}, 'converged', false, false],
    ['the next rotation', rotation('key', 'key_v2'), rotation('key_v2', 'key_v3'), 'running', false, false],
  ])('%s', (_, earlier, later, state, isSuperseded, canUndo) => {
    expect(run(earlier, later, state)).toEqual({ isSuperseded, canUndo })
  })
})

it.each([
  [{ kind: 'service.rollback', service: 'web' }, true, false],
  [{ kind: 'service.rollback', service: 'web' }, false, true],
  [{ kind: 'stack.remove', stack: 'shop' }, true, true],
])('for the undo %o and a node’s fault (%s), offers the undo: %s', (undo, hasNodeFault, isOffered) => {
  const list = new OperationList()
  list.add(sampleOperation({ id: 'a', undo: action.parse(undo) }), () => {})
  list.update('a', { state: 'paused', progress: null, detail: '', log: [], hasNodeFault })
  expect(list.get('a').undo !== null).toBe(isOffered)
})
