import { expect, test } from 'vitest'
import { databaseLabel } from '#shared/databases/databaseStateLabels.ts'
import { AppError } from '#shared/errors.ts'
import { constraintsOf } from '#shared/services/dockerSpec.ts'
import { sampleNode } from '#testing/shared/samples.ts'
import { runToEnd } from '#core/actions/steps.ts'
import type { RawSpec } from '#core/state/read/rawService.ts'
import { pinSpec, proposeMapping } from './nodeMapping.ts'
import { isolateFailures } from './rebuildPlan.ts'
import { mapStackFiles } from './restoreStacksAndRules.ts'
import { resolveSecrets } from './secretValues.ts'

const worker = (hostname: string, id = `id-${hostname}`) => sampleNode({ id, hostname, role: 'worker' })
const [a, b, c] = [worker('a'), worker('b'), worker('c')]
const spec = (Name: string, TaskTemplate: RawSpec['TaskTemplate'], Labels = {}): RawSpec => ({
  Name,
  Labels,
  TaskTemplate,
  Mode: { Replicated: {} },
})

test('proposes the same hostname, then an unused node, unless an earlier run chose another node', () => {
  const old = [worker('x', '1'), worker('a', '2')]
  const propose = (earlier = {}) =>
    proposeMapping(old, [a, { ...b, state: 'down' }, c], earlier).map(({ to }) => to.hostname)
  expect(propose()).toEqual(['c', 'a'])
  expect(propose({ 2: c.id })).toEqual(['a', 'c'])
})

test.each(['\n', '\r\n'])('swaps nodes in constraints and their variables only (%j)', (newline) => {
  const mapping = [
    { from: worker('a', 'old'), to: b },
    { from: worker('b'), to: a },
  ]
  const file = (path: string, ...lines: string[]) => ({
    path,
    text: `\uFEFF${lines.join(newline)}`,
    encoding: 'utf8' as const,
  })
  const files = (first: string, second: string, id: string) => [
    file(
      'stack.yml',
      `[node.hostname == ${first}, "node.hostname!=${second}", node.id==${id}]`,
      `[node.hostname==ab, node.hostname==$DB, "node.hostname==\${WEB:-${first}}"]`,
    ),
    file('.env', `DB="${first}"`, 'OTHER=a'),
    file('config.txt', 'node.hostname==a'),
  ]
  expect(
    mapStackFiles(
      { files: files('a', 'b', 'old'), compose: ['stack.yml'] },
      { WEB: 'b', NAME: 'b' },
      mapping,
    ),
  ).toEqual({
    files: files('b', 'a', b.id),
    variables: { WEB: 'a', NAME: 'b' },
  })
})

test('pins a service to the nodes with its data, and keeps the image constraint of an app', () => {
  const nodes = new Map([a, b, c].map((node) => [node.id, node]))
  const image = 'node.labels.swarmdeck.app.web.abc==1'
  const web = spec('web', { Placement: { Constraints: [image] } })
  expect(constraintsOf(pinSpec(web, [b], nodes))).toEqual(['node.hostname==b', image])
  expect(constraintsOf(pinSpec(web, [a, b], nodes))).toEqual([image, 'node.id!=id-c'])
})

test('a failure skips the later steps of that service only', async () => {
  const isolate = isolateFailures(new Set())
  const fail = (): never => {
    throw new AppError('backup.damaged', 'The backup is damaged.')
  }
  const run = async (service: string, work = () => '') => {
    const step = isolate([service], {
      title: '',
      async *run() {
        yield { detail: work() }
        return { state: 'done', detail: '' }
      },
    })
    return (await runToEnd(step.run({ engine: fail, state: fail }, new AbortController().signal))).state
  }
  expect([await run('db', fail), await run('db'), await run('web')]).toEqual(['failed', 'skipped', 'done'])
})

test.each(['db-password', 'db-password_v2'])(
  'reads the missing secret %s from the database’s app, or else asks the user',
  async (name) => {
    const ContainerSpec = {
      Image: 'postgres:17',
      Env: ['POSTGRES_PASSWORD_FILE=/run/secrets/pw'],
      Secrets: [{ SecretName: name, File: { Name: 'pw' } }],
    }
    const labels = databaseLabel({
      engine: 'postgres',
      app: 'web',
      prefix: 'DB',
      passwordAs: 'variable',
      others: [],
    })
    const db = spec('db', { ContainerSpec }, labels)
    const resolve = (...specs: RawSpec[]) =>
      resolveSecrets({
        specs,
        secrets: [{ id: 'old', name, stack: null, spec: {}, value: null }],
        live: { secrets: [], services: [] },
        entered: { [name]: 'new\n' },
        journaled: {},
      })
    const withApp = await resolve(
      db,
      spec('web', { ContainerSpec: { Env: ['DB_HOST=db', 'DB_PASSWORD=old'] } }),
    )
    expect([withApp.missing, withApp.values.get(name)]).toEqual([[], btoa('old')])
    const alone = await resolve(db)
    expect(alone.missing).toEqual([{ name, services: ['db'], isDatabasePassword: true }])
    expect(alone.findChangedCredentials(db)).toEqual([
      { file: '/run/secrets/pw', user: 'postgres', password: 'new' },
    ])
  },
)
