// Tests the CLI as a user installs it: from the `npm pack` archive, outside the repository. The home folder
// is empty, and only Node.js is on the PATH.
import { execFile, spawn, type ChildProcess } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { dockerOn } from '#testing/lab/labApp.ts'
import { addressOfNode, hasLab, lab, tryOn } from '#testing/lab/labMachines.ts'

const execute = promisify(execFile)
const IMAGE = 'registry.lab:5000/web'
const shop = `version: "3.3"
services:
  web:
    image: ${IMAGE}:\${TAG:-1.0}
    stop_grace_period: 1s
    environment: [DB_PASSWORD]
    configs: [site]
    secrets: [token]
    deploy:
      replicas: \${REPLICAS:-1}
configs:
  site: { file: ./site.conf }
secrets:
  token: { file: ../token.txt }
`
const worker = (script: string, deploy: object) =>
  JSON.stringify({
    services: {
      worker: {
        image: `${IMAGE}:1.0`,
        entrypoint: ['sh', '-c', script],
        stop_grace_period: '1s',
        healthcheck: { disable: true },
        deploy,
      },
    },
  })

describe.skipIf(!hasLab)('the installed commands', { timeout: 240_000 }, () => {
  let folder = ''
  let hostKey = ''
  let agent: ChildProcess | undefined
  const write = (path: string, text: string) => writeFileSync(join(folder, path), text)

  function run(line: string, { input = '', env = {}, isPinned = true, interruptAt = '' } = {}) {
    const args = [
      ...line.split(' '),
      '-H',
      `ssh://root@${addressOfNode(1)}`,
      ...(isPinned ? ['--host-key', hostKey] : []),
    ]
    const base = {
      HOME: join(folder, 'home'),
      PATH: join(folder, 'bin'),
      SSH_AUTH_SOCK: join(folder, 'agent'),
    }
    return new Promise<{ code: number | null; out: string; err: string }>((resolve) => {
      const child = execFile(
        join(folder, 'node_modules/.bin/swarmdeck'),
        args,
        { cwd: folder, env: { ...base, ...env } },
        (_, out, err) => {
          resolve({ code: child.exitCode, out, err })
        },
      )
      child.stderr?.on('data', (text: string) => {
        if (interruptAt !== '' && text.includes(interruptAt) && !child.killed) child.kill('SIGINT')
      })
      child.stdin?.end(input)
    })
  }

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'swarmdeck-installed-'))
    // Remove the NODE_ENV that Vitest sets, so that `npm pack` does not make a development build.
    const { NODE_ENV: _, ...env } = process.env
    await execute('npm', ['pack', '--silent', '--pack-destination', folder], {
      cwd: join(import.meta.dirname, '../../..'),
      env,
    })
    await execute(
      'npm',
      ['install', '--offline', '--no-audit', '--prefix', folder, `./${readdirSync(folder)[0]}`],
      { cwd: folder },
    )
    for (const name of ['home', 'bin', 'shop']) mkdirSync(join(folder, name))
    symlinkSync(process.execPath, join(folder, 'bin/node'))
    const socket = join(folder, 'agent')
    agent = spawn('ssh-agent', ['-D', '-a', socket], { stdio: 'ignore' })
    await vi.waitUntil(() => existsSync(socket), 30_000)
    await execute('ssh-add', [join(lab, 'id_ed25519')], { env: { ...env, SSH_AUTH_SOCK: socket } })
    hostKey =
      (await execute('ssh-keygen', ['-lf', join(lab, 'node1/host_key.pub')])).stdout.split(' ')[1] ?? ''
  }, 600_000)

  afterAll(() => {
    agent?.kill()
    rmSync(folder, { recursive: true, force: true })
  })

  it.concurrent('plans, deploys, and versions changed configs and secrets', async () => {
    write('shop/stack.yml', shop)
    write('shop/site.conf', 'first')
    write('token.txt', 'first-token')
    const [plan, deploy] = ['plan --exit-code -c shop/stack.yml shop', 'deploy -c shop/stack.yml shop']
    expect(await run(deploy)).toMatchObject({ code: 0 })

    write('shop/site.conf', 'second')
    write('token.txt', 'second-token')
    const env = { TAG: '2.0', REPLICAS: '3', DB_PASSWORD: 'correct-horse' }
    const changed = await run(plan, { env })
    expect(changed).toMatchObject({ code: 2, out: expect.stringContaining('+ secret shop_token_v2') })
    expect(changed.out + changed.err).not.toMatch(/correct-horse|second-token/)
    const updated = await run(deploy, { env })
    expect(updated.code, updated.out + updated.err).toBe(0)
    expect(dockerOn(1, 'service', 'inspect', '-f', '{{json .Spec}}', 'shop_web')).toMatch(
      /shop_token_v2.*shop_site_v2/,
    )

    const secret = dockerOn(1, 'secret', 'inspect', 'shop_token_v2')
    expect(await run(plan, { env })).toMatchObject({ code: 0 })
    expect(dockerOn(1, 'secret', 'inspect', 'shop_token_v2')).toBe(secret)
    expect(await run('status shop')).toMatchObject({ code: 0 })
    expect(readdirSync(join(folder, 'home'))).toEqual([])

    // The manual's way back to the Docker CLI.
    const named = shop
      .replace('"3.3"', '"3.8"')
      .replace('./site.conf', 'site, name: shop_site_v2')
      .replace('../token.txt', 'token, name: shop_token_v2')
    const script = `cd "$(mktemp -d)"; printf second >site; printf second-token >token; printf %s "$1" >stack.yml`
    expect(
      tryOn(
        1,
        'sh',
        '-c',
        `${script}; docker stack deploy -d -c stack.yml shop && echo deployed`,
        'sh',
        named,
      ),
    ).toContain('deployed')
  })

  it.concurrent('exits with 1 after a rollback, and prints the log', async () => {
    const policy = { update_config: { failure_action: 'rollback', monitor: '10s' } }
    expect(await run('deploy -q -c - back', { input: worker('sleep 999', policy) })).toMatchObject({
      code: 0,
      out: '',
    })
    const result = await run('deploy --json -c - back', { input: worker('echo no database; exit 3', policy) })
    expect(result).toMatchObject({ code: 1, err: expect.stringContaining('| no database') })
    expect(JSON.parse(result.out)).toMatchObject({ ok: false, deploy: { state: 'rolledBack' } })
  })

  it.concurrent('exits with 1 for a failed job, also when the deploy is repeated', async () => {
    const input = worker('echo bad migration; exit 4', {
      mode: 'replicated-job',
      restart_policy: { condition: 'none' },
    })
    expect(await run('deploy -c - job', { input })).toMatchObject({
      code: 1,
      err: expect.stringContaining('| bad migration'),
    })
    expect(await run('status job')).toMatchObject({ code: 1, out: expect.stringContaining('job_worker') })
    expect(await run('deploy -c - job', { input })).toMatchObject({ code: 1 })
  })

  it.concurrent('says what continues after a timeout, Ctrl+C and --detach', async () => {
    const input = worker('sleep 999', { mode: 'replicated-job' })
    expect(await run('deploy --timeout 20s -c - slow', { input })).toMatchObject({
      code: 1,
      err: expect.stringContaining('timed out'),
    })
    expect(await run('deploy -c - stop', { input, interruptAt: 'Create stop_worker:' })).toMatchObject({
      code: 1,
      err: expect.stringMatching(/Applied: .*stop_worker.*Docker will continue to roll out/s),
    })
    expect(await run('deploy -d -c - away', { input })).toMatchObject({
      code: 0,
      out: expect.stringContaining('will continue to apply them'),
    })
    expect(dockerOn(1, 'service', 'ls')).toContain('away_worker')
  })

  it.concurrent('requires --yes for a plan that endangers data', async () => {
    const db = { image: `${IMAGE}:1.0`, stop_grace_period: '1s', volumes: ['${VOLUME}:/data'] }
    const input = JSON.stringify({ services: { db }, volumes: { old: {}, empty: {} } })
    expect(await run('deploy -c - data', { input, env: { VOLUME: 'old' } })).toMatchObject({ code: 0 })
    const swap = { input, env: { VOLUME: 'empty' } }
    expect(await run('deploy -c - data', swap)).toMatchObject({
      code: 1,
      err: expect.stringContaining('--yes'),
    })
    expect(dockerOn(1, 'service', 'inspect', 'data_db')).not.toContain('data_empty')
    expect(await run('deploy -d --yes -c - data', swap)).toMatchObject({ code: 0 })
  })

  it.concurrent('exits with 1 for bad usage and an unknown host key', async () => {
    expect(await run('plan --exit-code shop')).toMatchObject({ code: 1, out: '' })
    expect(await run('status', { isPinned: false })).toMatchObject({
      code: 1,
      err: expect.stringContaining(hostKey),
    })
  })
})
