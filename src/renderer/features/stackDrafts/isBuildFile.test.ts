import { expect, it } from 'vitest'
import { source } from '#testing/stacks/stackFixtures.ts'
import { isBuildFile } from './isBuildFile.ts'

it.each([
  ['folder', '.', 'Dockerfile', true],
  ['git', './app', 'app/.dockerignore', true],
  ['folder', '.', 'app/serve.sh', true],
  ['folder', './app', 'app/serve.sh', true],
  ['folder', './ap', 'app/serve.sh', false],
  ['folder', '.', 'app/site.conf', false],
  ['folder', '.', 'added.env', false],
  // Uploaded files are the build's context.
  ['files', '.', 'Dockerfile', false],
])('from %s with the context %s, %s is a build file: %s', (origin, context, path, expected) => {
  const text = `configs: { site: { file: ./app/site.conf } }\nx-swarmdeck: { origin: ${origin}, builds: { web: { context: ${context} } } }`
  const app = {
    tracked: ['app/serve.sh', 'app/site.conf'],
    untracked: [],
    skippedLinks: [],
    read: 'all' as const,
  }
  expect(isBuildFile({ ...source(text), listings: { app } }, path)).toBe(expected)
})
