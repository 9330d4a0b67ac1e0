import { expect, test } from 'vitest'
import { STACK_IMAGE_LABEL } from '#shared/util/dockerLabels.ts'
import { withSameBuild } from './sameBuild.ts'

const specOf = (tag: string, digest: string) => ({
  Labels: { [STACK_IMAGE_LABEL]: tag },
  TaskTemplate: { ContainerSpec: { Image: `${tag}@sha256:${digest}` } },
})
const [OLD, NEW] = ['r.test:5000/shop_build:aaaaaaaaaaaa', 'r.test:5000/shop_build:bbbbbbbbbbbb']

test('a build with the deployed digest changes nothing', () => {
  expect(withSameBuild(specOf(OLD, '1'), specOf(NEW, '1'))).toEqual(specOf(OLD, '1'))
})

test.each([
  ['another digest', specOf(OLD, '2'), specOf(NEW, '1')],
  ['another registry', specOf(OLD.replace('r.test', 'old.test'), '1'), specOf(NEW, '1')],
  ['a tag that the user wrote', specOf('nginx:1', '1'), specOf('nginx:1.27', '1')],
  ['a new service', {}, specOf(NEW, '1')],
])('%s is deployed as requested', (_, current, spec) => {
  expect(withSameBuild(current, spec)).toBe(spec)
})
