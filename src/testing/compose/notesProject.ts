// A Compose project with uploads, a SQLite file, static files, a built PostgreSQL and a mounted migration.
import { chmodSync } from 'node:fs'
import { join } from 'node:path'
import { writeFiles, type Files } from '../stacks/projectFolder.ts'

const REGISTRY = 'registry.lab:5000'
/** The lab's kernel may lack IPVS. */
const SWARM = 'deploy: { endpoint_mode: dnsrr, update_config: { monitor: 1s } }'
const AFTER_MIGRATION = 'depends_on: { migrate: { condition: service_completed_successfully } }'

/** No mount of data has a name that suggests data. */
export const webService = `web:
    build: .
    environment: { GREETING: "\${GREETING:-hello}" }
    ports: [{ target: 80, published: "\${PORT}", mode: host }]
    volumes: [./src:/app/src, ./pictures:/app/pictures, ./db:/app/db]
    stop_grace_period: 0s
    ${SWARM}`

export const webFiles: Files = {
  Dockerfile: `FROM ${REGISTRY}/sqlite:3
WORKDIR /app
COPY . .
RUN ! test -e src/broken
CMD ["httpd", "-f", "-p", "80", "-h", "/app/src"]
`,
  '.dockerignore': '.git\n.env\nstatic\nsql\npostgres\n',
  '.gitignore': '.env\n',
  'pictures/.gitkeep': '',
  'src/version.txt': 'code 0',
  // Each request with a query stores a file and a row.
  'src/cgi-bin/notes': `#!/bin/sh
busybox mkdir -p /app/db
sql() { sqlite3 /app/db/notes.sqlite3 "CREATE TABLE IF NOT EXISTS notes (text); $1"; }
[ -z "$QUERY_STRING" ] || { echo "$QUERY_STRING" >"/app/pictures/$QUERY_STRING"; sql "INSERT INTO notes VALUES ('$QUERY_STRING')"; }
printf 'Content-Type: text/plain\\r\\n\\r\\n%s\\n' "$GREETING"
echo $(cat /app/pictures/*)
echo $(sql 'SELECT text FROM notes')
`,
}

const numbered = (count: number, path: (name: string) => string, text: (name: string) => string): Files =>
  Object.fromEntries(
    Array.from({ length: count }, (_, index) => String(index).padStart(3, '0')).map((name) => [
      path(name),
      text(name),
    ]),
  )

export const staticFiles = (count: number, text: string): Files =>
  numbered(
    count,
    (name) => `static/${name}.txt`,
    (name) => (name === '000' ? text : name),
  )

export const migrationFiles = (count: number): Files =>
  numbered(
    count,
    (name) => `sql/${name}.sql`,
    (name) => `CREATE TABLE IF NOT EXISTS step_${name} ();`,
  )

export const notesFiles: Files = {
  ...webFiles,
  'compose.yaml': `services:
  ${webService}
    ${AFTER_MIGRATION}
  static:
    image: ${REGISTRY}/web:1.0
    ports: [{ target: 80, published: "\${STATIC_PORT}", mode: host }]
    volumes: [./static:/www:ro]
    stop_grace_period: 0s
    ${SWARM}
    ${AFTER_MIGRATION}
  migrate:
    image: ${REGISTRY}/postgres:15
    command: [sh, -c, 'cat /sql/*.sql | psql -1 -v ON_ERROR_STOP=1 postgres://app:app@db/postgres']
    volumes: [./sql:/sql]
    depends_on: { db: { condition: service_healthy } }
  db:
    build: postgres
    environment: { POSTGRES_PASSWORD: admin }
    healthcheck: { test: pg_isready -h 127.0.0.1, interval: 1s, retries: 90 }
    volumes: [rows:/var/lib/postgresql/data, ./init.sql:/docker-entrypoint-initdb.d/init.sql:ro]
volumes: { rows: {} }
`,
  'init.sql': "CREATE USER app WITH SUPERUSER PASSWORD 'app';\nCREATE TABLE notes (text text);\n",
  'postgres/Dockerfile': `FROM ${REGISTRY}/postgres:15\nENV TZ=UTC\n`,
}

export function writeNotesFiles(folder: string, files: Files): void {
  writeFiles(folder, files)
  chmodSync(join(folder, 'src/cgi-bin/notes'), 0o755)
}

/** Returns an empty string if no node answers. */
export async function requestFromNodes(
  addresses: readonly string[],
  port: number,
  path: string,
): Promise<string> {
  const answers = addresses.map((address) =>
    fetch(`http://${address}:${port}/${path}`, { signal: AbortSignal.timeout(10_000) }).then(
      (response) => response.text(),
      () => '',
    ),
  )
  return (await Promise.all(answers)).join('').trim()
}
