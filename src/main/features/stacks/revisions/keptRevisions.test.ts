import { expect, it } from 'vitest'
import type { StackRevision } from '#shared/model/swarm/stack.ts'
import { revisionFixture } from '#testing/stacks/revisionFixture.ts'
import { selectKeptRevisions } from './keptRevisions.ts'
import { findPreviousRelease } from './previousRelease.ts'

const OUTCOMES: Record<string, StackRevision['outcome']> = {
  '+': 'converged',
  '-': 'failed',
  '?': 'detached',
}

/** Each revision is an image and an outcome, oldest first. Only a revision that did not fail is replaced. */
const toHistory = (line: string) =>
  line
    .split(' ')
    .map(([image = '', outcome = ''], index, all) =>
      revisionFixture(
        index + 1,
        { digests: { web: { image } }, replaces: all[index - 1]?.endsWith('-') ? null : `r${index}` },
        OUTCOMES[outcome],
      ),
    )
    .toReversed()

it.each([
  ['a+ b+ c+ d+ e+ f+ g+', [7, 6, 5, 4, 3]],
  ['a+ b+ c- c- c- c- c- c-', [8, 7, 6, 5, 4, 2, 1]],
  ['a+ b+ c+ d+ e+ f+ f+ f+ f+ f+', [10, 9, 8, 7, 6, 5, 4, 3, 2]],
  ['a+ b- b- b- b- c+', [6, 5, 4, 3, 2, 1]],
  ['a+ b+ b+ b+ b+ b+ b+', [7, 6, 5, 4, 3, 1]],
  ['a+ b+ c- c- c- c- b?', [7, 6, 5, 4, 3, 2, 1]],
  ['a? b- b- b- b- b- b- b-', [8, 7, 6, 5, 4, 2, 1]],
])('of %s, keeps %j', (line, numbers) => {
  const history = toHistory(line)
  const kept = selectKeptRevisions(history)
  expect(kept.map(({ revision }) => revision.number)).toEqual(numbers)
  expect(findPreviousRelease(kept)).toBe(findPreviousRelease(history))
})
