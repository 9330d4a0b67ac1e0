// Fake branches, pull requests and files for the demo's preview environments.
import { createHash } from 'node:crypto'
import { AppError } from '#shared/errors.ts'
import type { PullRequest } from '#shared/model/apps/appPreview.ts'

const subjects = new Map([
  ['main', 'Show what is in stock'],
  ['feature/gift-cards', 'Redeem gift cards at checkout'],
  ['feature/search', 'Suggest products while typing'],
  ['fix/rounding', 'Round prices once'],
  ['next', 'Try the new product page'],
])
const commitOf = (ref: string): string => createHash('sha1').update(ref).digest('hex')

const pullRequests: readonly PullRequest[] = [
  { number: 218, title: 'Translate the cart into Finnish', by: 'aino', branch: 'finnish', isFork: true },
  { number: 214, title: 'Round prices once', by: 'jon', branch: 'fix/rounding', isFork: false },
].map((each) => {
  const ref = `refs/pull/${each.number}/head`
  return { ...each, ref, url: '', commit: commitOf(each.isFork ? ref : each.branch), isOpen: true }
})

const manifest = JSON.stringify({ scripts: { build: 'vite build', start: 'node server.js' } })

export const demoRepositories = {
  branches: async () => ({
    head: 'main',
    commits: new Map([...subjects.keys()].map((branch) => [branch, commitOf(branch)])),
  }),
  pullRequests: async () => pullRequests,
  pullRequest: async (_: string, number: number) => {
    const found = pullRequests.find((each) => each.number === number)
    if (found === undefined)
      throw new AppError('git.failed', `The repository has no pull request #${number}.`)
    return found
  },
}

/** The latest commit of a branch or pull request, with its files. */
export const demoCommit = (ref: string) => ({
  commit: commitOf(ref),
  subject: subjects.get(ref) ?? pullRequests.find((each) => each.ref === ref)?.title ?? '',
  by: 'mia',
  at: new Date().toISOString(),
  files: [{ path: 'package.json', text: manifest, encoding: 'utf8' } as const],
})
