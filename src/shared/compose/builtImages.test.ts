import { expect, test } from 'vitest'
import { withCommits, withoutImageFields, hasOnlyFailedDeploys } from './builtImages.ts'

const field = (name: string, now: string, after: string) => ({ name, now, after, drift: false })
const hasImage = (version: string) => `node.labels.swarmdeck.app.${version}==1`
const digestOf = (letter: string, length: number) => `@sha256:${letter.repeat(length)}`

test.each([
  ['a project', '127.0.0.1:47271/memo_build'],
  ['an app', '127.0.0.1:47271/shop:tag'],
])('describes the change of %s by its commits', (_, name) => {
  const releases = ['a', 'b'].map((each) => ({
    commit: each.repeat(12),
    builds: [name + digestOf(each, 64)],
  }))
  const memory = field('memory', '1 GiB', '2 GiB')
  const fields = [
    field('image', `${name}${digestOf('b', 12)}…`, `${name}${digestOf('a', 12)}…`),
    field(
      'placement.constraints',
      `node.role==worker, ${hasImage('b')}`,
      `node.role==worker, ${hasImage('a')}`,
    ),
    field('deploy.labels.swarmdeck.app', '{"versions":[1,2]}', '{"versions":[1]}'),
    memory,
  ]
  expect(withCommits(fields, releases)).toEqual([
    field('image', 'built from bbbbbbb', 'built from aaaaaaa'),
    memory,
  ])
})

test('keeps the name of an image that Swarmdeck did not build', () => {
  const fields = [field('image', 'nginx:2', 'nginx:1')]
  expect(withCommits(fields, [{ commit: 'a', builds: ['nginx:1.1'] }])).toEqual(fields)
})

test.each([
  ['127.0.0.1:47271/shop_build@sha256:abc', ['image']],
  ['nginx:1', ['image', 'placement.constraints']],
])('omits the drift that only follows the image %s', (image, expected) => {
  const drift = ['image', 'placement.constraints', 'deploy.labels.com.docker.stack.image']
  expect(withoutImageFields(drift, image)).toEqual(expected)
  expect(withoutImageFields(drift.slice(1), image)).toEqual(drift.slice(1))
})

test.each([
  [['failed', 'rolledBack'], true],
  [['failed', 'converged'], false],
  [[], false],
] as const)('after the outcomes %j, a build has only failed: %s', (outcomes, expected) => {
  const releases = outcomes.map((outcome) => ({ outcome, builds: ['a'] }))
  expect(hasOnlyFailedDeploys('a', [...releases, { outcome: 'converged', builds: ['b'] }])).toBe(expected)
})
