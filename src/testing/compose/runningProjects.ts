// Sample projects that only a conversion can reproduce, because they depend on their containers' state, on
// another project or on the host.
import { pinnedImage } from '#shared/imageTags.ts'
import { SERVE, STOP, WEB, type SampleProject } from './sampleProjects.ts'

const serve = (text: string): string => `command: [sh, -c, 'echo ${text} >/www/index.html; ${SERVE}']`

const proxyConfig = (port: number, upstream: string): string =>
  `events {}\nhttp { server { listen ${port}; location / { proxy_pass http://${upstream}; } } }\n`

/** The configuration of the host's nginx, which serves the project `site`. */
export const HOST_NGINX_CONFIG = proxyConfig(8120, '127.0.0.1:8121')

export const runningProjects: readonly SampleProject[] = [
  {
    name: 'site',
    needsIpvs: true,
    files: {
      'compose.yaml': `services:
  web:
    image: ${WEB}
    restart: unless-stopped
    ports: ["127.0.0.1:8121:80"]
    volumes: ["pages:/www"]
    ${STOP}
volumes:
  pages:
`,
    },
    start: `docker compose up -d; docker exec site-web-1 sh -c 'echo edited page >/www/index.html'`,
    probes: [
      { port: 8120, answer: 'edited page' },
      { port: 8121, answer: null },
    ],
  },
  {
    // nginx resolves the name once, and exits if it is unknown.
    name: 'wiki',
    needsIpvs: true,
    files: {
      'compose.yaml': `services:
  proxy:
    image: ${pinnedImage('nginx')}
    restart: unless-stopped
    ports: ["8122:80"]
    volumes: ["./nginx.conf:/etc/nginx/nginx.conf:ro"]
    depends_on: [app]
  app: { image: ${WEB}, restart: unless-stopped, ${STOP} }
`,
      'nginx.conf': proxyConfig(80, 'wiki-app-1'),
    },
    probes: [{ port: 8122, answer: 'web 1.0' }],
  },
  {
    // The image has no curl.
    name: 'unhealthy',
    files: {
      'compose.yaml': `services:
  web:
    image: ${WEB}
    ports: ["8123:80"]
    healthcheck: { test: curl -f http://127.0.0.1, interval: 3s, retries: 1 }
    ${STOP}
`,
    },
    start: '! docker compose up --wait',
    warnings: ['compose.healthCheckDisabled'],
    probes: [{ port: 8123, answer: 'web 1.0' }],
  },
  {
    name: 'stopped',
    files: {
      'compose.yaml': `services:
  web: { image: ${WEB}, restart: unless-stopped, ports: ["8124:80"], ${STOP} }
  admin: { image: ${WEB}, restart: unless-stopped, ports: ["8125:80"], ${STOP} }
`,
    },
    start: 'docker compose up -d; docker compose stop admin',
    probes: [
      { port: 8124, answer: 'web 1.0' },
      { port: 8125, answer: null },
    ],
  },
  {
    name: 'tmpfs',
    files: {
      'compose.yaml': `services:
  web:
    image: ${WEB}
    command: [sh, -c, "busybox cp /bin/busybox /run/echo; /run/echo executed >/www/index.html 2>&1; ${SERVE}"]
    ports: ["8126:80"]
    tmpfs: ["/run:size=16m,exec"]
    ${STOP}
`,
    },
    probes: [{ port: 8126, answer: 'executed' }],
  },
  {
    name: 'shell',
    files: {
      'compose.yaml': `services:
  web:
    image: ${WEB}
    ${serve('"$$GREETING"')}
    ports: ["8127:80"]
    environment: ["GREETING=\${GREETING:-unset}"]
    ${STOP}
`,
    },
    start: `GREETING='from the $hell' docker compose up -d`,
    probes: [{ port: 8127, answer: 'from the $hell' }],
  },
]

export const SHARED_NETWORK = 'public'

/** Traefik is in the middle, so that it serves a stack and a project both before and after its own conversion. */
export const traefikProjects: readonly SampleProject[] = [
  {
    name: 'shop',
    files: {
      'compose.yaml': `services:
  web:
    image: ${WEB}
    restart: unless-stopped
    ${serve('shop')}
    networks: [back, ${SHARED_NETWORK}]
    labels:
      - traefik.enable=true
      - traefik.docker.network=${SHARED_NETWORK}
      - traefik.http.routers.shop.rule=Host(\`shop.test\`)
      - traefik.http.services.shop.loadbalancer.server.port=80
    ${STOP}
networks:
  back:
  ${SHARED_NETWORK}: { external: true }
`,
    },
    probes: [{ port: 80, domain: 'shop.test', answer: 'shop' }],
  },
  {
    name: 'edge',
    files: {
      'compose.yaml': `services:
  traefik:
    image: ${pinnedImage('traefik')}
    restart: unless-stopped
    command:
      - --global.checkNewVersion=false
      - --entrypoints.web.address=:80
      - --providers.docker.exposedByDefault=false
    ports: ["80:80"]
    volumes: ["/var/run/docker.sock:/var/run/docker.sock:ro"]
    networks: [${SHARED_NETWORK}]
networks:
  ${SHARED_NETWORK}: { external: true }
`,
    },
    probes: [{ port: 80, domain: 'unknown.test', answer: '404 page not found' }],
  },
  {
    // The image has no EXPOSE, so Traefik takes the port from `expose`.
    name: 'manual',
    files: {
      'compose.yaml': `services:
  web:
    image: ${WEB}
    restart: unless-stopped
    ${serve('manual')}
    expose: ["80"]
    networks: [${SHARED_NETWORK}]
    labels:
      traefik.enable: "true"
      traefik.http.routers.manual.rule: Host(\`manual.test\`)
    ${STOP}
networks:
  ${SHARED_NETWORK}: { external: true }
`,
    },
    probes: [{ port: 80, domain: 'manual.test', answer: 'manual' }],
  },
]
