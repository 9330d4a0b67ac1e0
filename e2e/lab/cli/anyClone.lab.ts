// A clone without the env files releases a schema change to production and staging, while both serve requests.
import { setTimeout as pause } from 'node:timers/promises'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { canStartLab, freshLab, type FreshLab } from '../freshLab.ts'
import { hasTraefik } from '#testing/apps/traefikBinary.ts'
import { makeTraefikImage } from '#testing/apps/traefikImage.ts'
import { projectA, pushBaseImages } from '#testing/compose/ordinaryProjects.ts'
import { httpsSite, requestVersion, startTraffic } from '#testing/compose/siteTraffic.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { labInputFor } from '#testing/lab/labMachines.ts'
import { pipeToLab } from '#testing/lab/substituteImages.ts'
import { createProjectFolder, labTerminal, type Files } from '#testing/stacks/projectFolder.ts'

const TIMEOUT_MS = 900_000
const STAGES = ['production', 'staging']

const compose = `services:
  web:
    build: .
    restart: always
    expose: [8000]
    env_file: \${STAGE:-dev}.app.env
    environment:
      DATABASE_URL: postgres://postgres:\${POSTGRES_PASSWORD:-sample}@db/postgres
      STAGE: \${STAGE:-dev}
    depends_on: [db]
    stop_grace_period: 1s
  db:
    image: registry.lab:5000/postgres:15
    restart: always
    environment: { POSTGRES_PASSWORD: "\${POSTGRES_PASSWORD:-sample}", PGUSER: postgres }
    volumes: [data:/var/lib/postgresql/data]
    deploy: { endpoint_mode: dnsrr }
volumes: { data: }
`
const QUERY = `import os, psycopg2
def query(sql):
    connection = psycopg2.connect(os.environ['DATABASE_URL'])
    connection.autocommit = True
    cursor = connection.cursor()
    cursor.execute(sql)
    row = cursor.fetchone()
    connection.close()
    return row[0]
`

/** The server queries only during a request, so it starts on any schema. */
const commit = (version: string, column: string, migration: string): Files => ({
  ...projectA.files,
  'compose.yaml': compose,
  '.dockerignore': '*.env',
  'migrate.py': `${QUERY}query("${migration}; SELECT 1")\n`,
  'server.py': `${QUERY}from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
class Page(BaseHTTPRequestHandler):
    def do_GET(self):
        rows = query("SELECT coalesce(string_agg(${column}, ','), '') FROM orders")
        body = ' '.join(['${version}', os.environ['STAGE'], os.environ['GREETING'], rows]).encode()
        self.send_response(200)
        self.send_header('Content-Length', len(body))
        self.end_headers()
        self.wfile.write(body)
ThreadingHTTPServer(('', 8000), Page).serve_forever()
`,
})
const first = commit('v1', 'item', 'CREATE TABLE IF NOT EXISTS orders (item text)')
// The migration is slow, so that code that did not wait for it would get requests.
const second = commit(
  'v2',
  'item || status',
  "SELECT pg_sleep(15); ALTER TABLE orders ADD IF NOT EXISTS status text DEFAULT ':paid'",
)

describe.skipIf(!canStartLab || !hasTraefik)('a fresh clone', { timeout: TIMEOUT_MS }, () => {
  let lab: FreshLab
  beforeAll(async () => {
    lab = await freshLab({ hosts: 1, managers: 1 })
    await makeTraefikImage(null, labInputFor(lab.folder))
    await pushBaseImages(pipeToLab(lab, 'node1'))
    await lab.lab('databases')
  }, TIMEOUT_MS)
  afterAll(() => lab.down())

  /** Each has its own home folder, and so no history. */
  function checkOut(files: Files) {
    const project = createProjectFolder('shop', files, labTerminal(lab, [1]))
    return async (code: number, line: string, ...args: string[]) => {
      const { out, err, ...result } = await project.run([...line.split(' '), ...args])
      expect(result.code, out + err).toBe(code)
      expect(out + err).not.toContain('-passw0rd')
      return out + err
    }
  }

  test('releases a schema change to production and staging', async () => {
    const siteOf = (stage: string) => httpsSite(`${stage}.test`, { host: lab.address('node1') })
    const pageOf = (version: string, stage: string) =>
      `${version} ${stage} hello-${stage} ${stage}-order${version === 'v2' ? ':paid' : ''}`
    const envFiles = STAGES.flatMap((stage) => [
      [`${stage}.env`, `STAGE=${stage}\nPOSTGRES_PASSWORD=${stage}-passw0rd\n`],
      [`${stage}.app.env`, `GREETING=hello-${stage}\n`],
    ])
    const owner = checkOut({ ...first, ...Object.fromEntries(envFiles) })
    for (const stage of STAGES) {
      const flags = `-p ${stage} --env-file ${stage}.env --domain web=${stage}.test --email ops@lab.test`
      await owner(0, `up ${flags} --before`, 'web=python migrate.py')
      await owner(0, `exec -p ${stage} -T db psql -c`, `INSERT INTO orders VALUES ('${stage}-order')`)
      await eventually(async () => expect(await requestVersion(siteOf(stage))).toBe(pageOf('v1', stage)))
    }

    const visitors = STAGES.map((stage) => ({ stage, ...startTraffic(siteOf(stage)) }))
    for (const { stop } of visitors) onTestFinished(stop)
    const colleague = checkOut(second)
    for (const stage of STAGES) {
      expect(await colleague(1, `up -p ${stage}`)).toContain('pass --keep-env')
      const output = await colleague(0, `up -p ${stage} --keep-env`)
      expect(output).toMatch(/web-before completed[^]*web updated/)
      expect(output).not.toContain('db updated')
      expect(await checkOut(second)(0, `up -p ${stage} --keep-env --dry-run`)).toContain('No changes')
    }
    await pause(2000)
    for (const { stage, take, stop } of visitors) {
      stop()
      const responses = (await take()).map(({ response }) => response)
      expect([...new Set(responses)]).toEqual([pageOf('v1', stage), pageOf('v2', stage)])
      expect(responses.length).toBeGreaterThan(100)
    }
  })
})
