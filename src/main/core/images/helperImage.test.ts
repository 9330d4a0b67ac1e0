import { expect, it, onTestFinished } from 'vitest'
import { fakeEngine } from '#testing/engine/fakeEngine.ts'
import { findOfficialHelperImage, HELPER_IMAGE } from './helperImage.ts'

it.each([
  [['example/busybox:1', 'registry.example/alpine:3', 'alpine:3.22'], 'alpine:3.22'],
  [['example/busybox:1'], HELPER_IMAGE],
])('picks only an official image from %j', async (RepoTags, expected) => {
  const fake = await fakeEngine(() => ({ body: [{ RepoTags }] }))
  onTestFinished(() => fake.close())
  expect(await findOfficialHelperImage(fake.engine, new AbortController().signal)).toBe(expected)
})
