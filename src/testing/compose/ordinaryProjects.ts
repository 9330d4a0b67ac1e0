// Projects as people write them for Compose, without settings for Swarm or for a quick stop. The `noDowntime` tests
// and `npm run bench -- up` deploy them. Do not tune them to make a test pass or a result look better.
import { stringify } from 'yaml'
import { importNginx, importPython, type PipeToHost } from '../lab/substituteImages.ts'
import type { Files } from '../stacks/writeFiles.ts'

const PYTHON_IMAGE = 'registry.lab:5000/python:3'
const NGINX_IMAGE = 'registry.lab:5000/nginx:1'

export interface OrdinaryProject {
  readonly services: Readonly<Record<string, Readonly<Record<string, unknown>>>>
  /** The service that visitors reach. */
  readonly site: { readonly service: string; readonly port: number }
  readonly files: Files
}

/** PostgreSQL comes from `lab.sh databases`. */
export async function pushBaseImages(pipe: PipeToHost): Promise<void> {
  await importPython(pipe, PYTHON_IMAGE)
  importNginx(pipe, NGINX_IMAGE)
  for (const image of [PYTHON_IMAGE, NGINX_IMAGE]) pipe(Buffer.alloc(0), 'docker', 'push', '-q', image)
}

// Python has no handler for SIGTERM, so it ignores the signal as PID 1.
const toServer = (setup = '') => `import os, threading
VERSION = open('version').read()
if VERSION == 'crash':
    threading.Timer(3, os._exit, [1]).start()

from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
${setup}
class Page(BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.send_header('Content-Length', len(VERSION))
        self.end_headers()
        self.wfile.write(VERSION.encode())

ThreadingHTTPServer(('', 8000), Page).serve_forever()
`
const CONNECT = `import psycopg2
cursor = psycopg2.connect(os.environ['DATABASE_URL']).cursor()
`

/** The server responds with the file `version`. If that is `crash`, it listens, and exits 3 s after its start. */
const files: Files = {
  Dockerfile: `FROM ${PYTHON_IMAGE}
ENV PYTHONUNBUFFERED=1
WORKDIR /app
COPY . .
CMD ["python", "server.py"]
`,
  version: 'v1',
  'server.py': toServer(),
  'worker.py': `import time
while True:
    print('Looking for jobs')
    time.sleep(5)
`,
  'migrate.py': `import os
${CONNECT}cursor.execute('CREATE TABLE IF NOT EXISTS orders (id serial); COMMIT')
`,
}

const app = { build: '.', restart: 'always' }
const web = { ...app, expose: [8000] }
const worker = { ...app, command: 'python worker.py' }
const site = { service: 'web', port: 8000 }
const environment = { DATABASE_URL: 'postgres://postgres:example@db/postgres' }
const db = {
  image: 'registry.lab:5000/postgres:15',
  restart: 'always',
  environment: { POSTGRES_PASSWORD: 'example' },
  healthcheck: { test: 'pg_isready -U postgres', interval: '10s' },
  volumes: ['data:/var/lib/postgresql/data'],
}
const afterDatabase = { environment, depends_on: { db: { condition: 'service_healthy' } } }
const afterMigration = {
  environment,
  depends_on: { migrate: { condition: 'service_completed_successfully' } },
}
const check = 'wget -qO- http://127.0.0.1:8000/'

/** A server and a worker, without health checks. */
export const projectA: OrdinaryProject = { services: { web, worker }, site, files }

/** Like A, with a health check, a migration and a database. */
export const projectB: OrdinaryProject = {
  services: {
    web: { ...web, ...afterMigration, healthcheck: { test: check, interval: '30s' } },
    worker: { ...worker, ...afterMigration },
    migrate: { build: '.', command: 'python migrate.py', ...afterDatabase },
    db,
  },
  site,
  files: { ...files, 'server.py': toServer(`${CONNECT}cursor.execute('TABLE orders; COMMIT')\n`) },
}

/** The usual layout of a Django project: a server without a health check, behind its own nginx. */
export const projectC: OrdinaryProject = {
  services: {
    nginx: {
      image: NGINX_IMAGE,
      restart: 'always',
      expose: [80],
      volumes: ['./nginx.conf:/etc/nginx/conf.d/default.conf:ro'],
      depends_on: ['web'],
    },
    web: { ...web, ...afterDatabase },
    db,
  },
  site: { service: 'nginx', port: 80 },
  files: {
    ...files,
    'server.py': toServer(CONNECT),
    'nginx.conf': `upstream app {
    server web:8000;
}

server {
    listen 80;

    location / {
        proxy_pass http://app;
        proxy_set_header Host $host;
        proxy_set_header X-Forwarded-For $proxy_add_x_forwarded_for;
    }
}
`,
  },
}

export const SLOW_START_SECONDS = 8

/** A server with a volume, so it stops first. It handles SIGTERM, and starts after its check's start period. */
export const slowProject: OrdinaryProject = {
  services: {
    web: {
      ...web,
      volumes: ['data:/data'],
      healthcheck: { test: check, interval: '60s', start_period: '5s' },
    },
  },
  site,
  files: {
    ...files,
    'server.py': toServer(`import signal, sys, time
signal.signal(signal.SIGTERM, lambda *_: sys.exit())
time.sleep(${SLOW_START_SECONDS})
`),
  },
}

/** Returns the project's files, including `compose.yaml`. @param siteSettings added to the site's service */
export function toFiles(
  { services, site: { service }, ...project }: OrdinaryProject,
  siteSettings = {},
): Files {
  const hasVolume = JSON.stringify(services).includes('"data:')
  const compose = {
    services: { ...services, [service]: { ...services[service], ...siteSettings } },
    ...(hasVolume && { volumes: { data: {} } }),
  }
  return { ...project.files, 'compose.yaml': stringify(compose, { aliasDuplicateObjects: false }) }
}
