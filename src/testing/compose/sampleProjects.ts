// Small Compose projects, each with probes from outside. Compose gives the expected answers, so a conversion
// must give the same ones. So must a deploy, unless its plan has said what differs.
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'

export interface Probe {
  readonly port: number
  readonly path?: string
  /** The request's Host header. */
  readonly domain?: string
  /** Requests 127.0.0.1 on the host, instead of the host's address from another computer. */
  readonly isLoopback?: boolean
  /** The response's body under Compose, or null if nothing answers. */
  readonly answer: string | null
  /** The code of the finding that announces another answer after a deploy. */
  readonly differs?: string
}

export interface SampleProject {
  readonly name: string
  readonly files: Readonly<Record<string, string>>
  readonly probes: readonly Probe[]
  /** The services that Swarm cannot run. */
  readonly refused?: readonly string[]
  /** The shell script that starts the project in its folder, if `docker compose up` is not enough. */
  readonly start?: string
  /** After a conversion, it uses a virtual IP, or has a port that the routing mesh must not expose. */
  readonly needsIpvs?: boolean
  /** The codes of the warnings in its conversion's plan. */
  readonly warnings?: readonly string[]
}

export const WEB = 'registry.lab:5000/web:1.0'
const POSTGRES = 'registry.lab:5000/postgres:15'
/** The lab's images ignore SIGTERM. */
export const STOP = 'stop_grace_period: 1s'
export const SERVE = 'exec httpd -f -p 80 -h /www'

const cgi = (script: string): string =>
  `#!/bin/sh\nprintf 'Content-Type: text/plain\\r\\n\\r\\n'\n${script}\n`
/** BusyBox's wget crashes in the VM. */
const get = (host: string): string => `{ echo GET / HTTP/1.0; echo; } | nc -w 10 ${host} 80 | tail -n 1`
const showClient = cgi(`echo "$REMOTE_ADDR" | busybox tr -d '[]' | busybox sed s/::ffff://`)
/** Stands for the address of the computer that sends the probe. */
const CLIENT = 'the client’s address'

export const sampleProjects: readonly SampleProject[] = [
  {
    name: 'built',
    files: {
      'compose.yaml': `services:
  web:
    build: { context: app, target: site, args: [GREETING] }
    image: built-app
    ports: ["8101:80"]
    volumes: ["./app/www:/www/source"]
    ${STOP}
  second:
    image: built-app
    pull_policy: never
    depends_on: [web]
    ports: ["8102:80"]
    ${STOP}
`,
      '.env': 'GREETING=hello\n',
      'app/Dockerfile': `FROM ${WEB} AS site\nARG GREETING\nCOPY www /www/source\nRUN echo "$GREETING from a build" >/www/index.html\nFROM site\nRUN echo wrong target >/www/index.html\n`,
      'app/www/index.html': 'source\n',
    },
    probes: [
      { port: 8101, answer: 'hello from a build' },
      { port: 8101, path: '/source/', answer: 'source' },
      { port: 8102, answer: 'hello from a build' },
    ],
  },
  {
    // The migration never tries again and the app reads the table once, so the row shows that they started in order.
    name: 'notes',
    files: {
      'compose.yaml': `x-app: &app
  build: .
  environment: { PGHOST: db, PGUSER: postgres, PGPASSWORD: $DB_PASSWORD }
  ${STOP}
services:
  db:
    image: ${POSTGRES}
    restart: unless-stopped
    environment: { POSTGRES_PASSWORD: $DB_PASSWORD }
    ports: ["8104:5432"]
    volumes: ["data:/var/lib/postgresql/data", "./schema.sql:/docker-entrypoint-initdb.d/schema.sql:ro"]
    healthcheck: { test: pg_isready -h 127.0.0.1, interval: 3s, retries: 100 }
  migrate:
    <<: *app
    restart: "no"
    command: [psql, -c, "SELECT pg_sleep(3); INSERT INTO notes VALUES ('migrated') ON CONFLICT DO NOTHING"]
    depends_on: { db: { condition: service_healthy } }
  web:
    <<: *app
    ports: ["8103:80"]
    command: [sh, -c, "psql -Atc 'TABLE notes' >/www/index.html && exec busybox httpd -f -p 80 -h /www"]
    depends_on: { migrate: { condition: service_completed_successfully } }
volumes:
  data:
`,
      '.env': 'DB_PASSWORD=sample-password\n',
      'schema.sql': 'CREATE TABLE notes (text text PRIMARY KEY);\n',
      Dockerfile: `FROM ${POSTGRES}\nCOPY --from=${WEB} /bin/busybox /usr/bin/\nWORKDIR /www\n`,
    },
    probes: [{ port: 8103, answer: 'migrated' }],
    // The app's image inherits PostgreSQL's VOLUME.
    warnings: ['plan.anonymousVolume', 'plan.anonymousVolume', 'plan.databasePort'],
  },
  {
    name: 'proxy',
    needsIpvs: true,
    files: {
      'compose.yaml': `services:
  proxy:
    image: ${WEB}
    ports: ["8105:80"]
    links: ["app:linked"]
    volumes: ["./cgi-bin:/www/cgi-bin:ro"]
    networks: [front, back]
    ${STOP}
  app:
    image: registry.lab:5000/web:2.0
    container_name: named
    expose: ["80"]
    networks: [back]
    ${STOP}
networks:
  front: { driver: bridge }
  back: { internal: true }
`,
      'cgi-bin/fetch': cgi(get('"$QUERY_STRING"')),
    },
    probes: ['app', 'named', 'linked'].map((host) => ({
      port: 8105,
      path: `/cgi-bin/fetch?${host}`,
      answer: 'web 2.0',
    })),
  },
  {
    name: 'loopback',
    needsIpvs: true,
    files: {
      'compose.yaml': `services:\n  web: { image: ${WEB}, ports: ["127.0.0.1:8106:80", "8107:80"], ${STOP} }\n`,
    },
    probes: [
      { port: 8107, answer: 'web 1.0' },
      { port: 8106, answer: null },
      { port: 8106, isLoopback: true, answer: 'web 1.0', differs: 'compose.portLeftOut' },
    ],
  },
  {
    name: 'client',
    files: {
      'compose.yaml': `services:\n  web: { image: ${WEB}, ports: ["8108:80"], volumes: ["./cgi-bin:/www/cgi-bin:ro"], ${STOP} }\n`,
      'cgi-bin/client': showClient,
    },
    probes: [
      { port: 8108, answer: 'web 1.0' },
      { port: 8108, path: '/cgi-bin/client', answer: CLIENT, differs: 'compose.routingMesh' },
    ],
  },
  {
    name: 'hostnet',
    files: {
      'compose.yaml': `services:\n  web: { build: ., network_mode: host, command: httpd -f -p 8109 -h /www, ${STOP} }\n`,
      Dockerfile: `FROM ${WEB}\nCOPY client /www/cgi-bin/\n`,
      client: showClient,
    },
    probes: [{ port: 8109, path: '/cgi-bin/client', answer: CLIENT }],
  },
  {
    name: 'health',
    files: {
      'compose.yaml': `services:
  slow:
    image: ${WEB}
    command: [sh, -c, "sleep 15; ${SERVE}"]
    ports: ["8110:80"]
    healthcheck: { test: "${get('127.0.0.1')} | busybox grep web", interval: 2s, retries: 2 }
    ${STOP}
  own:
    image: ${WEB}
    ports: ["8111:80"]
    healthcheck: { test: "${get('own')} | busybox grep web", interval: 2s, retries: 5 }
    ${STOP}
`,
    },
    probes: [
      { port: 8110, answer: 'web 1.0' },
      { port: 8111, answer: 'web 1.0' },
    ],
  },
  {
    name: 'variables',
    files: {
      'compose.yaml': `services:
  web:
    image: ${WEB}
    command: [sh, -c, 'echo "$$ADMIN|$$URL|$$PROJECT|$$QUOTED|$$(cat /run/secrets/token /motd)" >/www/index.html; ${SERVE}']
    ports: ["\${PORT:-8112}:80"]
    env_file: [web.env, { path: missing.env, required: false }]
    environment:
      ADMIN: \${ADMIN_DOMAIN:+https://\${ADMIN_DOMAIN}}
      URL: \${PUBLIC_URL:-https://\${DOMAIN:?}}
      PROJECT: \${COMPOSE_PROJECT_NAME}
    secrets: [token]
    configs: [motd]
    ${STOP}
secrets:
  token: { environment: TOKEN }
configs:
  motd: { content: " on \${DOMAIN}" }
`,
      '.env': 'DOMAIN=shop.test\nTOKEN=sample-token\n',
      'web.env': 'QUOTED="a b" # comment\n',
    },
    probes: [{ port: 8112, answer: '|https://shop.test|variables|a b|sample-token on shop.test' }],
  },
  {
    name: 'mounts',
    files: {
      'compose.yaml': `services:
  web:
    image: ${WEB}
    command: [sh, -c, "echo written >/www/uploads/new.txt; echo memory >/www/run/note.txt; ${SERVE}"]
    ports: ["8113:80"]
    tmpfs: /www/run
    volumes: ["./index.html:/www/index.html:ro", "./pages:/www/pages:ro", "./uploads:/www/uploads"]
    ${STOP}
`,
      'index.html': 'one file\n',
      'uploads/old.txt': 'seeded\n',
      ...Object.fromEntries(
        Array.from({ length: 25 }, (_, index) => [`pages/${index}.html`, `page ${index}\n`]),
      ),
    },
    probes: Object.entries({
      '/': 'one file',
      '/pages/24.html': 'page 24',
      '/uploads/old.txt': 'seeded',
      '/uploads/new.txt': 'written',
      '/run/note.txt': 'memory',
    }).map(([path, answer]) => ({ port: 8113, path, answer })),
  },
  {
    name: 'layers',
    files: {
      'compose.yaml': `include: [api/compose.yaml]
services:
  web:
    extends: { file: base.yaml, service: base }
    profiles: [site]
    ports: ["8114:80"]
    depends_on: { debug: { condition: service_started, required: false } }
  debug: { image: ${WEB}, profiles: [debug], ports: ["8115:80"] }
`,
      'compose.override.yaml': `services:\n  admin: { image: ${WEB}, ports: ["8116:80"], ${STOP} }\n`,
      'base.yaml': `services:\n  base: { image: registry.lab:5000/web:2.0, ${STOP} }\n`,
      '.env': 'COMPOSE_PROFILES=site\n',
      'api/compose.yaml': `services:\n  api: { build: { dockerfile: Apifile }, ports: ["8117:80"], ${STOP} }\n`,
      'api/Apifile': `FROM ${WEB}\nCOPY page /www/index.html\n`,
      'api/page': 'included\n',
    },
    probes: [
      { port: 8114, answer: 'web 2.0' },
      { port: 8117, answer: 'included' },
      { port: 8115, answer: null },
      { port: 8116, answer: 'web 1.0', differs: 'compose.overrideLeftOut' },
    ],
  },
  {
    name: 'assets',
    files: {
      'compose.yaml': `services:
  generate:
    image: ${WEB}
    restart: on-failure
    command: [sh, -c, "sleep 3; echo generated >/assets/page"]
    volumes: ["assets:/assets"]
  web:
    image: ${WEB}
    command: [sh, -c, "cat /assets/page >/www/index.html 2>&1; ${SERVE}"]
    ports: ["8118:80"]
    volumes_from: ["generate:ro"]
    depends_on: { generate: { condition: service_completed_successfully } }
    ${STOP}
volumes:
  assets:
`,
    },
    probes: [{ port: 8118, answer: 'generated' }],
  },
  {
    name: 'tunnel',
    files: {
      'compose.yaml': `services:
  vpn: { image: ${WEB}, command: sleep 100000, devices: ["/dev/null:/dev/net/tun"], ports: ["8119:80"], ${STOP} }
  client: { image: ${WEB}, network_mode: "service:vpn", ${STOP} }
`,
    },
    probes: [{ port: 8119, answer: 'web 1.0' }],
    refused: ['vpn', 'client'],
  },
]

/** Returns the project's folder. */
export function writeProject(parent: string, { name, files }: Pick<SampleProject, 'name' | 'files'>): string {
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(parent, name, path)), { recursive: true })
    writeFileSync(join(parent, name, path), text, { mode: text.startsWith('#!') ? 0o755 : 0o644 })
  }
  return join(parent, name)
}

export interface ProbeTarget {
  /** The hosts that may run the project. The first answer counts. */
  readonly addresses: readonly string[]
  readonly clientAddress: string
  /** Runs a command on the host with this address, or on the client if that is null. */
  run(address: string | null, command: readonly string[]): string | Promise<string>
}

/** Returns the response's body, or null if no host answers. */
export async function sendProbe(
  { port, path = '/', domain, isLoopback }: Probe,
  target: ProbeTarget,
): Promise<string | null> {
  const header = domain === undefined ? '' : `Host: ${domain}\\r\\n`
  for (const address of target.addresses) {
    const request = `exec 3<>/dev/tcp/${isLoopback ? '127.0.0.1' : address}/${port} && printf 'GET ${path} HTTP/1.0\\r\\n${header}\\r\\n' >&3 && cat <&3`
    const response = await target.run(isLoopback ? address : null, [
      'sh',
      '-c',
      'timeout 20 bash -c "$0" 2>/dev/null || true',
      request,
    ])
    const body = response.split(/\r?\n\r?\n/)[1]?.trim()
    if (body !== undefined) return body === target.clientAddress ? CLIENT : body
  }
  return null
}
