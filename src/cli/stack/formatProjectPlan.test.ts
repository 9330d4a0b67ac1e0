import { expect, test } from 'vitest'
import { toProjectNames } from './formatProjectPlan.ts'

const plan = { stack: 'shop', items: [{ kind: 'service', name: 'shop_web' }] } as const

test.each([
  ['shop_web is down, unlike shop_web2', 'web is down, unlike shop_web2'],
  [
    'Run docker service update --image a:1.0 shop_web. shop_web',
    'Run docker service update --image a:1.0 shop_web. web',
  ],
  [
    '(node.labels.swarmdeck.app.shop_build.a5ed30cabaeb==1, node.labels.ssd==1)',
    '(has the image, node.labels.ssd==1)',
  ],
  ['The push refers to [127.0.0.1:47271/shop_build]', 'The push refers to [the built image]'],
])('uses the project’s names in “%s”', (text, expected) => {
  expect(toProjectNames(text, plan)).toBe(expected)
})
