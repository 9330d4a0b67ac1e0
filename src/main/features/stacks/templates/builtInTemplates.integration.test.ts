// Fills in each built-in template with its default values, and plans a deploy of it on the demo swarm.
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest'
import { parse } from 'yaml'
import { z } from 'zod'
import { databaseKindOf } from '#shared/databases/databaseStorage.ts'
import { pinnedImages } from '#shared/imageTags.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import type { StackSource } from '#shared/model/swarm/stack.ts'
import { firstVisit, type TemplateAnswers } from '#shared/model/apps/template.ts'
import { contract } from '#shared/contract/index.ts'
import { localClient } from '#shared/rpc/localClient.ts'
import { runToEnd } from '#testing/access/markedApp.ts'
import { testApp, type TestApp } from '#testing/appFixture.ts'
import { loadStack } from '#core/compose/loadStack.ts'
import * as inheritedVariables from '../revisions/inheritedVariables.ts'
import { revisionFixture } from '#testing/stacks/revisionFixture.ts'
import { sampleService, sampleState } from '#testing/state/samples.ts'
import { DIGEST_ALIASES } from './digestAliases.ts'
import { describeFirstVisit, findDeployedOrigin } from './accessInstructions.ts'
import { builtInTemplates } from './builtIn/index.ts'
import { toShareableContent } from '../sharedHistory/shareableContent.ts'

let app: TestApp
let connectionId = ''
let node = ''

beforeAll(async () => {
  app = await testApp()
  ;({ id: connectionId } = await app.handlers.connections.openDemo(undefined, app.context))
  const nodes = await app.handlers.nodes.list({ connectionId }, app.context)
  node = nodes.find(({ role }) => role === 'manager')?.hostname ?? ''
})
afterAll(() => app.close())

const fill = (id: string, answers: Partial<TemplateAnswers> = {}): Promise<StackSource> => {
  const entry = builtInTemplates.find(({ entry: each }) => each.id === id)?.entry
  const values = (entry?.fields ?? []).map(({ name, of, value }) => [
    name,
    of === 'port' ? '20022' : value || 'me@example.com',
  ])
  return app.handlers.templates.files(
    {
      connectionId,
      catalogue: '',
      id,
      stack: 'new',
      answers: { node, domain: '', port: 20_080, values: Object.fromEntries(values), ...answers },
    },
    app.context,
  )
}
const composeOf = ({ files }: StackSource): unknown => parse(files[0]?.text ?? '')
const servicesOf = (source: StackSource) => Object.values(loadStack(source).file?.services ?? {})

it.each(builtInTemplates.map(({ entry }) => [entry.name, entry] as const))(
  '%s plans without errors and uses only pinned images',
  async (_, { id }) => {
    const source = await fill(id)
    const stored = revisionFixture(1, { source, variables: Object.keys(source.env) })
    const shared = await toShareableContent(stored, source.env, app.context.signal)
    expect(shared?.values.env, 'the variables that a colleague gets').toEqual(source.env)
    const plan = await app.handlers.stacks.plan(
      { connectionId, stack: 'new', source, prune: false, resolveImage: 'never' },
      app.context,
    )
    expect(plan.findings.filter(({ severity }) => severity === 'error')).toEqual([])
    for (const { image = '', volumes, deploy } of servicesOf(source)) {
      expect(pinnedImages).toContain(image)
      expect(deploy?.endpoint_mode === 'dnsrr', image).toBe(/postgres|mariadb|mysql|redis|valkey/.test(image))
      if (/postgres:/.test(image))
        expect(volumes).toContainEqual(expect.objectContaining({ target: '/dev/shm' }))
    }
  },
)

it('places Traefik on a manager, because it needs the swarm’s API', async () => {
  expect(servicesOf(await fill('traefik'))[0]?.deploy?.placement?.constraints).toContain(
    'node.role == manager',
  )
})

it('plans the starter stack without a warning, unless its database is published', async () => {
  const findingsOf = async (source: StackSource) => {
    const input = { connectionId, stack: 'new', source, prune: false, resolveImage: 'never' } as const
    return (await app.handlers.stacks.plan(input, app.context)).findings
  }
  const source = await fill('web-database')
  expect(await findingsOf(source)).toEqual([])
  const files = source.files.map((file) => ({
    ...file,
    text: file.text.replace('dnsrr', 'vip').replace('  db:\n', '  db:\n    ports: ["25432:5432"]\n'),
  }))
  expect(await findingsOf({ ...source, files })).toMatchObject([{ severity: 'warning', item: 'new_db' }])
})

it('pins data to the chosen node, and puts passwords in secrets instead of variables', async () => {
  const source = await fill('nextcloud', { values: { ADMIN_USER: 'boss', admin_password: 'typed' } })
  const placed = { deploy: { placement: { constraints: [`node.hostname == ${node}`] } } }
  expect(composeOf(source)).toMatchObject({ services: { nextcloud: placed, db: placed } })
  expect(source.env).toEqual({
    ADMIN_USER: 'boss',
    SITE_HOST: expect.any(String),
    SITE_PROTOCOL: 'http',
    SITE_URL: expect.stringMatching(/^http:\/\/.+:20080$/),
  })
  expect(source.files.slice(1)).toMatchObject([
    { path: 'db_password.txt', text: expect.stringMatching(/^[a-z0-9]{32}$/) },
    { path: 'admin_password.txt', text: 'typed' },
  ])
  expect(JSON.stringify(source.template)).not.toContain('typed')
})

it('routes a domain through the existing Traefik without publishing a port', async () => {
  const source = await fill('ghost', { domain: 'blog.example.com', port: null })
  expect(composeOf(source)).toMatchObject({
    services: {
      ghost: {
        networks: ['default', 'edge_public'],
        deploy: { labels: { 'traefik.http.routers.new-ghost.rule': 'Host(`blog.example.com`)' } },
      },
    },
    networks: { edge_public: { external: true } },
  })
  expect(source.files[0]?.text).not.toContain('ports:')
  expect(source.env).toMatchObject({ SITE_URL: 'https://blog.example.com' })
})

it.each([
  ['node', { node: 'nowhere' }],
  ['port', { port: null }],
])('reports an invalid value on its field: %s', async (field, answers) => {
  await expect(fill('ghost', answers)).rejects.toMatchObject({ code: 'input.invalid', field })
})

it.each(builtInTemplates.map(({ entry }) => [entry.name, entry] as const))(
  '%s says who can get in, and claims a login only if it asks for a password',
  async (_, { id, fields, firstVisit: declared }) => {
    const { access } = firstVisit.parse(declared)
    expect(access).not.toBe('unknown')
    // Vikunja starts without any account.
    expect(access === 'login').toBe(id === 'vikunja' || fields.some(({ of }) => of === 'password'))
    const isPublished = servicesOf(await fill(id)).some(({ ports = [] }) => ports.length > 0)
    expect(access === 'none').toBe(!isPublished)
  },
)

const healthSettings = z.object({
  services: z.record(
    z.string(),
    z.object({
      image: z.string(),
      volumes: z.array(z.unknown()).default([]),
      healthcheck: z
        .object({ test: z.array(z.string()).default([]), start_period: z.string().default('') })
        .optional(),
    }),
  ),
})
/** Any other image may have its own check, whose start period the template must override. */
const WITHOUT_BUILT_IN_CHECK = /^(?:\$|adguard\/|ghost:|nextcloud:|prom\/|traefik\/|valkey\/|vikunja\/)/
const STARTS_AT_ONCE = /^(?:traefik|registry|binwiederhier\/ntfy):/
const READS_HTACCESS = /-apache$/

it.each(builtInTemplates.map(({ entry }) => entry.id))(
  'no health check of %s kills a slow first start or a customized site',
  async (id) => {
    const { services } = healthSettings.parse(composeOf(await fill(id)))
    const problems = Object.values(services).flatMap(({ image, volumes, healthcheck }) => {
      if (healthcheck === undefined)
        return WITHOUT_BUILT_IN_CHECK.test(image) ? [] : `${image}: no start period`
      const kind = databaseKindOf(image, {})
      if (STARTS_AT_ONCE.test(image) || (kind === 'redis' && volumes.length === 0)) return []
      const minutes = Number(/^(\d+)m$/.exec(healthcheck.start_period)?.[1] ?? 0)
      if (minutes < (kind === null ? 10 : 30)) return `${image}: short start period`
      const checksStatus = /wget|--fail| -\w*f/.test(healthcheck.test.join(' '))
      return READS_HTACCESS.test(image) && checksStatus ? `${image}: fails on a blocked path` : []
    })
    expect(problems).toEqual([])
  },
)

const readTimeouts = ['web', 'websecure'].map((name): unknown =>
  expect.stringContaining(`.${name}.transport.respondingTimeouts.readTimeout=`),
)

it.each([
  ['immich', 'database', { environment: { POSTGRES_USER: 'postgres' } }],
  ['vikunja', 'vikunja', { user: '0' }],
  ['gitea', 'gitea', { environment: { GITEA__actions__RUN_RETENTION_DAYS: '0' } }],
  [
    'traefik',
    'traefik',
    { command: expect.arrayContaining([...readTimeouts, '--providers.swarm.refreshSeconds=1']) },
  ],
  [
    'adguard-home',
    'adguard',
    {
      environment: { ADGUARD_HOME_DEFAULT_WEB_PORT: '3000' },
      ports: [{ mode: 'host' }, { mode: 'host' }, '20080:3000'],
    },
  ],
  ['ghost', 'ghost', { environment: { security__staffDeviceVerification: 'false' } }],
  ['ntfy', 'ntfy', { environment: { NTFY_AUTH_DEFAULT_ACCESS: 'deny-all' }, secrets: ['admin_password'] }],
  ['syncthing', 'syncthing', { entrypoint: ['sh', '/start.sh'], secrets: ['admin_password'] }],
  ['registry', 'registry', { configs: [{ target: '/etc/distribution/config.yml' }] }],
])('%s gives its service %s the settings that the image needs', async (id, service, settings) => {
  expect(composeOf(await fill(id))).toMatchObject({ services: { [service]: settings } })
})

it('preserves dollar signs and quotes in form values', async () => {
  const typed = `pa$word1 "\${x:-y}" it's`
  const source = await fill('miniflux', { values: { ADMIN_USER: typed, admin_password: typed } })
  expect(servicesOf(source)).toContainEqual(
    expect.objectContaining({ environment: expect.objectContaining({ ADMIN_USERNAME: typed }) }),
  )
  expect(source.files.find(({ path }) => path === 'admin_password.txt')?.text).toBe(typed)
})

it('lists the URLs of a deployed stack’s web page, but not its other ports', async () => {
  const { handlers, context } = app
  const target = { connectionId, stack: 'new' }
  expect(await handlers.templates.firstVisit(target, context)).toBeNull()
  const source = await fill('syncthing', { domain: 'sync.example.com', port: 20_081 })
  const plan = await handlers.stacks.plan({ ...target, source, prune: false, resolveImage: 'never' }, context)
  await handlers.actions.run(
    { connectionId, action: { kind: 'stack.deploy', stack: 'new', plan: plan.id } },
    context,
  )
  await expect
    .poll(() => handlers.templates.firstVisit(target, context), { timeout: 50_000 })
    .toMatchObject({
      access: 'login',
      urls: ['https://sync.example.com', expect.stringMatching(/^http:\/\/[\d.]+:20081$/)],
    })
})

it('describes the access that is deployed, whatever the form said', async () => {
  const { handlers, context } = app
  const target = { connectionId, stack: 'vault' }
  const source = await fill('vaultwarden', { domain: 'vault.example.com', values: { SIGNUPS: 'true' } })
  for (const [SIGNUPS, access] of [
    ['false', 'login'],
    ['true', 'open'],
  ] as const) {
    const edited = { ...source, env: { ...source.env, SIGNUPS } }
    const plan = await handlers.stacks.plan(
      { ...target, source: edited, prune: false, resolveImage: 'never' },
      context,
    )
    const action = { kind: 'stack.deploy', stack: 'vault', plan: plan.id } as const
    const done = await runToEnd(localClient(contract, handlers, context.caller), connectionId, action)
    expect(done.state, done.detail).toBe('converged')
    expect(await handlers.templates.firstVisit(target, context)).toMatchObject({ access })
  }
})

it.each([
  ['gitea', { GITEA__service__DISABLE_REGISTRATION: 'false' }],
  ['ntfy', { NTFY_AUTH_FILE: '/user.db', NTFY_AUTH_DEFAULT_ACCESS: 'read-write' }],
  ['vikunja', { VIKUNJA_SERVICE_ENABLEREGISTRATION: 'true' }],
  ['vaultwarden', {}],
])('reports %s as open once its variables allow anyone in', async (id, env) => {
  const { template: origin } = await fill(id)
  const template = builtInTemplates.find(({ entry }) => entry.id === id)
  expect(origin && template?.firstVisitOf?.(origin, env).access).toBe('open')
})

it.each(['syncthing', 'ntfy', 'gitea', 'vikunja'])(
  'reports an open stack from an older %s template as open',
  async (id) => {
    const { template: origin } = await fill(id)
    const template = builtInTemplates.find(({ entry }) => entry.id === id)
    expect(origin && template?.firstVisitOf?.({ ...origin, files: {}, compose: '' }, {}).access).toBe('open')
  },
)

it('does not call a stack unreachable once it publishes a port', async () => {
  const { template: origin } = await fill('cron-job')
  const template = builtInTemplates.find(({ entry }) => entry.id === 'cron-job')
  const accessWith = (ports: Service['ports']) => {
    const state = sampleState({ services: [sampleService({ stack: 'jobs', ports })] })
    return origin && describeFirstVisit('jobs', origin, template, state, {}).access
  }
  expect(accessWith([])).toBe('none')
  expect(accessWith([{ target: 80, published: 8080, protocol: 'tcp', mode: 'host' }])).toBe('unknown')
})

it('describes the running revision instead of an update that was rolled back', async () => {
  const source = await fill('ntfy')
  const older = { ...source, template: source.template && { ...source.template, files: {} } }
  const first = revisionFixture(1, { source: older })
  expect(findDeployedOrigin([revisionFixture(2, { source }, 'rolledBack'), first])).toBe(older.template)
  expect(findDeployedOrigin([revisionFixture(2, { source }), first])).toBe(source.template)
})

it('does not list a hidden template, but still fills it in for deployed stacks', async () => {
  const { templates } = await app.handlers.templates.list(undefined, app.context)
  const unlisted = builtInTemplates.filter(({ entry }) => templates.every(({ id }) => id !== entry.id))
  expect(unlisted.map(({ entry }) => entry.id)).toEqual(['mealie'])
  expect((await fill('mealie')).template).toMatchObject({ id: 'mealie' })
})

it('keeps a generated password in an update, and refuses the update if the password is lost', async () => {
  const { handlers, context } = app
  const target = { connectionId, stack: 'blog' }
  const source = await fill('ghost', { port: 20_082 })
  const plan = await handlers.stacks.plan({ ...target, source, prune: false, resolveImage: 'never' }, context)
  await handlers.actions.run(
    { connectionId, action: { kind: 'stack.deploy', stack: 'blog', plan: plan.id } },
    context,
  )
  await expect
    .poll(async () => (await handlers.stacks.newestFiles(target, context)).source.env, { timeout: 50_000 })
    .toEqual({})

  // Simulate losing the saved variables. This happens when Swarmdeck restarts on a computer without a
  // keychain.
  const { withInheritedVariables } = inheritedVariables
  const spy = vi
    .spyOn(inheritedVariables, 'withInheritedVariables')
    .mockImplementation((files, { revisions }) =>
      withInheritedVariables(files, { revisions, variables: { get: () => null, getKnown: () => ({}) } }),
    )
  onTestFinished(() => spy.mockRestore())
  await expect(handlers.stacks.newestFiles(target, context)).rejects.toMatchObject({
    code: 'compose.invalid',
    message: expect.stringContaining('DB_PASSWORD'),
  })
})

it('warns about Umami’s default login', () => {
  expect(builtInTemplates.find(({ entry }) => entry.id === 'umami')?.entry.firstVisit).toMatchObject({
    access: 'defaultLogin',
    note: expect.stringMatching(/admin.*umami.*change the password/),
  })
})

it.each([
  ['gitea', { GITEA__service__DISABLE_REGISTRATION: 'true', GITEA__openid__ENABLE_OPENID_SIGNUP: 'false' }],
  ['ntfy', { NTFY_AUTH_FILE: '/var/lib/ntfy/user.db', NTFY_AUTH_DEFAULT_ACCESS: 'deny-all' }],
  ['mealie', { ALLOW_SIGNUP: 'false' }],
  ['vaultwarden', { SIGNUPS_ALLOWED: 'false' }],
  ['vikunja', { VIKUNJA_SERVICE_ENABLEREGISTRATION: 'false' }],
])('%s closes public registration', async (id, environment) => {
  const source = await fill(id)
  expect(servicesOf(source).find(({ name }) => name === id)).toMatchObject({ environment })
  const template = builtInTemplates.find(({ entry }) => entry.id === id)
  expect(source.template && template?.firstVisitOf?.(source.template, environment).access).not.toBe('open')
})

it.each([
  'postgres:17',
  'ghcr.io/immich-app/postgres:14',
  'mariadb:11.8',
  'mysql:8.4',
  'redis:8',
  'valkey/valkey:8',
  'nextcloud:33',
])('stays with %s, which wrote the data of deployed stacks', (image) => {
  expect(pinnedImages).toContainEqual(expect.stringMatching(`^${image}\\b`))
})

it('keeps the previous hash of each reworded template', () => {
  expect(builtInTemplates.map(({ digest }) => digest)).toEqual(
    expect.arrayContaining([...DIGEST_ALIASES.values()]),
  )
})

it('refuses a password that the app would reject', async () => {
  await expect(fill('miniflux', { values: { admin_password: 'abcde' } })).rejects.toMatchObject({
    field: 'admin_password',
  })
  await expect(fill('miniflux', { values: { admin_password: 'abcdef' } })).resolves.toBeDefined()
})
