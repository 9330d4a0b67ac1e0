import { expect, it } from 'vitest'
import { revisionFixture } from '../../../testing/stacks/revisionFixture.ts'
import { stackFileHandlers } from './fileHandlers.ts'

it('uses the last deploy’s variables in a build, with placeholders for secrets', async () => {
  const handlers = stackFileHandlers(
    { env: {} },
    {
      revisions: { get: () => revisionFixture(3, { variables: ['TAG', 'NPM_TOKEN'] }) },
      variables: { get: () => ({}), getKnown: () => ({ TAG: '2.14', NPM_TOKEN: 'hush' }) },
    },
    { list: () => [] },
  )
  const text = `services:
  web:
    image: reg.lan/web:\${TAG}
    build: { context: ., args: { V: "\${TAG}", T: "\${NPM_TOKEN}", NPM_TOKEN: } }
`
  const source = {
    files: [{ path: 'c.yml', text, encoding: 'utf8' as const }],
    compose: ['c.yml'],
    env: {},
    profiles: [],
    variablesOf: 'r3',
  }
  const adapted = await handlers.adapt(
    { source, stack: 'shop', choices: {} },
    { signal: new AbortController().signal, caller: { via: 'desktop', user: 'ada' } },
  )
  expect(adapted.adaptations.find(({ key }) => key === 'build')?.build).toMatchObject({
    image: 'reg.lan/web:2.14',
    args: { V: '2.14', T: '${NPM_TOKEN}', NPM_TOKEN: '${NPM_TOKEN}' },
  })
  expect(adapted.source).toMatchObject({ env: {}, variablesOf: 'r3' })
  expect(JSON.stringify(adapted)).not.toContain('hush')
})
