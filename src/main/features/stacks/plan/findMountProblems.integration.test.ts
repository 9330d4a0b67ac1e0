// These tests start the whole app and plan deploys against the demo cluster.
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import type { StackPlan, StackSource } from '#shared/model/swarm/stack.ts'
import { testApp, type TestApp } from '#testing/appFixture.ts'
import * as hostFolders from '../../services/planHostFolders.ts'

let app: TestApp
let connectionId: string
beforeAll(async () => {
  app = await testApp()
  connectionId = (
    await app.handlers.connections.add(
      { name: 'demo', readOnly: false, endpoint: { kind: 'demo', nodes: 5, services: 12 } },
      app.context,
    )
  ).id
})
afterAll(() => app.close())

function plan(text: string, env: Record<string, string> = {}): Promise<StackPlan> {
  const files = [{ path: 'stack.yml', text, encoding: 'utf8' as const }]
  const source = { files, compose: ['stack.yml'], env, readsDotEnv: false, profiles: [] }
  return app.handlers.stacks.plan(
    { connectionId, stack: 'test', source, prune: false, resolveImage: 'never' },
    app.context,
  )
}
const codesOf = ({ findings }: StackPlan): string[] => findings.map(({ code }) => code)

it.each([
  [true, ['/home/ada/app']],
  [false, []],
])(
  'if a project is local (%s), the folders that were read exist on its node: %j',
  async (isLocal, existing) => {
    const spy = vi.spyOn(hostFolders, 'planHostFolders')
    onTestFinished(() => spy.mockRestore())
    const text = `services: { web: { image: web } }\nx-swarmdeck: { origin: folder, local: '${isLocal}' }`
    const source: StackSource = {
      files: [{ path: 'compose.yaml', text, encoding: 'utf8' }],
      compose: ['compose.yaml'],
      env: {},
      profiles: [],
      origin: { folder: '/home/ada', home: '/home/ada' },
      listings: { app: { tracked: [], untracked: [], skippedLinks: [], read: 'all' } },
    }
    await app.handlers.stacks.plan(
      { connectionId, stack: 'test', source, prune: false, resolveImage: 'never' },
      app.context,
    )
    expect(spy.mock.calls[0]?.[1].existing).toEqual(existing)
  },
)

it.each([
  ['browser', true, '/srv/a', true],
  ['browser', true, './a', false],
  ['browser', false, '/srv/a', false],
  ['rest', true, '/srv/a', false],
] as const)(
  'a plan via %s with prepareStorage %s may create %s: %s',
  async (via, prepareStorage, path, mayCreate) => {
    const spy = vi.spyOn(hostFolders, 'planHostFolders')
    onTestFinished(() => spy.mockRestore())
    const files = [
      {
        path: 'stack.yml',
        text: `services: { web: { image: web, volumes: ['${path}:/a'] } }`,
        encoding: 'utf8' as const,
      },
    ]
    const source = { files, compose: ['stack.yml'], env: { PWD: '/home/ada' }, profiles: [] }
    await app.handlers.stacks.plan(
      { connectionId, stack: 'test', source, prune: false, resolveImage: 'never', prepareStorage },
      { ...app.context, caller: { via, user: 'ada' } },
    )
    expect(spy.mock.lastCall?.[1].mayCreate).toBe(mayCreate)
  },
)

describe('a database volume', () => {
  const file = (target: string): string =>
    `services: { db: { image: 'postgres:15', volumes: ['db:${target}'] } }\nvolumes: { db: {} }`

  it('causes a warning with the correct path if it is mounted on a parent of the data folder', async () => {
    expect((await plan(file('/var/lib/postgresql'))).findings).toContainEqual(
      expect.objectContaining({
        code: 'plan.databaseMount',
        hint: expect.stringContaining('/var/lib/postgresql/data'),
      }),
    )
    expect(codesOf(await plan(file('/var/lib/postgresql/data')))).not.toContain('plan.databaseMount')
  })
})

describe('a CIFS password in a variable', () => {
  const file = `services: { web: { image: web, volumes: ['team:/team'] } }
volumes:
  team: { driver_opts: { type: cifs, device: //127.0.0.1/team, o: 'username=ana,password=\${PW},vers=3.0' } }`

  // In the second password, the text after the comma looks like a valid mount option.
  it.each(['front,ro%41 b"c', 'front,uid=4711'])('blocks the plan and is masked whole: %s', async (PW) => {
    const planned = await plan(file, { PW })
    expect(planned.blocked).toBe(true)
    expect(codesOf(planned)).toContain('plan.passwordComma')
    expect(JSON.stringify(planned)).not.toMatch(/front|ro%41|uid=4711/)
  })

  it('does not block the plan if an unknown option follows it', async () => {
    const planned = await plan(file.replace('vers=3.0', 'sloppy,newoption'), { PW: 'plain' })
    expect(codesOf(planned)).toContain('plan.passwordComma')
    expect(planned.blocked).toBe(false)
  })

  it('is accepted with its commas doubled', async () => {
    expect((await plan(file, { PW: 'front,,back' })).blocked).toBe(false)
  })
})
