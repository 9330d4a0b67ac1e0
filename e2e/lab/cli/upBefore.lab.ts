// `up --before` with a real PostgreSQL that starts slowly, and has no health check and no dependent.
import { expect, onTestFinished, test } from 'vitest'
import { canStartLab, freshLab } from '../freshLab.ts'
import { pause } from '#shared/util/pause.ts'
import { createProjectFolder, labTerminal } from '#testing/stacks/projectFolder.ts'

const POSTGRES = 'registry.lab:5000/postgres:15'
const BASE = 'registry.lab:5000/base:1'
const APP = 'build: ., restart: always, stop_grace_period: 0s, environment: [TABLE=runs]'
const files = {
  'compose.yaml': `services:
  db:
    image: ${POSTGRES}
    environment: [POSTGRES_PASSWORD=secret, PGUSER=postgres]
    volumes: [rows:/var/lib/postgresql/data, ./slow.sql:/docker-entrypoint-initdb.d/slow.sql:ro]
    deploy: { endpoint_mode: dnsrr, placement: { constraints: [node.role==worker] } }
  web:
    build: .
    environment: [TABLE=runs]
    stop_grace_period: 0s
    ports: [{ target: 80, published: 8090, mode: host }]
    volumes: [./pictures:/www/pictures]
    deploy: { endpoint_mode: dnsrr }
  worker: { ${APP}, command: [sleep, "9999"], deploy: { endpoint_mode: dnsrr } }
volumes: { rows: }`,
  'slow.sql': 'SELECT pg_sleep(10); CREATE TABLE runs (version text);',
  Dockerfile: `FROM registry.lab:5000/web:1.0 AS web
FROM ${BASE}
COPY --from=web /bin/busybox /opt/busybox
COPY start.sh migrate.sh version /www/
ENTRYPOINT ["sh", "/www/start.sh"]
CMD ["/opt/busybox", "httpd", "-f", "-h", "/www"]`,
  'start.sh': 'export PGHOST=db PGUSER=postgres PGPASSWORD=secret; exec "$@"',
  'migrate.sh': 'true',
  version: 'one',
}
const COMMAND = `sh /www/migrate.sh && psql -c "INSERT INTO $TABLE VALUES ('$(cat /www/version)')" && cp /www/version /www/pictures/`

test.skipIf(!canStartLab)('a command runs before each release', { timeout: 900_000 }, async () => {
  const lab = await freshLab({ hosts: 2, managers: 1 })
  onTestFinished(() => lab.down())
  await lab.lab('databases')
  // The app needs psql, but an image that is built from PostgreSQL's name would count as a database.
  await lab.exec(
    'node1',
    'sh',
    '-c',
    `docker pull -q ${POSTGRES} && docker tag ${POSTGRES} ${BASE} && docker push -q ${BASE}`,
  )
  const project = createProjectFolder('shop', files, labTerminal(lab, [1, 2]))
  async function run(code: number, ...line: string[]) {
    const { out, err, ...result } = await project.run(line)
    expect(result.code, out + err).toBe(code)
    return out + err
  }
  const readRuns = () =>
    run(0, 'exec', '-T', 'db', 'psql', '-Atc', "SELECT string_agg(version, ' ') FROM runs")
  const findDatabase = () => lab.exec('node2', 'docker', 'ps', '-q', '-f', 'name=shop_db')
  const visit = (path: string) =>
    Promise.any(
      (['node1', 'node2'] as const).map(async (node) =>
        (await fetch(`http://${lab.address(node)}:8090/${path}`)).text(),
      ),
    ).catch(() => 'down')

  expect(await run(1, 'run', 'web', 'migrate')).toContain('up --before')
  expect(await run(0, 'up', '--before', `web=${COMMAND}`)).not.toMatch(/Warning.*before/)
  expect(await run(0, 'up')).toContain('No changes')
  expect([await readRuns(), await visit('pictures/version')]).toEqual(['one\n', 'one'])
  const database = await findDatabase()
  await run(0, 'ps')
  await run(0, 'status', 'shop')

  project.write({ version: 'two', 'migrate.sh': 'sleep 2; psql -c "ALTER TABLE missing ADD a int"' })
  const [responses, stop] = [new Set<string>(), new AbortController()]
  const visits = (async () => {
    for (; !stop.signal.aborted; await pause(100, stop.signal)) responses.add(await visit('version'))
  })()
  const failure = await run(1, 'up').finally(() => stop.abort())
  await visits
  expect(failure).toContain('| ERROR:  relation "missing" does not exist')
  expect([...responses, await run(0, 'exec', '-T', 'worker', 'cat', '/www/version')]).toEqual(['one', 'one'])

  project.write({ 'migrate.sh': 'true' })
  expect(await run(0, 'up')).not.toContain('Warning')
  expect([await readRuns(), await visit('version')]).toEqual(['one two\n', 'two'])

  expect(await run(0, 'up', '--before', 'web=none')).not.toContain('Warning')
  expect(await run(0, 'ps', '--services')).toBe('db\nweb\nworker\n')
  expect([await findDatabase(), await visit('pictures/version')]).toEqual([database, 'two'])
})

const STEPS = {
  'compose.yaml': `services:
  web:
    build: .
    user: "1000"
    environment: { A: a, B: b }
    command: [httpd, -f, -p, "8080", -h, /data]
    stop_grace_period: 0s
    ports: [{ target: 8080, published: 8090, mode: host }]
    volumes: [data:/data]
    deploy: { endpoint_mode: dnsrr }
    pre_start:
      - image: registry.lab:5000/web:2.0
        user: root
        command: [sh, -c, 'echo "$$(id -u) $$(cat /version)" >> /data/log; chown -R 1000 /data']
      - user: "1000"
        environment: [B=c]
        working_dir: /data
        command: [sh, -c, 'echo "$$(id -u) $$A$$B $$(cat /version)" >> log; grep -v broken /version']
volumes: { data: }`,
  Dockerfile: 'FROM registry.lab:5000/web:1.0\nCOPY version /',
  version: 'one',
}

test.skipIf(!canStartLab)('pre_start steps run in order', { timeout: 600_000 }, async () => {
  const lab = await freshLab({ hosts: 1, managers: 1 })
  onTestFinished(() => lab.down())
  const project = createProjectFolder('shop', STEPS, labTerminal(lab, [1]))
  async function up(code: number) {
    const { out, err, ...result } = await project.run(['up'])
    expect(result.code, out + err).toBe(code)
    return (await fetch(`http://${lab.address('node1')}:8090/log`)).text()
  }
  const first = '0 \n1000 ac one\n'
  expect([await up(0), await up(0)]).toEqual([first, first])
  project.write({ version: 'broken' })
  expect(await up(1)).toBe(`${first}0 \n1000 ac broken\n`)
  expect((await project.run(['exec', '-T', 'web', 'cat', '/version'])).out).toBe('one')
})
