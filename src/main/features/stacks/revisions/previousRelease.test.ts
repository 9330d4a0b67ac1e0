import { expect, test } from 'vitest'
import { revisionFixture } from '../../../../testing/stacks/revisionFixture.ts'
import { findPreviousRelease } from './previousRelease.ts'
import { findReplacedBuilds } from './revisionImages.ts'
import type { Outcome } from './revisionTable.ts'

const release = (
  number: number,
  image: string,
  outcome?: Outcome,
  replaces?: string | null,
  secret = 'key',
) =>
  revisionFixture(number, { digests: { web: { image, [`secrets.${secret}`]: 'same' } }, replaces }, outcome)

test.each([
  ['skips a failed deploy', [release(3, 'c'), release(2, 'b', 'failed')], 1],
  ['undoes a failed deploy', [release(3, 'b', 'rolledBack'), release(2, 'b')], 2],
  [
    'returns to a detached deploy that ran',
    [release(3, 'c', 'stopped', 'r2'), release(2, 'b', 'stopped')],
    2,
  ],
  [
    'skips a detached deploy that did not run',
    [release(3, 'c', 'stopped', null), release(2, 'b', 'stopped')],
    1,
  ],
  ['does not guess whether a detached deploy ran', [release(3, 'c'), release(2, 'b', 'stopped')], undefined],
  ['skips a repeated deploy', [release(3, 'b'), release(2, 'b')], 1],
  ['skips a rotation', [release(3, 'b', 'converged', 'r2', 'key_v2'), release(2, 'b')], 1],
])('a rollback %s', (_, newer, expected) => {
  expect(findPreviousRelease([...newer, release(1, 'a')])?.revision.number).toBe(expected)
})

test('a rebuilt local image is a release that cannot be rolled back', () => {
  const images = { web: 'app:latest' }
  // oxlint-disable-next-line typescript/no-unsafe-type-assertion
  const plan = { items: [{ name: 'web', isRebuilt: true }] } as never
  const history = [revisionFixture(2, { images, plan }), revisionFixture(1, { images })]
  expect(findPreviousRelease(history)).toBe(history[1])
  expect(history.map((each) => findReplacedBuilds(each, history))).toMatchObject([
    [],
    [{ severity: 'error' }],
  ])
})
