import { describe, expect, it } from 'vitest'
import { fakeHost } from '#testing/docker/fakeHost.ts'
import { bodiesByPath, fakeEngine } from '#testing/engine/fakeEngine.ts'
import { downScript, unpackScript, upScript } from './composeScript.ts'
import { findCompose } from './findCompose.ts'
import { createProjectBundle } from './projectBundle.ts'
import { listProjects } from './listProjects.ts'

const { signal } = new AbortController()
const toOutput = (facts: Readonly<Record<string, string | undefined>>): string =>
  Object.entries(facts)
    .map(([key, value]) => (value === undefined ? '' : `${key}=${value}\n`))
    .join('')

async function find(
  respond: (asRoot: boolean) => Readonly<Record<string, string | undefined>>,
  socket: string | null = '/run/docker.sock',
) {
  const engine = await fakeEngine(bodiesByPath({ '/info': { ID: 'ABCD' } }))
  const host = fakeHost({ run: (_, asRoot) => ({ stdout: toOutput(respond(asRoot)) }) })
  try {
    return { found: await findCompose(engine.engine, host, socket, signal), host }
  } finally {
    await engine.close()
  }
}

describe('detecting Compose', () => {
  it('uses the CLI plugin with the connection’s socket', async () => {
    const { found, host } = await find(() => ({ command: 'docker compose', version: 'v2.40.3', id: 'ABCD' }))
    expect(found).toMatchObject({ command: 'docker compose', version: '2.40.3', asRoot: false })
    expect(host.ran[0]?.script).toContain('DOCKER_HOST=unix:///run/docker.sock; export DOCKER_HOST')
  })

  it('falls back to root if the user has no access to Docker', async () => {
    const { found } = await find((asRoot) =>
      asRoot
        ? { command: 'docker-compose', version: '1.29.2', id: 'ABCD' }
        : { command: 'docker-compose', version: '1.29.2', said: 'permission denied while trying to connect' },
    )
    expect(found).toMatchObject({ command: 'docker-compose', asRoot: true })
  })

  it.each([
    ['Compose is not installed', { command: '', version: '' }, 'standalone.noCompose'],
    [
      'Compose uses a different daemon',
      { command: 'docker compose', version: '2', id: 'OTHER' },
      'nodeLink.otherMachine',
    ],
    [
      'Compose cannot reach the daemon',
      { command: 'docker compose', version: '2', said: 'Cannot connect to the Docker daemon' },
      'docker.notRunning',
    ],
  ])('fails if %s', async (_, facts, code) => {
    await expect(find(() => facts)).rejects.toMatchObject({ code })
  })

  it('fails without a socket on the host', async () => {
    await expect(find(() => ({}), null)).rejects.toMatchObject({ code: 'host.noShell' })
  })
})

describe('a project', () => {
  const source = (path: string, env: Record<string, string> = {}) => ({
    files: [{ path, text: 'services: {}', encoding: 'utf8' as const }],
    compose: [path],
    env,
    profiles: ['a', 'b'],
  })

  it('rejects paths outside its folder and invalid variable names', async () => {
    for (const path of ['../x.yml', '/etc/x.yml', 'a/../../x.yml', 'a\nb.yml'])
      await expect(createProjectBundle(source(path), undefined, signal), path).rejects.toMatchObject({
        code: 'input.invalid',
      })
    await expect(
      createProjectBundle(source('c.yml', { 'A;rm': 'x' }), undefined, signal),
    ).rejects.toMatchObject({
      code: 'input.invalid',
    })
    await expect(
      createProjectBundle({ ...source('c.yml'), compose: ['d.yml'] }, undefined, signal),
    ).rejects.toMatchObject({ message: 'The file d.yml was not provided.' })
  })

  it('has its paths and variables quoted in scripts', async () => {
    const project = await createProjectBundle(source('it is.yml', { WORD: "it's $(id)" }), undefined, signal)
    const { found } = await find(() => ({ command: 'docker compose', version: '2', id: 'ABCD' }))
    const up = upScript(found, 'shop', project, false)
    expect(up).toContain(`WORD='it'\\''s $(id)'; export WORD`)
    expect(up).toContain("docker compose -p shop -f 'it is.yml' up -d")
    expect(up).toContain('COMPOSE_PROFILES=a,b; export COMPOSE_PROFILES')
    const running = { name: 'shop', folder: '/srv/shop', files: ['a.yml', 'b.yml'] }
    expect(downScript(found, running, true)).toMatch(
      /\ncd \/ .*\nexec docker compose -p shop down --remove-orphans -v/,
    )
    const composeV1 = { ...found, command: 'docker-compose', version: '1.29.2' } as const
    expect(downScript(composeV1, running, false)).toMatch(
      /\ncd \/srv\/shop .*\nexec docker-compose -p shop -f a\.yml -f b\.yml down --remove-orphans 2/,
    )
    expect(unpackScript('shop', 10, project.compose)).toContain('-eq 10 ]')
  })
})

describe('listing projects', () => {
  it('groups containers by label and ignores one-off containers', async () => {
    const container = (labels: Record<string, string>, overrides: object = {}) => ({
      Id: 'abc',
      Names: ['/shop-web-1'],
      Image: 'nginx',
      State: 'running',
      Status: 'Up 1 second (health: starting)',
      Created: 1767225600,
      Labels: Object.fromEntries(
        Object.entries({ oneoff: 'False', ...labels }).map(([key, value]) => [
          `com.docker.compose.${key}`,
          value,
        ]),
      ),
      ...overrides,
    })
    const engine = await fakeEngine(
      bodiesByPath({
        '/containers/json': [
          container(
            {
              project: 'shop',
              service: 'web',
              'project.working_dir': '/srv',
              'project.config_files': '/srv/a.yml,/srv/b.yml',
            },
            {
              Ports: [
                { IP: '::', PrivatePort: 80, PublicPort: 8080, Type: 'tcp' },
                { PrivatePort: 53, Type: 'udp' },
              ],
            },
          ),
          container({ project: 'shop', service: 'db', oneoff: 'True' }),
          container(
            { project: 'aaa', service: 'job' },
            { State: 'exited', Status: 'Exited (137) 3 days ago' },
          ),
          container({}),
        ],
      }),
    )
    try {
      expect(await listProjects(engine.engine, signal)).toMatchObject([
        { name: 'aaa', running: 0, containers: [{ state: 'exited', exitCode: 137 }] },
        {
          name: 'shop',
          running: 1,
          folder: '/srv',
          files: ['/srv/a.yml', '/srv/b.yml'],
          containers: [
            {
              name: 'shop-web-1',
              health: 'starting',
              exitCode: null,
              ports: ['53/udp', '[::]:8080->80/tcp'],
            },
          ],
        },
      ])
    } finally {
      await engine.close()
    }
  })
})
