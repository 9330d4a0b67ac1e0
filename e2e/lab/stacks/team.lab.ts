// Two installations and a pipeline work on one stack.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { copyFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { hostname, tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { dockerOn, labApp, type LabApp } from '#testing/lab/labApp.ts'
import { addressOfNode, hasLab, hostKeyOfNode, lab, labInput } from '#testing/lab/labMachines.ts'
import { testStack } from '#testing/stacks/testStack.ts'

const COMMIT = '0123456789abcdef0123456789abcdef01234567'
const compose = (mode: string) => `# The team's shop
x-base: &base
  image: registry.lab:5000/web:\${TAG}
  stop_grace_period: 1s
  environment: {MODE: ${mode}, DB_PASSWORD: "\${DB_PASSWORD}"}
  secrets: [token]
services: {web: *base, api: *base}
secrets:
  token: {file: token.txt} # From the payment provider
`
const readEnvironments = () =>
  dockerOn(
    1,
    'service',
    'inspect',
    '-f',
    '{{.Spec.TaskTemplate.ContainerSpec.Env}}',
    'team_web',
    'team_api',
  ).split('\n')
const both = (mode: string) => Array.from({ length: 2 }, () => `[DB_PASSWORD=hunter22 MODE=${mode}]`)

describe.skipIf(!hasLab)('a team on one swarm', () => {
  const apps: LabApp[] = []
  const install = async (user: string) => {
    const each = await labApp([1, 2, 3], false, { user })
    apps.push(each)
    return { ...each, ...testStack(each.app, each.connectionId, 'team') }
  }
  let ada: Awaited<ReturnType<typeof install>>
  let home = ''

  function startPipeline(mode: string) {
    const args = ['deploy', '-H', `ssh://root@${addressOfNode(1)}`, '-c', '-', 'team']
    const env = {
      HOME: home,
      TAG: '2.0',
      DB_PASSWORD: 'hunter22',
      CI: 'true',
      GITLAB_CI: 'true',
      CI_COMMIT_SHA: COMMIT,
    }
    const child = spawn(process.execPath, [join(import.meta.dirname, '../../../src/cli/index.ts'), ...args], {
      cwd: home,
      env,
    })
    child.stdin.end(compose(mode))
    let output = ''
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (output += text))
    const result = once(child, 'close').then(([code]) => ({ code, output }))
    return { child, result, output: () => output }
  }

  beforeAll(async () => {
    home = mkdtempSync(join(tmpdir(), 'swarmdeck-pipeline-'))
    mkdirSync(join(home, '.ssh'))
    copyFileSync(join(lab, 'id_ed25519'), join(home, '.ssh/id_ed25519'))
    writeFileSync(join(home, '.ssh/known_hosts'), `${addressOfNode(1)} ${hostKeyOfNode(1)}\n`)
    writeFileSync(join(home, 'token.txt'), 'first-token')
    ada = await install('ada')
  })
  afterAll(async () => {
    await Promise.all(apps.map((each) => each.close()))
    rmSync(home, { recursive: true, force: true })
  })

  it('lists every config but the hidden ones', { tags: 'core' }, async () => {
    const names = ['z', 'Z1', 'z-a', 'z--a', 'z_a', 'z.a', 'Zoo', '0z', 'Az']
    const all = [...names, 'z-.swarmdeck-test']
    for (const name of all) labInput('x', 'exec', 'node1', 'docker', 'config', 'create', name, '-')
    const listed = await ada.app.handlers.configs.list({ connectionId: ada.connectionId }, ada.context)
    dockerOn(1, 'config', 'rm', ...all)
    expect(all.filter((name) => listed.some((each) => each.name === name))).toEqual(names)
  })

  it('shares one history', async () => {
    const files = [
      { path: 'compose.yml', text: compose('ada') },
      { path: 'token.txt', text: 'first-token' },
    ]
    await ada.deploy({ files, compose: ['compose.yml'], env: { TAG: '1.0', DB_PASSWORD: 'hunter22' } })
    const bob = await install('bob')
    const { source } = await bob.saved()
    expect(source.files).toMatchObject([files[0]])
    await bob.deploy({ ...source, files: [{ path: 'compose.yml', text: compose('bob') }] })
    expect(readEnvironments()).toEqual(both('bob'))
    expect(await startPipeline('pipeline').result).toEqual({ code: 0, output: expect.any(String) })

    const revisions = await ada.revisions()
    expect(revisions).toMatchObject([
      { number: 3, outcome: 'converged', author: expect.stringContaining('GitLab'), commit: COMMIT },
      { number: 2, outcome: 'converged', author: `bob@${hostname()}` },
      { number: 1, outcome: 'converged', author: `ada@${hostname()}` },
    ])
    expect(await ada.redeploy()).toEqual([])
    const restored = await ada.run({ kind: 'stack.restore', stack: 'team', revision: revisions[1]?.id ?? '' })
    expect(restored.state).toBe('converged')
    expect(readEnvironments()).toEqual(both('bob'))
    expect(dockerOn(1, 'stack', 'services', 'team')).not.toContain('web:2.0')
    expect(await bob.savedText()).toBe(compose('bob'))
  })

  it('runs simultaneous deploys in turn', async () => {
    const results = await Promise.all(['one', 'two'].map((mode) => startPipeline(mode).result))
    for (const { code, output } of results) expect(code, output).toBe(0)
    const waited = ['one', 'two'].filter((_, index) => results[index]?.output.includes('Waiting for GitLab'))
    expect(readEnvironments()).toEqual(both(waited.join()))
  })

  it('continues within a minute after a deployer was killed', async () => {
    const killed = startPipeline('killed')
    await vi.waitUntil(() => killed.output().includes('Update team_web: '), 120_000)
    killed.child.kill('SIGKILL')
    const killedAt = Date.now()
    expect(await startPipeline('next').result).toMatchObject({ code: 0 })
    expect(readEnvironments()).toEqual(both('next'))
    const [next, previous] = await ada.revisions()
    expect(Date.parse(next?.at ?? '') - killedAt).toBeLessThan(60_000)
    expect(previous?.outcome).toBe('detached')
  })

  it('shows a new installation the same history, also after the Docker CLI has changed and removed the stack', async () => {
    const file = 'version: "3.8"\nservices: {web: {image: "registry.lab:5000/web:1.0"}}'
    labInput(file, 'exec', 'node1', 'docker', 'stack', 'deploy', '--prune', '-c', '-', 'team')
    expect(await ada.redeploy()).toContain('drift team_web')
    dockerOn(1, 'stack', 'rm', 'team')
    // A log is not shared, and neither is the old revision that a rollback restored.
    const expected = (await ada.revisions())
      .slice(0, 5)
      .map(({ hasLog: _log, rollbackTo: _restored, ...revision }) => ({ ...revision, who: revision.author }))
    expect(await (await install('cy')).revisions()).toMatchObject(expected)
  })
})
