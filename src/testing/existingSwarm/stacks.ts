// The stacks of a healthy swarm that was built without Swarmdeck. Each service has a shape that is common in
// public stacks, or that another management tool creates.
import { stringify } from 'yaml'

export const WEB_1 = 'registry.lab:5000/web:1.0'
export const WEB_2 = 'registry.lab:5000/web:2.0'
export const PROXY_IMAGE = 'registry.lab:5000/traefik:3'
/** Declares `VOLUME /data`. */
export const VOLUME_IMAGE = 'registry.lab:5000/notes:1.0'
/** Its health check has a long start period, and passes once `/up` exists. */
export const SLOW_IMAGE = 'registry.lab:5000/slow:1.0'
const POSTGRES_IMAGE = 'registry.lab:5000/postgres:15'
/** A file in this folder breaks the service that looks for it. */
export const FAULTS_FOLDER = '/usr/local/lib/faults'

const FAULTS = `${FAULTS_FOLDER}:/faults:ro`
const SOCKET = '/var/run/docker.sock:/var/run/docker.sock'
/** Like most servers, it takes a moment to stop, and then exits with 0. */
export const SERVE = 'trap "sleep 2; exit 0" TERM; httpd -f -h /www & wait'
const writeAndServe = (folder: string): string => `date >>${folder}/file; ${SERVE}`

const place = (constraint: string) => ({ placement: { constraints: [constraint] } })
const onManager = place('node.role==manager')
const onMain = place('node.labels.main==true')
const onDisk = place('node.labels.disk==true')
const everywhere = { mode: 'global', ...place('node.platform.os==linux') }
const once = { restart_policy: { condition: 'none' } }
const untilSuccess = { restart_policy: { condition: 'on-failure' } }
const every = (delay: string) => ({ restart_policy: { delay } })
const cron = { ...once, labels: { 'swarm.cronjob.enable': 'true', 'swarm.cronjob.schedule': '*/2 * * * *' } }
const hostPort = (published: number) => ({ ports: [{ target: 80, published, mode: 'host' }] })
const onEdge = { networks: ['edge'] }
const edgeNetwork = { networks: { edge: { external: true } } }

const routes = (...names: string[]) => ({
  labels: {
    'traefik.enable': 'true',
    [`traefik.http.services.${names[0]}.loadbalancer.server.port`]: '80',
    ...Object.fromEntries(
      names.map((name) => [`traefik.http.routers.${name}.rule`, `Host(\`${name}.lab.test\`)`]),
    ),
  },
})

const service = (script: string, deploy: object = {}, settings: object = {}) => ({
  image: WEB_1,
  command: ['sh', '-c', script],
  deploy: { ...place('node.labels.apps==true'), ...deploy },
  ...settings,
})

const checked = (fault: string, startPeriod = '0s') => ({
  healthcheck: {
    test: `[ ! -e /faults/${fault} ]`,
    interval: '5s',
    timeout: '20s',
    retries: 2,
    start_period: startPeriod,
  },
  volumes: [FAULTS],
})

const STATUS_PAGE = `#!/bin/sh
case $$HTTP_HOST in
  staff*) echo Status: 401 Unauthorized ;;
  old*) echo Status: 302 Found; echo Location: http://www.lab.test/ ;;
  *) echo Status: 404 Not Found ;;
esac
echo`

const stacks = {
  edge: {
    services: {
      proxy: {
        image: PROXY_IMAGE,
        entrypoint: ['/traefik'],
        command: [
          '--global.checkNewVersion=false',
          '--providers.swarm.network=edge',
          '--providers.swarm.exposedByDefault=false',
          '--entryPoints.web.address=:80',
        ],
        volumes: [SOCKET],
        ...hostPort(80),
        ...onEdge,
        deploy: onMain,
      },
      pages: service(
        `busybox mkdir -p /s/cgi-bin; cd /s; echo "$$PAGE" >cgi-bin/index.cgi; busybox chmod +x cgi-bin/*; exec httpd -f`,
        routes('staff', 'old', 'api'),
        { ...onEdge, environment: { PAGE: STATUS_PAGE } },
      ),
      parked: service(SERVE, { replicas: 0, ...routes('parked'), ...every('10m') }, onEdge),
      www: service(
        SERVE,
        { replicas: 2, update_config: { order: 'start-first' }, ...routes('www') },
        { ...onEdge, secrets: ['session'] },
      ),
    },
    secrets: { session: { external: true } },
    ...edgeNetwork,
  },
  ops: {
    services: {
      agent: service(
        SERVE,
        { ...everywhere, update_config: { parallelism: 2, delay: '5s' } },
        {
          hostname: '{{.Node.Hostname}}',
          configs: ['agent'],
          volumes: [
            SOCKET,
            '/var/lib/docker/volumes:/volumes',
            '/proc:/host/proc:ro',
            '/var/run:/host/run',
            '/etc/hostname:/host/name',
            '/var/log:/host/log',
            '/:/rootfs:ro',
          ],
        },
      ),
      console: service(writeAndServe('/data'), onManager, { volumes: ['console:/data'] }),
      permissions: service(
        'busybox chown -R 1000 /data',
        { ...onManager, ...untilSuccess },
        { volumes: ['console:/data'] },
      ),
      renew: service(
        'date >>/data/file',
        { ...onManager, ...every('12h') },
        { volumes: ['certificates:/data'] },
      ),
      prune: service('sleep 1', { ...everywhere, ...every('24h') }, { volumes: [SOCKET] }),
      installer: service('sleep 1', { ...everywhere, ...once }),
      cron: service('sleep 2', { replicas: 0, ...cron }),
      sweep: service('sleep 1', { ...everywhere, ...cron, update_config: { parallelism: 0 } }),
    },
    configs: { agent: { external: true } },
    volumes: { console: {}, certificates: {} },
  },
  shop: {
    services: {
      db: {
        image: POSTGRES_IMAGE,
        environment: { POSTGRES_PASSWORD: 'secret' },
        volumes: ['db:/var/lib/postgresql/data'],
        deploy: { ...onMain, endpoint_mode: 'dnsrr' },
      },
      dump: {
        image: POSTGRES_IMAGE,
        entrypoint: ['sh', '-c', 'while :; do pg_dump >/dump/shop.sql; sleep 60; done'],
        environment: { PGHOST: 'db', PGUSER: 'postgres', PGPASSWORD: 'secret' },
        volumes: ['dump:/dump'],
        deploy: { ...onMain, ...every('10m') },
      },
      app: service(SERVE, {}, checked('app')),
      api: service(
        writeAndServe('/data'),
        {
          ...onMain,
          restart_policy: { condition: 'on-failure', max_attempts: 3, window: '2m' },
          update_config: { failure_action: 'rollback' },
        },
        { ...hostPort(8081), volumes: ['uploads:/data'] },
      ),
      migrate: service('sleep 2', untilSuccess),
    },
    volumes: { db: {}, dump: {}, uploads: {} },
  },
  work: {
    services: {
      queue: service('[ -e /faults/queue ] || sleep 40', {}, { volumes: [FAULTS] }),
      encoder: service('trap "sleep 70; exit 0" TERM; sleep 1000000 & wait', {}, { stop_grace_period: '2m' }),
      report: service('sleep 2; [ ! -e /faults/report ]', every('60s'), { volumes: [FAULTS] }),
      digest: service('sleep 2', every('12h')),
      mailer: service('sleep 8', { ...onMain, ...every('60s') }, checked('mailer')),
    },
  },
  media: {
    services: {
      gallery: service(writeAndServe('/data'), {}, { volumes: ['/mnt/glusterfs/data:/data'] }),
      videos: service(writeAndServe('/data'), {}, { volumes: ['/mnt/juicefs/data:/data'] }),
      thumbs: service(
        `date >/cache/file; ${writeAndServe('/var/log/app')}`,
        {},
        { volumes: ['logs:/var/log/app', 'thumbs:/cache'] },
      ),
      notes: service(writeAndServe('/data'), onMain, { image: VOLUME_IMAGE }),
      stream: service(
        'trap "[ -e /faults/stream ] || exit 0" TERM; while :; do sleep 1000000 & wait; done',
        onMain,
        { ...hostPort(8082), stop_grace_period: '1h', volumes: [FAULTS] },
      ),
    },
    volumes: { logs: {}, thumbs: { name: 'thumbs-{{.Task.Slot}}' } },
  },
  blog: {
    services: {
      web: service(SERVE, every('10m'), { ...hostPort(8083), volumes: ['/etc/localtime:/etc/localtime:ro'] }),
    },
  },
  office: {
    services: {
      search: service(SERVE, onMain, checked('search', '240s')),
      index: service(SERVE, onMain, checked('index', '60s')),
      backend: service(SERVE, { ...onMain, ...untilSuccess }, checked('backend')),
      // It shares the health check of a server, and never passes it.
      migrate: service('sleep 35', { ...onMain, ...untilSuccess }, { healthcheck: { test: 'exit 1' } }),
      gateway: service(SERVE, { mode: 'global', ...place('node.labels.gateway==true') }, hostPort(8084)),
      editor: service(SERVE, onMain),
      portal: service(SERVE, { ...onMain, update_config: { order: 'start-first' } }),
      ledger: service(
        `trap "exit 1" USR1; [ ! -e /faults/ledger ] || sleep 70; date >/up; ${SERVE}`,
        onMain,
        {
          healthcheck: { test: '[ -e /up ]', interval: '2s', start_period: '5m' },
          volumes: [FAULTS],
        },
      ),
      invoices: service('sleep 20; exit 1', { ...onMain, replicas: 0, ...cron }),
    },
  },
  vault: {
    services: {
      archive: service(writeAndServe('/data'), place('node.hostname==node4'), { volumes: ['archive:/data'] }),
      broker: service(writeAndServe('/tmp/kafka-logs'), onDisk, { volumes: ['broker:/tmp/kafka-logs'] }),
      films: service(writeAndServe('/data'), onDisk, { volumes: ['/mnt/mergerfs/data:/data'] }),
    },
    volumes: { archive: {}, broker: {} },
  },
}

export type StackName = keyof typeof stacks

export const STACK_NAMES = Object.keys(stacks).filter((name): name is StackName => name in stacks)

/** @param image replaces the image of the BusyBox services, as a release does */
export const formatStackFile = (stack: StackName, image = WEB_1): string =>
  stringify(stacks[stack], { aliasDuplicateObjects: false }).replaceAll(WEB_1, image)
