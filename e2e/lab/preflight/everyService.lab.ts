// Causes the losses that the defaults must prevent, and follows each refusal's advice.
import { readFileSync } from 'node:fs'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { canStartLab, freshLab, type FreshLab } from '../freshLab.ts'
import { action } from '#shared/actions/index.ts'
import type { AppError } from '#shared/errors.ts'
import { connectTestApp } from '#testing/lab/labApp.ts'
import { labRepository } from '#testing/lab/labRepository.ts'
import { createProjectFolder, labTerminal } from '#testing/stacks/projectFolder.ts'
import { runToSuccess } from '#testing/storage/volumeMigrationFixture.ts'

const WEB = 'registry.lab:5000/web:1.0'
const FAST = 'endpoint_mode: dnsrr, update_config: { monitor: 1s }'
const DOCKERFILE = `FROM ${WEB}\nRUN mkdir -p /app/uploads && chown -R 7:8 /app\nUSER 7:8\nSTOPSIGNAL SIGKILL\nCMD ["sleep", "1d"]\n`

describe.skipIf(!canStartLab)('the guards for every service', { timeout: 500_000 }, () => {
  let lab: FreshLab
  beforeAll(async () => {
    lab = await freshLab({ hosts: 2, managers: 1 })
    await lab.lab('databases')
  }, 900_000)
  afterAll(() => lab?.down())

  const shell = async (node: string, script: string) => (await lab.exec(node, 'sh', '-ec', script)).trim()
  const findNode = (service: string) =>
    shell('node1', `docker service ps -f desired-state=running --format {{.Node}} ${service}`)
  const inTask = async (service: string, script: string) =>
    shell(await findNode(service), `docker exec $(docker ps -qf name=${service}.1) sh -ec '${script}'`)

  /** @param nodes the nodes whose host keys are known */
  function open(name: string, files = {}, nodes = [1, 2]) {
    const project = createProjectFolder(name, files, labTerminal(lab, nodes))
    return async (expected: number, line: string, text?: string) => {
      if (text !== undefined) project.write({ 'compose.yaml': text })
      const { code, out, err } = await project.run(line)
      expect(code, out + err).toBe(expected)
      return out + err
    }
  }

  test('an app’s SQLite file stops its next deploy, and the printed command saves it', async () => {
    const keys = [1, 2].map((node) => ({
      host: lab.address(`node${node}`),
      port: 22,
      key: readFileSync(`${lab.folder}/node${node}/host_key.pub`, 'utf8').split(' ', 2).join(' '),
    }))
    const app = await connectTestApp(
      () => lab.ssh('node1'),
      () => keys,
    )
    const repository = labRepository('notes', () => app)
    onTestFinished(async () => void (await app.close(), repository.remove()))
    const commit = (version: string) =>
      repository.commit(version, {
        Dockerfile: `${DOCKERFILE}CMD ["httpd", "-f", "-p", "8080"]\nEXPOSE 8080\nLABEL version=${version}`,
      })
    commit('1')
    await repository.deploy({ replicas: 1 })
    await inTask('notes', 'echo line >/app/debug.log')
    commit('2')
    await repository.deploy()

    await inTask('notes', 'echo rows >/app/db.sqlite3; echo log >/app/db.sqlite3-wal')
    commit('3')
    const refuse = async () =>
      app.run(await repository.deployAction({})).then(
        () => expect.fail('It was deployed.'),
        (error: AppError) => error,
      )
    const { code, hint, fixes } = await refuse()
    expect([code, hint]).toEqual(['data.atRisk', expect.stringContaining('notes_app_data at /app/data')])
    const fix = fixes.find((each) => each.kind === 'shell') ?? expect.fail(hint)
    await shell(fix.node ?? '', fix.command)
    await repository.deploy({
      volumes: [{ name: 'notes_app_data', path: '/app/data' }],
      acceptDataLoss: true,
    })
    commit('4')
    await repository.deploy()
    expect(await inTask('notes', 'cd /app/data; touch new; echo $(cat db.sqlite3*)')).toBe('rows log')

    await inTask('notes', 'echo cat >/app/uploads/cat.jpg')
    commit('5')
    const label = (await refuse()).fixes.find((each) => each.kind === 'action') ?? expect.fail()
    await runToSuccess(app, action.parse(label.action))
    await repository.deploy()
    expect(await shell('node1', 'docker service inspect notes')).toContain(
      '"swarmdeck.data.disposable": "/app/uploads"',
    )
  })

  test('a pipeline’s new service returns to its data after a crash', async () => {
    const run = open('pipeline')
    const file = `services: { web: { image: ${WEB}, stop_grace_period: 0s, volumes: [data:/data], deploy: { ${FAST} } } }\nvolumes: { data: }`
    expect(await run(0, 'deploy -c compose.yaml api', file)).toMatch(
      /api_web gets the constraint node\.hostname/,
    )
    const node = await findNode('api_web')
    await inTask('api_web', 'echo rows >/data/a')
    // Swarm prefers the node with the fewest tasks.
    await shell(
      'node1',
      `docker service create -q --name load --replicas 5 --stop-grace-period 0s --constraint node.hostname==${node} ${WEB}`,
    )
    await shell(node, 'docker kill $(docker ps -qf name=api_web.1)')
    await expect.poll(() => inTask('api_web', 'cat /data/a').catch(String), { timeout: 60_000 }).toBe('rows')
    await shell('node1', 'docker service rm load')
    expect(await run(0, 'deploy --no-pin -c compose.yaml free')).not.toContain('gets the constraint')
  })

  test('a pipeline that knows only the manager deploys ordinary stacks without --yes', async () => {
    const run = open('ordinary', {}, [1])
    const on = (node: string) => `deploy: { ${FAST}, placement: { constraints: [node.hostname==${node}] } }`
    const toFile = (version: number) => {
      const common = `stop_grace_period: 0s, environment: [VERSION=${version}]`
      return `volumes: { data: }
services:
  web: { image: ${WEB}, ${common}, ${on('node2')} }
  files: { image: ${WEB}, ${common}, volumes: [data:/data], deploy: { ${FAST} } }
  code: { image: ${WEB}, ${common}, volumes: [/app/node_modules], ${on('node1')} }
  cache: { image: registry.lab:5000/redis:7, ${common}, ${on('node1')} }`
    }
    expect(await run(0, 'deploy -c compose.yaml plain', toFile(1))).toMatch(
      /If plain_files moves to another node/,
    )
    await inTask('plain_code', 'mkdir /app/node_modules/data; echo 1 >/app/node_modules/data/a.db')
    await inTask('plain_cache', 'redis-cli save')
    expect(await run(0, 'deploy -c compose.yaml plain', toFile(2))).not.toMatch(
      /plain_(web|code|cache) (will|may|has)/,
    )
  })

  test('uploads in an anonymous volume stop up, until Keep copies them', async () => {
    const run = open('photos', { Dockerfile: `${DOCKERFILE}VOLUME /app/uploads` })
    const toFile = (version: number) =>
      `services: { web: { build: ., restart: always, environment: [VERSION=${version}], deploy: { ${FAST} } } }`
    await run(0, 'up', toFile(1))
    await run(0, 'up', toFile(2))
    await inTask('photos_web', 'echo cat >/app/uploads/cat')
    const refusal = await run(1, 'up', toFile(3))
    await run(0, `up ${/--choose \S+=keep/.exec(refusal)?.[0] ?? expect.fail(refusal)}`)
    await run(0, 'up', toFile(4))
    expect(await inTask('photos_web', 'cd /app/uploads; touch new; echo $VERSION $(cat cat)')).toBe('4 cat')
  })

  const psql = (service: string, sql: string) => inTask(service, `psql -U postgres -Atc "${sql}"`)
  const expectRows = (service: string, sql = 'select count(*) from notes') =>
    expect.poll(() => psql(service, sql).catch(String), { timeout: 90_000, interval: 1000 }).toMatch(/\b500$/)
  const FILL = 'create table if not exists notes as select generate_series(1, 500)'
  const toDatabase = (version: number, settings = '', deploy = '') =>
    `services:
  db:
    image: registry.lab:5000/postgres:15
    restart: always
    environment: [POSTGRES_PASSWORD=secret, VERSION=${version}]
    deploy: { ${FAST}, ${deploy} }
${settings}`
  /** The entrypoint's first server does not listen on TCP. */
  const fill = async (service: string) => {
    const isReady = () => inTask(service, 'pg_isready -h 127.0.0.1').catch(String)
    await expect.poll(isReady, { timeout: 90_000, interval: 1000 }).toMatch(/accepting/)
    await psql(service, FILL)
  }

  test('a project’s new database without a volume survives a crash', async () => {
    const run = open('books')
    await run(0, 'up', toDatabase(1))
    await fill('books_db')
    await shell(await findNode('books_db'), 'docker kill $(docker ps -qf name=books_db.1)')
    await expectRows('books_db')
    await run(0, 'up', toDatabase(2))
    await expectRows('books_db')
  })

  test('a stack’s database in an anonymous volume stops a deploy, until the printed lines copy it', async () => {
    const run = open('wiki')
    await run(0, 'deploy -c compose.yaml wiki', toDatabase(1))
    await fill('wiki_db')
    const refusal = await run(1, 'deploy -c compose.yaml wiki', toDatabase(2))
    const [mount, volume, pin] = [...refusal.matchAll(/“(.*?)”/g)].map(([, line]) => line).slice(-3)
    const lines = `    volumes:\n      ${mount}\nvolumes:\n  ${volume}`
    await run(
      0,
      'deploy -c compose.yaml wiki',
      toDatabase(2, lines, `placement: { constraints: [${pin?.slice(2)}] }`),
    )
    await expectRows('wiki_db')
    await run(0, 'deploy -c compose.yaml wiki', toDatabase(3, lines))
    await expectRows('wiki_db')
  })

  test('RabbitMQ keeps the host name of its first container', async () => {
    const run = open('queue')
    const toFile = (version: number) =>
      `services: { mq: { image: ${WEB}, stop_grace_period: 0s, environment: [VERSION=${version}], volumes: [data:/var/lib/rabbitmq], deploy: { ${FAST}, placement: { constraints: [node.hostname==node2] } } } }\nvolumes: { data: }`
    await shell('node1', `echo '${toFile(1)}' | docker stack deploy --detach=false -c - queue`)
    const hostname = await inTask('queue_mq', 'hostname')
    expect(await run(0, 'deploy -c compose.yaml queue', toFile(1))).toContain(`hostname: "${hostname}"`)
    for (const line of ['deploy -c compose.yaml queue', 'rollback queue', 'down -p queue --yes']) {
      await run(0, line, toFile(2))
      if (!line.startsWith('down')) expect(await inTask('queue_mq', 'hostname')).toBe(hostname)
    }
    await run(0, 'deploy -c compose.yaml queue')
    expect(await inTask('queue_mq', 'hostname')).toBe(hostname)
  })
})
