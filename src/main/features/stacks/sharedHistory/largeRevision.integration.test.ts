// Large files load in a worker, so this test cannot use the fast clock.
import { randomBytes } from 'node:crypto'
import { expect, test } from 'vitest'
import { startSharedSwarm } from '#testing/stacks/sharedSwarm.ts'

test('a revision that is too large for a config keeps only its labels', async () => {
  const { connect } = await startSharedSwarm()
  const ada = await connect('ada')
  const text = 'services: {web: {image: web, deploy: {replicas: 0}}}\nconfigs: {a: {file: a}, b: {file: b}}'
  const configs = ['a', 'b'].map((path) => ({ path, text: randomBytes(600_000).toString('base64') }))
  const { log } = await ada.deploy({
    files: [{ path: 'compose.yml', text }, ...configs],
    compose: ['compose.yml'],
  })
  expect(JSON.stringify(log)).toContain('too large')
  expect(await (await connect('bob')).revisions()).toMatchObject([{ filesUnavailable: true }])
  expect(await ada.savedText()).toBe(text)
})
