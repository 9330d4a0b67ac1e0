import { expect, it } from 'vitest'
import type { StackSource } from '#shared/model/swarm/stack.ts'
import { stub } from '#testing/stub.ts'
import { listProjectServices } from './listProjectServices.ts'

const toSource = (record: object | null): StackSource =>
  stub({
    compose: ['a.yml'],
    files: [
      stub({
        path: 'a.yml',
        text: record ? `x-swarmdeck: ${JSON.stringify({ origin: 'git', ...record })}` : '',
      }),
    ],
  })
const translated = (target: string) => ({ translator: 1, leftOut: { web: [target] } })
const untranslated = {
  builds: { web: {} },
  notes: [{ severity: 'note', code: 'mountLeftOut', message: '', hint: '' }],
}

function list(deployed: object | null, next: object | null, verb = 'changes') {
  const service = { id: 's1', name: 'shop_web', before: {}, after: {}, restarts: true }
  const isRemoved = verb === 'removes'
  return listProjectServices(
    {
      services: isRemoved ? [] : [stub({ name: service.name, changes: verb === 'changes' })],
      removed: isRemoved ? [stub({ ...service, spec: {} })] : [],
    },
    { services: isRemoved ? [] : [service] },
    { stack: 'shop', source: toSource(next) },
    stub({
      services: new Map([
        [service.name, stub({ deployedBy: stub({ document: stub({ source: toSource(deployed) }) }) })],
      ]),
    }),
  ).map(({ leftOutBefore, leftOut }) => [leftOutBefore, leftOut])
}

it('lists the left-out mounts of the deployed and the new files', () => {
  expect(list(translated('/a'), translated('/b'))).toEqual([[['/a'], ['/b']]])
  expect(list(translated('/a'), null)).toEqual([[['/a'], []]])
  expect(list(null, translated('/b'))).toEqual([[[], ['/b']]])
  expect(list(translated('/a'), translated('/b'), 'removes')).toEqual([[['/a'], []]])
})

it('suspects every path of a built service from 0.3, until a new translation names the mounts', () => {
  expect(list(untranslated, untranslated)).toEqual([[['/'], ['/']]])
  expect(list(untranslated, translated('/b'), 'removes')).toEqual([[['/'], []]])
  expect(list(untranslated, translated('/b'))).toEqual([[[], ['/b']]])
  expect(list({ ...untranslated, builds: {} }, { ...untranslated, notes: [] })).toEqual([[[], []]])
})

it('omits an unchanged service, and one that an ordinary stack removes', () => {
  expect(list(null, null, 'removes')).toEqual([])
  expect(list(translated('/a'), translated('/a'), 'keeps')).toEqual([])
})
