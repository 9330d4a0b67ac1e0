import { expect, it } from 'vitest'
import { readStartOrder } from './readStartOrder.ts'

const spec = (stack: string, key: string, after: string) => ({
  Name: `${stack}_${key}`,
  Labels: { 'com.docker.stack.namespace': stack, 'swarmdeck.after': after },
})

it('ignores cycles, invalid labels, unknown services and other stacks', () => {
  const order = readStartOrder([
    spec('a', 'web', 'api,gone,web'),
    spec('a', 'api', 'web,db:healthy'),
    spec('a', 'db', 'web:sometimes'),
    spec('b', 'web', 'db'),
  ])
  expect([...order].map(([name, dependencies]) => [name, Object.fromEntries(dependencies)])).toEqual([
    ['a_web', { a_db: 'healthy' }],
    ['a_api', { a_db: 'healthy' }],
    ['a_db', {}],
    ['b_web', {}],
  ])
})
