import { hostname } from 'node:os'
import { expect, test } from 'vitest'
import { identifyCaller } from './identifyCaller.ts'

const github = { CI: 'true', GITHUB_ACTIONS: 'true', GITHUB_REPOSITORY: 'acme/shop', GITHUB_SHA: 'abc1234' }

test.each([
  ['GitHub Actions (acme/shop)', 'abc1234', github],
  ['Gitea Actions (acme/shop)', 'abc1234', { ...github, GITEA_ACTIONS: 'true' }],
  ['GitLab CI (a/b)', 'def5678', { GITLAB_CI: 'true', CI_PROJECT_PATH: 'a/b', CI_COMMIT_SHA: 'def5678' }],
  ['Pipeline', undefined, { CI: '1', CI_COMMIT_SHA: 'main' }],
  [`ada@${hostname()} (command line)`, undefined, { CI: 'false' }],
])('identifies %s', (author, commit, env) => {
  expect(identifyCaller('ada', env)).toEqual({ via: 'rest', user: 'ada (command line)', author, commit })
})
