// Version 0.4 and the window record no flags. up.integration.test.ts has the deploys of `up`.
import { expect, test } from 'vitest'
import type { StackSource } from '#shared/model/swarm/stack.ts'
import { stub } from '#testing/stub.ts'
import { withForgottenFlags } from './forgottenFlags.ts'
import type { Project } from './readProject.ts'
import type { Session } from './session.ts'

function check(files: string, settings: Partial<StackSource> = {}) {
  const text = `x-swarmdeck: { origin: folder, translator: "2", files: [${files}] }`
  const source = { files: [], compose: ['compose.yaml'], env: {}, profiles: [] }
  const last = { ...source, files: [{ path: 'compose.yaml', text, encoding: 'utf8' as const }], ...settings }
  const session = stub<Session>({
    options: stub<Session['options']>({ args: [], files: [], yes: false }),
    terminal: stub<Session['terminal']>({ cwd: '/shop', confirm: null }),
  })
  const named = { files: false, variables: false }
  const project: Project = { stack: 'shop', folder: '/shop', root: '/shop', source, choices: {}, named }
  return withForgottenFlags(session, project, last)
}

test.each<[string, string, Partial<StackSource>?]>([
  ['-f compose.postgres.yml', 'compose.postgres.yml'],
  ['--profile jobs', 'compose.yaml', { profiles: ['jobs'] }],
  ['--env-file FILE', 'compose.yaml', { readsDotEnv: false }],
])('an earlier record shows %s', async (flags, files, settings) => {
  await expect(check(files, settings)).rejects.toThrow(`last deployed with ${flags}.`)
})

test.each(['compose.yaml', 'docker-compose.yml', 'compose.yaml, compose.override.yaml'])(
  'an earlier record of %s needs no flag',
  async (files) => {
    await expect(check(files)).resolves.toMatchObject({ stack: 'shop' })
  },
)
